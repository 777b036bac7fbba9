import { cpSync, globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { projectTools, tryBuiltPrograms } from "./built-programs.ts";
import { mustRun, run } from "./command.ts";
import { outputProblems } from "./examples.ts";
import { startReadmeNodes } from "./readme-nodes.ts";
import { readManifest, root } from "./workspace.ts";
import type { WorkspacePackage } from "./workspace.ts";

/** A package that is tried like by any user. */
export interface Trial {
  readonly installs: WorkspacePackage;
  /** The examples of its README, which must run unchanged. */
  readonly examples: readonly string[];
  /** A folder of the repository with further programs. It is copied as a whole. */
  readonly programs?: string;
}

/** An empty project outside the workspace. */
export interface EmptyProject {
  /** The absolute path of an empty folder. */
  readonly folder: string;
  /** The packages on which the project depends. */
  readonly trials: readonly Trial[];
  /** These packages and all workspace packages that they need, with the paths of their tarballs. */
  readonly tarballs: ReadonlyMap<string, string>;
  /** The path of the Node that runs the programs. */
  readonly node: string;
}

/** Installs the oldest Node that the packages support into a new folder. Returns its path. */
export const installNode = async (folder: string): Promise<string> => {
  const { node = "" } = readManifest(readFileSync(join(root, "package.json"), "utf8")).engines;
  const [oldest] = /[\d.]+/.exec(node) ?? [];
  if (oldest === undefined) throw new Error(`engines.node: expected ">=" and a version, got ${JSON.stringify(node)}`);
  mkdirSync(folder);
  writeFileSync(join(folder, "package.json"), JSON.stringify({ private: true, allowScripts: { node: true } }));
  await mustRun("npm", ["install", `node@${oldest}`, ...quietly], folder);
  return join(folder, "node_modules", ".bin", "node");
};

const quietly = ["--no-audit", "--no-fund", "--prefer-offline", "--loglevel=error"];

/** A module that imports every entry point of the package by its public name. */
const everyEntry = ({ name, exports }: WorkspacePackage): string =>
  [...exports.keys()]
    .map((subpath) => name + subpath.slice(1))
    .filter((specifier) => !specifier.endsWith(".json"))
    .map((specifier, index) => `import * as entry${index} from "${specifier}";\nvoid entry${index};\n`)
    .join("");

const compilerOptions = {
  module: "nodenext",
  target: "es2024",
  lib: ["ES2024", "ESNext.Disposable"],
  strict: true,
  noEmit: true,
  allowImportingTsExtensions: true,
  skipLibCheck: false,
  // Node's types come from the workspace, because fetching them for each project would take too long.
  typeRoots: [join(root, "node_modules", "@types")],
  types: ["node"],
};

/** The type errors in the project and in our packages. Errors in the types of other packages are ignored. */
const ownComplaints = (output: string): readonly string[] =>
  output.split("\n").filter((line) => line.includes("error TS") && !/node_modules\/(?!@synod\/|synod\/)/.test(line));

const install = async ({ folder, trials, tarballs }: EmptyProject): Promise<readonly string[]> => {
  const files = new Map([...tarballs].map(([name, path]) => [name, `file:${path}`]));
  const manifest = {
    name: "project",
    private: true,
    type: "module",
    dependencies: Object.fromEntries(trials.map(({ installs: { name } }) => [name, files.get(name)])),
    devDependencies: trials.some(({ programs }) => programs !== undefined) ? projectTools : {},
    overrides: Object.fromEntries(files),
  };
  writeFileSync(join(folder, "package.json"), JSON.stringify(manifest));
  const finished = await run("npm", ["install", ...quietly], folder);
  return finished.ok ? [] : [`npm install failed:\n${finished.output}`];
};

const typeCheck = async (folder: string, files: readonly string[]): Promise<readonly string[]> => {
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify({ compilerOptions, files }));
  const tsc = join(root, "node_modules", ".bin", "tsc");
  const finished = await run(tsc, ["-p", "tsconfig.json", "--pretty", "false", "--checkers", "1"], folder);
  if (finished.ok) return [];
  if (!finished.output.includes("error TS")) return [`tsc failed:\n${finished.output}`];
  return ownComplaints(finished.output);
};

/** The folder of a package's programs in the project. They may write files of the same names. */
const folderOf = ({ installs: { name } }: Trial): string => name.replace("/", "-");

/** Writes the programs that try a package. Returns their paths, relative to their folder. */
const writePrograms = (folder: string, { installs, examples, programs }: Trial): readonly string[] => {
  mkdirSync(folder);
  const scripts = [everyEntry(installs), ...examples].map((source, index) => {
    const name = index === 0 ? "every-entry.ts" : `example-${index}.ts`;
    writeFileSync(join(folder, name), source === "" ? "export {};\n" : source);
    return name;
  });
  if (programs === undefined) return scripts;
  cpSync(join(root, programs), join(folder, programs), { recursive: true });
  return [...scripts, ...globSync([`${programs}/*.ts`, `${programs}/*/main.ts`], { cwd: folder }).sort()];
};

/** Runs the programs and commands of a package. Returns the problems. */
const runPrograms = async (
  folder: string,
  { installs, examples, programs }: Trial,
  scripts: readonly string[],
  node: string,
): Promise<readonly string[]> => {
  const problems: string[] = [];
  const commands = join(folder, "..", "node_modules", ".bin");
  const endNodes = await startReadmeNodes(examples, folder, node, join(commands, "synod"));
  for (const script of scripts) {
    // Node 22 warns that it runs TypeScript.
    const finished = await run(node, ["--disable-warning=ExperimentalWarning", script], folder);
    if (!finished.ok) problems.push(`node ${script} failed:\n${finished.output}`);
    else if (programs !== undefined && script.startsWith(`${programs}/`))
      problems.push(...outputProblems(script, finished));
  }
  await endNodes();
  if (programs !== undefined) problems.push(...(await tryBuiltPrograms(folder, node)));
  for (const command of installs.bin.keys()) {
    const help = await run(node, [join(commands, command), "--help"], folder);
    if (!help.ok || help.stdout.trim() === "") problems.push(`${command} --help failed:\n${help.output}`);
  }
  return problems.map((problem) => `${installs.name}: ${problem}`);
};

/** Installs the packages in the project, and tries their entry points, examples and commands. Returns the problems. */
export const tryInEmptyProject = async (project: EmptyProject): Promise<readonly string[]> => {
  const { folder, trials, node } = project;
  const refused = await install(project);
  if (refused.length > 0) return refused;
  const written = trials.map((trial) => ({ trial, scripts: writePrograms(join(folder, folderOf(trial)), trial) }));
  const all = written.flatMap(({ trial, scripts }) => scripts.map((script) => join(folderOf(trial), script)));
  const problems = [...(await typeCheck(folder, all))];
  for (const { trial, scripts } of written) {
    problems.push(...(await runPrograms(join(folder, folderOf(trial)), trial, scripts, node)));
  }
  return problems;
};
