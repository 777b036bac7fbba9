/**
 * Packs every package, installs the tarballs in empty projects outside the workspace, and uses them there like any user,
 * with the oldest Node that they allow. It imports each entry, checks the types, and runs the examples of the READMEs.
 * One project contains the package `synod` alone, and runs all programs in `examples`. The other one contains all
 * packages `@synod/...`: `tidy.test.ts` has checked that each of them declares what it needs.
 *
 *     node tools/pack-check.ts [NAME...]     all packages, or only these: synod wire
 *
 * It builds and assembles everything first. Pass `--assembled` if that has just been done.
 */
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { folderOf } from "./assembled.ts";
import { bundled } from "./bundle.ts";
import { mustRun } from "./command.ts";
import { readmeExamples } from "./readme-examples.ts";
import { installNode, tryInEmptyProject, type Trial } from "./empty-project.ts";
import { tarballProblems } from "./tarball.ts";
import { readManifest, root, withDependencies, workspacePackages } from "./workspace.ts";
import type { WorkspacePackage } from "./workspace.ts";

interface Tarball {
  /** The absolute path of the .tgz file. */
  readonly path: string;
  /** The packed files, relative to the package, such as "dist/index.js". */
  readonly files: ReadonlySet<string>;
}

interface PackReport {
  readonly name: string;
  readonly filename: string;
  readonly files: readonly { readonly path: string }[];
}

const isPackReport = (value: unknown): value is PackReport =>
  typeof value === "object" &&
  value !== null &&
  "name" in value &&
  typeof value.name === "string" &&
  "filename" in value &&
  typeof value.filename === "string" &&
  "files" in value &&
  Array.isArray(value.files);

const pack = async (all: readonly WorkspacePackage[], folder: string): Promise<ReadonlyMap<string, Tarball>> => {
  const chosen = ["--include-workspace-root", ...all.flatMap(({ name }) => ["--workspace", name])];
  const flags = ["--json", "--ignore-scripts", "--loglevel=error", "--pack-destination", folder];
  const reports: unknown = JSON.parse(await mustRun("npm", ["pack", ...flags, ...chosen], root));
  if (!Array.isArray(reports)) throw new Error("npm pack --json: expected an array");
  return new Map(
    reports
      .filter(isPackReport)
      .map(({ name, filename, files }) => [
        name,
        { path: join(folder, filename), files: new Set(files.map(({ path }) => path)) },
      ]),
  );
};

/** A package to try, with the problems that were found before it is installed. */
interface Packed extends Trial {
  readonly problems: readonly string[];
}

const examplesOf = (folder: string): readonly string[] => {
  const path = join(root, folder, "README.md");
  return existsSync(path) ? readmeExamples(readFileSync(path, "utf8")) : [];
};

/** The sources of a package, relative to its folder `src`, such as "multi/acceptor.ts". */
const sourcesOf = ({ folder }: WorkspacePackage): readonly string[] =>
  globSync("**/*.ts", { cwd: join(root, folder, "src") });

/** The packages of this workspace that an example imports, but npm does not install with the package. */
const notInstalled = (one: WorkspacePackage, example: string, all: readonly WorkspacePackage[]): readonly string[] => {
  const installed = [...withDependencies(one.name, [one, ...all])].map(({ name }) => name);
  const imported = [...example.matchAll(/"(@synod\/[^"/]+)[^"]*"/g)].map(([, name = ""]) => name);
  return imported.filter((name) => !installed.includes(name));
};

const packageTrial = (
  one: WorkspacePackage,
  all: readonly WorkspacePackage[],
  tarball: Tarball | undefined,
  sources = new Set(sourcesOf(one)),
): Packed => {
  const examples = examplesOf(one.folder);
  const missing = examples.flatMap((example) => notInstalled(one, example, all));
  return {
    installs: one,
    examples,
    problems: [
      ...(tarball === undefined ? ["npm pack made no tarball"] : tarballProblems(one, tarball.files, sources)),
      // A package that is only a command shows commands, not programs.
      ...(examples.length === 0 && one.exports.size > 0 ? ["README.md has no ```ts example"] : []),
      ...missing.map((name) => `an example in README.md imports ${name}, which is not installed with the package`),
    ].map((problem) => `${one.name}: ${problem}`),
  };
};

