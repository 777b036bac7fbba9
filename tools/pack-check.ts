/**
 * Packs every package, installs each in an empty project of its own outside the workspace, and uses it there like any user,
 * with the oldest Node that it allows. It measures its size, imports each entry, checks the types, and runs the examples of
 * its README. With the package `synod` it also runs all programs in `examples`.
 *
 *     node tools/pack-check.ts [NAME...]     all packages, or only these: synod wire
 *
 * It builds and assembles everything first. Pass `--assembled` if that has just been done.
 */
import { globSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { folderOf } from "./assembled.ts";
import { bundled } from "./bundle.ts";
import { mustRun } from "./command.ts";
import { installNode, tryInEmptyProjects, type Trial } from "./empty-project.ts";
import { installOnce, installWithNpm } from "./installations.ts";
import { statedSizes } from "./installed-sizes.ts";
import { packageNamed, packFolders, packPackages, withAllNeeded, type Tarball } from "./packing.ts";
import { packedInReadme, readmeExamples } from "./readme-examples.ts";
import { tarballProblems } from "./tarball.ts";
import { readManifest, root, workspacePackages, type WorkspacePackage } from "./workspace.ts";

const inside = workspacePackages();
const all = inside.filter(({ isPrivate }) => !isPrivate);
const synod = { ...readManifest(readFileSync(join(root, "package.json"), "utf8")), folder: "." };

const readmeOf = ({ folder }: WorkspacePackage): string => readFileSync(join(root, folder, "README.md"), "utf8");

const sizes = statedSizes(readmeOf(synod));

/** The other packages that the README of a package installs with it. */
const companionsOf = (one: WorkspacePackage): readonly WorkspacePackage[] =>
  (one === synod ? [] : packedInReadme(readmeOf(one)))
    .map((word) => packageNamed(word, all))
    .filter((other) => other !== one);

/** The sources of a package, relative to its folder `src`, such as "multi/acceptor.ts". */
const sourcesOf = ({ folder }: WorkspacePackage): readonly string[] =>
  globSync("**/*.ts", { cwd: join(root, folder, "src") });

/** The sources of the package that contains all others, relative to its folder `dist`. */
const sourcesOfSynod = (): readonly string[] => {
  const sources = inside.flatMap((one) => [
    ...sourcesOf(one).map((path) => join(folderOf(one), "dist", path)),
    ...[...one.bin.values()].map((path) => join(folderOf(one), path.replace(/js$/, "ts"))),
  ]);
  // The web pages and the modules that programs and threads load first are bundles, without sources of the
  // same names.
  const made = globSync(["*/dist/page/**/*.js", `**/${bundled}/*.js`], { cwd: join(root, "dist") });
  const bundles = made.map((path) => path.replace(/js$/, "ts"));
  return [...sources.map((path) => path.slice("dist/".length)), ...bundles];
};

/** Tries packed packages, each in a project of its own in this folder. Returns the problems. */
const tryPacked = async (
  chosen: readonly WorkspacePackage[],
  packed: ReadonlyMap<string, Tarball>,
  folder: string,
  node: string,
): Promise<readonly string[]> => {
  const tarballOf = ({ name }: WorkspacePackage): Tarball => {
    const tarball = packed.get(name);
    if (tarball === undefined) throw new Error(`npm pack made no tarball of ${name}`);
    return tarball;
  };
  const problems = chosen.flatMap((one) => {
    const sources = new Set(one === synod ? sourcesOfSynod() : sourcesOf(one));
    return tarballProblems(one, tarballOf(one).files, sources).map((problem) => `${one.name}: ${problem}`);
  });
  const trials = chosen.map((one): Trial => ({
    installs: one,
    folder: join(folder, basename(one.name)),
    tarball: tarballOf(one),
    companions: companionsOf(one).map(tarballOf),
    statedMb: sizes.get(one.name),
    examples: readmeExamples(readmeOf(one)),
    ...(one === synod && { programs: "examples" }),
  }));
  // npm must find the other packages by itself, as it does for a user.
  const used = [...new Set([...chosen, ...chosen.flatMap(companionsOf)])];
  const named = used.filter(({ name }) => !used.some(({ dependencies }) => dependencies.has(name)));
  const installer = chosen.includes(synod)
    ? installWithNpm
    : await installOnce(join(folder, "installed"), named.map(tarballOf));
  return [...problems, ...(await tryInEmptyProjects(folder, trials, installer, node))];
};

const main = async (typed: readonly string[]): Promise<number> => {
  const words = typed.filter((word) => word !== "--assembled");
  const known = [synod, ...all];
  const chosen = words.length === 0 ? known : words.map((word) => packageNamed(word, known));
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
    const whole = chosen.filter((one) => one === synod);
    const single = chosen.filter((one) => one !== synod);
    const files = join(temporary, "packed");
    progress("pack");
    const [node, packedWhole, packedSingle] = await Promise.all([
      installNode(join(temporary, "node")),
      packFolders(whole.length === 0 ? [] : [root], files),
      packPackages(withAllNeeded([...single, ...single.flatMap(companionsOf)], all), files),
    ]);
    progress("install");
    const failures = await Promise.all([
      tryPacked(whole, packedWhole, join(temporary, "whole"), node),
      tryPacked(single, packedSingle, join(temporary, "single"), node),
    ]);
    for (const failure of failures.flat()) console.error(`\n${failure.trim()}`);
    console.log(`pack check: ${chosen.length} packages, ${failures.flat().length} problems, ${seconds()}`);
    return failures.flat().length === 0 ? 0 : 1;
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
