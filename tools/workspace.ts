import { globSync, readFileSync } from "node:fs";
import { dirname, join, posix, resolve, sep } from "node:path";

/** The root of the checkout. */
export const root: string = dirname(import.meta.dirname);

/** A path with slashes, as in imports, also on Windows. */
export const slashed = (path: string): string => path.split(sep).join(posix.sep);

/** The files that match in a folder, which may be relative to the root. They are relative to that folder, and have slashes. */
export const filesIn = (folder: string, ...patterns: readonly string[]): readonly string[] =>
  globSync(patterns, { cwd: resolve(root, folder) })
    .map(slashed)
    .sort();

/** The fields of a package.json that the checks use. */
export interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly license: string;
  /** True if the package is not published separately but only as a part of `synod`. */
  readonly isPrivate: boolean;
  /** Runtime, peer and optional dependencies, from name to range of versions. */
  readonly dependencies: ReadonlyMap<string, string>;
  /** The peer dependencies among them, which the user of the package must install. */
  readonly peers: ReadonlySet<string>;
  /** From subpath ("." or "./x") to condition to target. */
  readonly exports: ReadonlyMap<string, ReadonlyMap<string, string>>;
  /** From program ("node") to the range of its versions. */
  readonly engines: Readonly<Record<string, string>>;
  /** From command to file. */
  readonly bin: ReadonlyMap<string, string>;
}

/** A package of this workspace. */
export interface WorkspacePackage extends Manifest {
  /** The folder of the package, relative to the root, such as "packages/wire". */
  readonly folder: string;
}

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null && !Array.isArray(value);

const text = (value: unknown, field: string): string => {
  if (typeof value !== "string") throw new Error(`${field}: expected a string, got ${JSON.stringify(value)}`);
  return value;
};

const entries = <T>(value: unknown, field: string, read: (value: unknown, field: string) => T): [string, T][] => {
  if (value === undefined) return [];
  if (!isRecord(value)) throw new Error(`${field}: expected an object, got ${JSON.stringify(value)}`);
  return Object.entries(value).map(([key, inner]) => [key, read(inner, `${field}.${key}`)]);
};

const targets = (value: unknown, field: string): ReadonlyMap<string, string> =>
  typeof value === "string" ? new Map([["default", value]]) : new Map(entries(value, field, text));

/** The peer dependencies in a package.json, without optional ones. */
export const neededPeers = (json: string): readonly string[] => {
  const value: unknown = JSON.parse(json);
  if (!isRecord(value)) throw new Error("package.json: expected an object");
  const { peerDependencies, peerDependenciesMeta } = value;
  const optional = entries(peerDependenciesMeta, "peerDependenciesMeta", (meta) => isRecord(meta) && meta["optional"]);
  return entries(peerDependencies, "peerDependencies", text)
    .map(([name]) => name)
    .filter((name) => !optional.some(([other, isOptional]) => other === name && isOptional === true));
};

/**
 * Parses a package.json.
 *
 * @throws Error that names a missing or invalid field
 */
export const readManifest = (json: string): Manifest => {
  const value: unknown = JSON.parse(json);
  if (!isRecord(value)) throw new Error("package.json: expected an object");
  return {
    name: text(value["name"], "name"),
    version: text(value["version"], "version"),
    license: text(value["license"], "license"),
    isPrivate: value["private"] === true,
    dependencies: new Map(
      ["dependencies", "peerDependencies", "optionalDependencies"].flatMap((field) =>
        entries(value[field], field, text),
      ),
    ),
    peers: new Set(entries(value["peerDependencies"], "peerDependencies", text).map(([name]) => name)),
    exports: new Map(entries(value["exports"], "exports", targets)),
    engines: Object.fromEntries(entries(value["engines"], "engines", text)),
    bin: new Map(entries(value["bin"], "bin", text)),
  };
};

/** Every package under packages, and the command. */
export const workspacePackages = (): readonly WorkspacePackage[] =>
  filesIn(".", "packages/*/package.json", "apps/synod/package.json").map((path) => ({
    ...readManifest(readFileSync(join(root, path), "utf8")),
    folder: dirname(path),
  }));

/** A package and all workspace packages that it needs, directly or indirectly. */
export const withDependencies = (
  name: string,
  all: readonly WorkspacePackage[],
  found: ReadonlySet<WorkspacePackage> = new Set(),
): ReadonlySet<WorkspacePackage> => {
  const one = all.find((candidate) => candidate.name === name);
  if (one === undefined || found.has(one)) return found;
  return [...one.dependencies.keys()].reduce<ReadonlySet<WorkspacePackage>>(
    (sofar, dependency) => withDependencies(dependency, all, sofar),
    new Set([...found, one]),
  );
};
