import { globSync, readFileSync } from "node:fs";
import { builtinModules } from "node:module";
import { basename, join, posix } from "node:path";
import ts from "typescript";
import { describe, expect, test } from "vitest";
import { entriesOf } from "./assembled.ts";
import { packedInReadme, readmeExamples } from "./readme-examples.ts";
import { neededPeers, readManifest, root, workspacePackages } from "./workspace.ts";
import type { WorkspacePackage } from "./workspace.ts";

const read = (path: string): string => readFileSync(join(root, path), "utf8");

const found = (...patterns: readonly string[]): readonly string[] => {
  const paths = globSync(patterns, {
    cwd: root,
    exclude: (path) => ["node_modules", "dist"].includes(basename(path)),
  });
  if (paths.length === 0) throw new Error(`nothing matches ${patterns.join(" ")}: this check would check nothing`);
  return paths.sort();
};

/** The matching lines of these files, as "path:line: text", so that a failure shows where they are. */
const linesMatching = (paths: readonly string[], pattern: RegExp): readonly string[] =>
  paths.flatMap((path) =>
    read(path)
      .split("\n")
      .flatMap((line, index) => (pattern.test(line) ? [`${path}:${index + 1}: ${line.trim()}`] : [])),
  );

// Compliance suites are tests, too, although packages contain them.
const tests = found(
  "{packages,apps}/*/test/**/*.ts",
  "tools/*.test.ts",
  "packages/*/src/{compliance.ts,compliance/**/*.ts}",
);
const packages = workspacePackages();

describe("files", () => {
  test("are named after what they hold", () => {
    const vague = /(^|[/.-])(utils?|helpers?|common|misc)([/.-]|$)/;
    expect(found("{packages,apps,tools}/**/*").filter((path) => vague.test(path))).toEqual([]);
  });
});

describe("paths work in every folder and on Windows:", () => {
  test("none is the path of a URL, which is percent-encoded", () => {
    const all = found("*.ts", "{packages,apps,tools,examples}/**/*.{ts,tsx,js}");
    expect(linesMatching(all, /import\.meta\.url\)\.pathname/)).toEqual([]);
  });

  test("the build finds files through filesIn, which gives no backslashes", () => {
    expect(linesMatching(found("tools/{assemble,assembled,bundle}.ts"), /\bglobSync\b/)).toEqual([]);
  });
});

