import { cpSync, globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import pMap from "p-map";
import { projectTools, tryBuiltPrograms } from "./built-programs.ts";
import { run } from "./command.ts";
import { outputProblems } from "./examples.ts";
import { newProject, npmInstall, type Installer } from "./installations.ts";
import { sizeOf, sizeProblems } from "./installed-sizes.ts";
import type { Tarball } from "./packing.ts";
import { startReadmeNodes } from "./readme-nodes.ts";
import { readManifest, root } from "./workspace.ts";
import type { WorkspacePackage } from "./workspace.ts";

/** A package that is tried like by any user, in an empty project outside the workspace. */
export interface Trial {
  readonly installs: WorkspacePackage;
  /** The absolute path of the project, which does not exist yet. */
  readonly folder: string;
  readonly tarball: Tarball;
  /** The files of the other packages that its README installs. */
  readonly companions: readonly Tarball[];
  /** What the README of the repository says that it installs. */
  readonly statedMb: number | undefined;
  /** The examples of its README, which must run unchanged. */
  readonly examples: readonly string[];
  /** A folder of the repository with further programs. It is copied as a whole. */
  readonly programs?: string;
}

/** Installs the oldest Node that the packages support into a new folder. Returns its path. */
export const installNode = async (folder: string): Promise<string> => {
  const { node = "" } = readManifest(readFileSync(join(root, "package.json"), "utf8")).engines;
  const [oldest] = /[\d.]+/.exec(node) ?? [];
  if (oldest === undefined) throw new Error(`engines.node: expected ">=" and a version, got ${JSON.stringify(node)}`);
  mkdirSync(folder);
  writeFileSync(join(folder, "package.json"), JSON.stringify({ private: true, allowScripts: { node: true } }));
  await npmInstall(folder, [`node@${oldest}`]);
  return join(folder, "node_modules", ".bin", "node");
};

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

/** Installs the package, measures it, and then adds what its programs need. Returns the problems. */
const install = async (trial: Trial, add: Installer): Promise<readonly string[]> => {
  const { folder, tarball, companions, statedMb, programs } = trial;
  newProject(folder);
  await add(folder, [tarball]);
  const problems = statedMb === undefined ? [] : sizeProblems(statedMb, sizeOf(join(folder, "node_modules")));
  await add(folder, companions);
  const tools = Object.entries(programs === undefined ? {} : projectTools).map(([name, range]) => `${name}@${range}`);
  await npmInstall(folder, tools);
  return problems;
};

const typeCheck = async (folder: string, files: readonly string[]): Promise<readonly string[]> => {
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify({ compilerOptions, files }));
  const tsc = join(root, "node_modules", ".bin", "tsc");
  const finished = await run(tsc, ["-p", "tsconfig.json", "--pretty", "false", "--checkers", "1"], folder);
  if (finished.ok) return [];
  if (!finished.output.includes("error TS")) return [`tsc failed:\n${finished.output}`];
  return ownComplaints(finished.output);
};

/** Writes the programs that try a package. Returns their paths, relative to their folder. */
const writePrograms = ({ folder, installs, examples, programs }: Trial): readonly string[] => {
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
  { folder, installs, examples, programs }: Trial,
  scripts: readonly string[],
  node: string,
): Promise<readonly string[]> => {
  const problems: string[] = [];
  const commands = join(folder, "node_modules", ".bin");
  const endNodes = await startReadmeNodes(examples, folder, node, join(commands, "synod"));
  for (const script of scripts) {
    // Node 22 warns that it runs TypeScript.
    const finished = await run(node, ["--disable-warning=ExperimentalWarning", script], folder);
    if (!finished.ok) problems.push(`node ${script} failed:\n${finished.output}`);
    else if (programs !== undefined && script.startsWith(`${programs}/`))
      problems.push(...outputProblems(script, finished));
  }
  await endNodes();
  for (const command of installs.bin.keys()) {
    const help = await run(node, [join(commands, command), "--help"], folder);
    if (!help.ok || help.stdout.trim() === "") problems.push(`${command} --help failed:\n${help.output}`);
  }
  return problems;
};

/** A program waits for its timers much of the time. */
const trialsAtOnce = 3;

/**
 * Installs each package in its project, and tries its entry points, examples and commands. Returns the problems.
 *
 * @param folder contains the projects
 * @param node the path of the Node that runs the programs
 */
export const tryInEmptyProjects = async (
  folder: string,
  trials: readonly Trial[],
  installer: Installer,
  node: string,
): Promise<readonly string[]> => {
  if (trials.length === 0) return [];
  const written: string[] = [];
  const tryOne = async (trial: Trial): Promise<readonly string[]> => {
    const problems = await install(trial, installer);
    const scripts = writePrograms(trial);
    written.push(...scripts.map((script) => join(trial.folder, script)));
    const failures = await Promise.all([
      runPrograms(trial, scripts, node),
      trial.programs === undefined ? [] : tryBuiltPrograms(trial.folder, node),
    ]);
    return [...problems, ...failures.flat()].map((problem) => `${trial.installs.name}: ${problem}`);
  };
  const problems = await pMap(trials, tryOne, { concurrency: trialsAtOnce });
  // One run of the compiler resolves each import in its own project, but checks equal libraries only once.
  return [...problems.flat(), ...(await typeCheck(folder, written))];
};
