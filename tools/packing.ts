/**
 * Writes the package files of `@synod/...`. No registry has these packages, so each file names the files of those that it
 * needs, and npm looks for them in the same folder. A bundle would give each package its own copy of a class.
 */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { npm } from "./command.ts";
import { root, withDependencies, type Manifest, type WorkspacePackage } from "./workspace.ts";

export interface Tarball {
  /** The name of the package. */
  readonly name: string;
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

/** The name that `npm pack` gives to the file of a package. */
export const fileOf = ({ name, version }: Manifest): string =>
  `${name.replace("@", "").replace("/", "-")}-${version}.tgz`;

/** The package for a word such as "wire" or "@synod/wire". @throws Error that lists the packages */
export const packageNamed = (word: string, all: readonly WorkspacePackage[]): WorkspacePackage => {
  const found = all.find(({ name }) => name === word || name === `@synod/${word}`);
  if (found !== undefined) return found;
  const names = all.map(({ name }) => name.replace("@synod/", "")).join(", ");
  throw new Error(`there is no package ${JSON.stringify(word)} to pack; choose among ${names}`);
};

/** These packages and all that they need, each once. */
export const withAllNeeded = (
  chosen: readonly WorkspacePackage[],
  all: readonly WorkspacePackage[],
): readonly WorkspacePackage[] => [...new Set(chosen.flatMap(({ name }) => [...withDependencies(name, all)]))];

/** Packs the package in each source folder. Returns the tarballs by the names of their packages. */
export const packFolders = async (
  sources: readonly string[],
  destination: string,
): Promise<ReadonlyMap<string, Tarball>> => {
  // Without a source, npm would pack the root.
  if (sources.length === 0) return new Map();
  mkdirSync(destination, { recursive: true });
  const flags = ["--json", "--ignore-scripts", "--loglevel=error", "--pack-destination", destination];
  const reports: unknown = JSON.parse(await npm(["pack", ...flags, ...sources], root));
  if (!Array.isArray(reports)) throw new Error("npm pack --json: expected an array");
  return new Map(
    reports
      .filter(isPackReport)
      .map(({ name, filename, files }) => [
        name,
        { name, path: join(destination, filename), files: new Set(files.map(({ path }) => path)) },
      ]),
  );
};

/** Copies a package, and makes the copy depend on the files of the others. */
const copyForPacking = (one: WorkspacePackage, others: readonly WorkspacePackage[], copy: string): void => {
  const source = join(root, one.folder);
  const skipped = ["node_modules", "src", "test"].map((name) => join(source, name));
  cpSync(source, copy, { recursive: true, filter: (path) => !skipped.includes(path) });
  const path = join(copy, "package.json");
  const manifest: { dependencies?: Record<string, string> } = JSON.parse(readFileSync(path, "utf8"));
  const { dependencies = {} } = manifest;
  for (const other of others) if (other.name in dependencies) dependencies[other.name] = `file:${fileOf(other)}`;
  writeFileSync(path, `${JSON.stringify(manifest, undefined, 2)}\n`);
};

/** Packs built packages. The list must contain all that they need. */
export const packPackages = async (
  packages: readonly WorkspacePackage[],
  destination: string,
): Promise<ReadonlyMap<string, Tarball>> => {
  const temporary = mkdtempSync(join(tmpdir(), "synod-pack-"));
  try {
    const copyOf = ({ folder }: WorkspacePackage): string => join(temporary, folder);
    for (const one of packages) copyForPacking(one, packages, copyOf(one));
    return await packFolders(packages.map(copyOf), destination);
  } finally {
    rmSync(temporary, { recursive: true, force: true });
  }
};