describe("tests", () => {
  test("all run", () => {
    expect(linesMatching(tests, /\b(it|test|describe|suite)(\.\w+)*\.(skip|skipIf|only|todo|fails)\b/)).toEqual([]);
  });

  test("wait for a condition or drive time, and never sleep", () => {
    const sleep = /\b(setTimeout|setInterval)\s*\(|\b(Effect\.sleep|scheduler\.wait)\b/;
    const outside = tests.filter((path) => !path.startsWith("tools/"));
    expect(linesMatching(outside, sleep)).toEqual([]);
  });
});

/**
 * All modules that a text refers to: in an import, a re-export, a type (`import("x").X`), or as the script of a thread.
 */
const specifiersIn = (text: string): readonly string[] => [
  ...ts.preProcessFile(text).importedFiles.map(({ fileName }) => fileName),
  ...[...text.matchAll(/\bimport(?:\.meta\.resolve)?\("([^"]+)"\)/g)].map(([, specifier = ""]) => specifier),
];

/**
 * Removes all files that are not part of a circle of imports, nor on a path between two circles. Returns the remaining
 * files with their imports.
 */
const circlesAmong = (imports: ReadonlyMap<string, readonly string[]>): ReadonlyMap<string, readonly string[]> => {
  const imported = new Set([...imports.values()].flat());
  const left = [...imports]
    .filter(([path]) => imported.has(path))
    .map(([path, others]) => [path, others.filter((other) => imports.has(other))] as const)
    .filter(([, others]) => others.length > 0);
  return left.length === imports.size ? new Map(left) : circlesAmong(new Map(left));
};

const importsOf = (path: string): readonly string[] =>
  specifiersIn(read(path)).flatMap((each) => (each.startsWith(".") ? posix.join(posix.dirname(path), each) : []));

test("no files import each other in a circle", () => {
  const all = found("{packages,apps}/*/{src,test,bin}/**/*.{ts,tsx}", "{tools,examples}/**/*.ts");
  expect(circlesAmong(new Map(all.map((path) => [path, importsOf(path)])))).toEqual(new Map());
});

test("no folders in the src of a package import each other in a circle", () => {
  const folderOf = (path: string): string | undefined => /^[^/]+\/[^/]+\/src\/[^/]+\//.exec(path)?.[0];
  const folders = Map.groupBy(found("{packages,apps}/*/src/*/**/*.{ts,tsx}"), (path) => folderOf(path) ?? path);
  const imports = [...folders].map(([folder, files]) => {
    const others = new Set(files.flatMap(importsOf).flatMap((path) => folderOf(path) ?? []));
    return [folder, [...others].filter((other) => other !== folder)] as const;
  });
  expect(circlesAmong(new Map(imports))).toEqual(new Map());
});

/**
 * The packages that a package needs, by the names that npm uses, without Node's own modules. Its built declarations
 * count, too, because they refer to types that the sources only infer.
 */
const needed = ({ name, folder, dependencies }: WorkspacePackage): readonly string[] => {
  const specifiers = globSync(`${folder}/{{src,bin}/**/*.{ts,js},dist/**/*.d.ts}`, { cwd: root })
    .flatMap((path) => specifiersIn(read(path)))
    .filter((specifier) => !/^(\.|node:)/.test(specifier) && !builtinModules.includes(specifier));
  const imported = specifiers.map((specifier) => /^(@[^/]+\/)?[^/]+/.exec(specifier)?.[0] ?? specifier);
  // If a dependency has a peer dependency, this package must declare it, too.
  const passedOn = [...dependencies.keys()].flatMap((other) => neededPeers(read(`node_modules/${other}/package.json`)));
  return [...new Set([...imported, ...passedOn])].filter((each) => each !== name).sort();
};

describe.each(packages)("$name", (one) => {
  test("has the version of all and the licence of the workspace", () => {
    expect([...new Set(packages.map(({ version }) => version))]).toEqual([one.version]);
    expect(one.license).toBe(readManifest(read("package.json")).license);
    expect(read(`${one.folder}/LICENSE`)).toBe(read("LICENSE"));
    for (const [name, range] of one.dependencies)
      if (packages.some((other) => other.name === name)) expect([name, range]).toEqual([name, one.version]);
  });

  test("has a README with an example that runs, and the command that packs it", () => {
    const readme = read(`${one.folder}/README.md`);
    // The private packages make up the command, and their READMEs show commands instead of programs.
    if (one.isPrivate) return;
    expect(readmeExamples(readme)).not.toEqual([]);
    expect(packedInReadme(readme)[0]).toBe(basename(one.name));
  });

  test("declares what it needs, and needs what it declares", () => {
    expect(needed(one)).toEqual([...one.dependencies.keys()].sort());
  });

  test.each([...one.exports])("%s is one module in each of its forms", (_subpath, targets) => {
    const source = targets.get("@synod/source") ?? "";
    const built = source.replace(/^\.\/src\/(.*)\.ts$/, "./dist/$1");
    expect(Object.fromEntries(targets)).toEqual({
      "@synod/source": source,
      types: `${built}.d.ts`,
      default: `${built}.js`,
    });
    expect(globSync(source, { cwd: join(root, one.folder) })).toHaveLength(1);
  });
});

describe("synod, which has all packages inside,", () => {
  const synod = readManifest(read("package.json"));

  test("exports what the public ones export, but not their internal entries", () => {
    const entries = [...entriesOf(packages.filter(({ isPrivate }) => !isPrivate))];
    const exported = [...synod.exports].filter(([subpath]) => subpath !== ".");
    expect(Object.fromEntries(exported.map(([subpath, targets]) => [subpath, Object.fromEntries(targets)]))).toEqual(
      Object.fromEntries(entries.filter(([subpath]) => !subpath.includes("/internal"))),
    );
  });

  test("depends on what they depend on", () => {
    const outside = packages
      .flatMap(({ dependencies }) => [...dependencies])
      .filter(([name]) => !name.startsWith("@synod/"));
    expect(Object.fromEntries(synod.dependencies)).toEqual(Object.fromEntries(outside));
    expect(synod.peers).toEqual(new Set(packages.flatMap(({ peers }) => [...peers])));
    expect(new Set(packages.map(({ version }) => version))).toEqual(new Set([synod.version]));
  });
});
