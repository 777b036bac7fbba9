/** What a change affects. Nx knows which packages depend on which; tests may also use packages above their own. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { filesIn, readManifest, root } from "./workspace.ts";

export interface Affected {
  /** The folders of the packages whose sources have changed, or those of a package that they depend on. */
  readonly packages: readonly string[];
  readonly tests: readonly string[];
}

const read = (path: string): string => readFileSync(join(root, path), "utf8");

/** The settings at the root, and the tools that they load. */
export const affectsAll = (path: string): boolean =>
  /^[^/]+$|^tools\/(before-each-file|bundle|bundled-threads|lint-rules|slowest-files|workspace)\.ts$/.test(path) &&
  !isPage(path);

export const isPage = (path: string): boolean => path.endsWith(".md") || path.startsWith("docs/");

const isSource = (path: string): boolean => /^(packages|apps)\/[^/]+\/(?!test\/|browser\/)/.test(path) && !isPage(path);

/** From the name of a package to its folder. */
function packagesAffectedBy(sources: readonly string[]): ReadonlyMap<string, string> {
  if (sources.length === 0) return new Map();
  const nx = join(root, "node_modules/nx", readManifest(read("node_modules/nx/package.json")).bin.get("nx") ?? "");
  const words = [nx, "show", "projects", "--affected", "--stdin", "--json"];
  const json = execFileSync(process.execPath, words, { cwd: root, encoding: "utf8", input: sources.join("\n") });
  const names = new Set<string>(JSON.parse(json));
  const all = filesIn(".", "{packages,apps}/*/package.json");
  return new Map(
    all
      .map((path) => [readManifest(read(path)).name, posix.dirname(path)] as const)
      .filter(([name]) => names.has(name)),
  );
}

/** The names of packages and the paths, relative to the root, that a file has in quotes. */
function referencesIn(file: string): readonly string[] {
  return [...read(file).matchAll(/["`]([\w@./-]+)["`]/g)].flatMap(([, text = ""]) => {
    if (text.startsWith("@synod/")) return text.split("/", 2).join("/");
    if (!text.includes("/") || !/\w/.test(text)) return [];
    return text.startsWith(".") ? posix.join(posix.dirname(file), text) : text;
  });
}

/** Changed files are relative to the root, and may have been deleted. */
export function affectedBy(changed: readonly string[]): Affected {
  const packages = packagesAffectedBy(changed.filter(isSource));
  const folders = [...packages.values()];
  const isInPackage = (path: string): boolean => folders.some((folder) => path.startsWith(`${folder}/`));
  const isAffected = (reference: string): boolean =>
    packages.has(reference) ||
    (isSource(reference) && isInPackage(reference)) ||
    changed.some((path) => path === reference || path.startsWith(posix.join(reference, "/")));

  const references = new Map(filesIn(".", "{packages,apps}/*/test/**/*.ts").map((file) => [file, referencesIn(file)]));
  // A test may read any of the data in its package's folder of tests, under a name that it computes.
  const withNewData = changed.flatMap((path) => /^[^/]+\/[^/]+\/test\/(?!.*\.ts$)/.exec(path)?.[0] ?? []);
  const files = new Set(
    [...references]
      .filter(
        ([file, others]) =>
          isInPackage(file) ||
          withNewData.some((folder) => file.startsWith(folder)) ||
          [file, ...others].some(isAffected),
      )
      .map(([file]) => file),
  );
  // The loop also visits the files that it adds.
  for (const file of files) for (const [other, used] of references) if (used.includes(file)) files.add(other);

  // The tests in tools check pages, examples and the layout of all files.
  const tests = [...files].filter((file) => file.endsWith(".test.ts"));
  return { packages: folders, tests: [...tests, ...filesIn(".", "tools/*.test.ts")] };
}