/** The trial of the package that contains all others. */
const synodTrial = (inside: readonly WorkspacePackage[], packed: ReadonlyMap<string, Tarball>): Packed => {
  const synod = { ...readManifest(readFileSync(join(root, "package.json"), "utf8")), folder: "." };
  const sources = inside.flatMap((one) => [
    ...sourcesOf(one).map((path) => join(folderOf(one), "dist", path)),
    ...[...one.bin.values()].map((path) => join(folderOf(one), path.replace(/js$/, "ts"))),
  ]);
  // The web pages and the modules that programs and threads load first are bundles, without sources of the
  // same names.
  const made = globSync(["*/dist/page/**/*.js", `**/${bundled}/*.js`], { cwd: join(root, "dist") });
  const bundles = made.map((path) => path.replace(/js$/, "ts"));
  const relative = new Set([...sources.map((path) => path.slice("dist/".length)), ...bundles]);
  return { ...packageTrial(synod, [], packed.get(synod.name), relative), programs: "examples" };
};

/** Tries these packages in one project. Returns the problems. */
const tryTogether = async (
  trials: readonly Packed[],
  folder: string,
  packed: ReadonlyMap<string, Tarball>,
  all: readonly WorkspacePackage[],
  node: string,
): Promise<readonly string[]> => {
  if (trials.length === 0) return [];
  const needed = trials.flatMap(({ installs }) => [installs, ...withDependencies(installs.name, all)]);
  const tarballs = new Map(
    needed.flatMap(({ name }) => {
      const tarball = packed.get(name);
      return tarball === undefined ? [] : [[name, tarball.path] as const];
    }),
  );
  mkdirSync(folder);
  const found = await tryInEmptyProject({ folder, trials, tarballs, node });
  return [...trials.flatMap(({ problems }) => problems), ...found];
};

const main = async (typed: readonly string[]): Promise<number> => {
  const words = typed.filter((word) => word !== "--assembled");
  const started = performance.now();
  const seconds = (): string => `${((performance.now() - started) / 1000).toFixed(1)} s`;
  const progress = process.stdout.isTTY
    ? (line: string): void => console.log(`${seconds().padStart(8)}  ${line}`)
    : () => undefined;

  if (words.length === typed.length) {
    progress("build");
    await mustRun("npm", ["run", "assemble"], root);
  }
  const temporary = mkdtempSync(join(tmpdir(), "synod-pack-check-"));
  try {
    const inside = workspacePackages();
    const all = inside.filter(({ isPrivate }) => !isPrivate);
    progress("pack");
    const packed = await pack(all, temporary);
    const isChosen = ({ installs: { name } }: Trial): boolean =>
      words.length === 0 || words.some((word) => name === word || name.endsWith(`/${word}`));
    const synod = [synodTrial(inside, packed)].filter(isChosen);
    const others = all.map((one) => packageTrial(one, all, packed.get(one.name))).filter(isChosen);
    const count = synod.length + others.length;
    progress("install");
    const node = await installNode(join(temporary, "node"));
    const failures = await Promise.all([
      tryTogether(synod, join(temporary, "project-synod"), packed, all, node),
      tryTogether(others, join(temporary, "project-packages"), packed, all, node),
    ]);
    for (const failure of failures.flat()) console.error(`\n${failure.trim()}`);
    console.log(`pack check: ${count} packages, ${failures.flat().length} problems, ${seconds()}`);
    return failures.flat().length === 0 && count > 0 ? 0 : 1;
  } finally {
    rmSync(temporary, { recursive: true, force: true });
  }
};

try {
  process.exitCode = await main(process.argv.slice(2));
} catch (error) {
  console.error(`pack check: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 1;
}
