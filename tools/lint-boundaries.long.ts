import { spawnSync } from "node:child_process";
import { cpSync, globSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { root } from "./workspace.ts";

const boundary = "@nx(enforce-module-boundaries)";
const imports = "eslint(no-restricted-imports)";
const ownExports = "synod(own-exports)";

interface Diagnostic {
  readonly code: string;
  readonly filename: string;
  readonly labels: readonly { readonly span: { readonly line: number } }[];
}

/** Lints files in a copy of the workspace without its sources. Returns the rules that each line of each file breaks. */
function lint(files: Readonly<Record<string, readonly string[]>>): Readonly<Record<string, readonly string[][]>> {
  const cwd = mkdtempSync(join(tmpdir(), "synod-lint-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const settings = [
    "{packages,apps}/*/{package,tsconfig}.json",
    "{nx,package,tsconfig*}.json",
    "oxlint.config.ts",
    "tools/{lint-rules,workspace}.ts",
  ];
  for (const path of globSync(settings, { cwd: root })) cpSync(join(root, path), join(cwd, path));
  // The links to Synod's packages are relative, so they lead into the copy.
  cpSync(join(root, "node_modules/@synod"), join(cwd, "node_modules/@synod"), {
    recursive: true,
    verbatimSymlinks: true,
  });
  for (const name of readdirSync(join(root, "node_modules"))) {
    if (name !== "@synod") symlinkSync(join(root, "node_modules", name), join(cwd, "node_modules", name));
  }
  for (const [path, lines] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), `${lines.join("\n")}\n`);
  }
  const words = [join(root, "node_modules/oxlint/bin/oxlint"), "--format=json", ...Object.keys(files)];
  const { stdout } = spawnSync(process.execPath, words, { cwd, encoding: "utf8" });
  const { diagnostics } = JSON.parse(stdout) as { readonly diagnostics: readonly Diagnostic[] };
  const rulesAt = (path: string, line: number): string[] =>
    diagnostics
      .filter(({ filename, labels }) => filename === path && labels[0]?.span.line === line)
      .map(({ code }) => code);
  return Object.fromEntries(
    Object.entries(files).map(([path, lines]) => [path, lines.map((_, index) => rulesAt(path, index + 1))]),
  );
}

/** The rules that each import breaks, by file and imported module. */
type Broken = Readonly<Record<string, Readonly<Record<string, readonly string[]>>>>;

function brokenByImports(cases: Broken): Broken {
  const files = Object.entries(cases).map(([path, modules]) => [path, Object.keys(modules)] as const);
  const linesOf = (modules: readonly string[]) => modules.map((name, at) => `export { a as a${at} } from "${name}";`);
  const broken = lint(Object.fromEntries(files.map(([path, modules]) => [path, linesOf(modules)])));
  return Object.fromEntries(
    files.map(([path, modules]) => [
      path,
      Object.fromEntries(modules.map((name, at) => [name, broken[path]?.[at]?.toSorted() ?? []])),
    ]),
  );
}

const entryOf = (name: string): string => `packages/${name}/src/index.ts`;

test("packages may not import some modules", () => {
  const forbidden: Broken = {
    [entryOf("protocol")]: {
      "@synod/wire": [boundary, imports],
      effect: [imports],
      "node:fs": [imports],
      "fast-check": [imports],
      "../../wire/src/index.ts": [boundary],
    },
    [entryOf("linearizability")]: { "@synod/protocol": [boundary] },
    [entryOf("wire")]: {
      "@synod/storage": [boundary],
      "@synod/driver": [boundary],
      "node:buffer": [imports],
      effect: [imports],
    },
    [entryOf("storage")]: { "@synod/transports": [boundary], "@synod/driver": [boundary], effect: [imports] },
    [entryOf("transports")]: { "@synod/signatures": [boundary], "@synod/cluster": [boundary] },
    [entryOf("machines")]: { "node:fs": [imports], "@synod/client": [boundary] },
    [entryOf("stage")]: { "@synod/world": [boundary] },
    [entryOf("driver")]: {
      "@synod/store": [boundary],
      effect: [imports],
      "effect/testing": [imports],
      "@effect/platform-node": [imports],
    },
    [entryOf("world")]: { "node:timers": [imports], effect: [imports] },
    [entryOf("actors")]: { effect: [imports], "@synod/machines": [imports], "@synod/linearizability": [boundary] },
    [entryOf("values")]: { "node:v8": [imports] },
    [entryOf("executor")]: {
      "effect/Effect": [imports],
      "@synod/jobs/internal": [boundary],
      "@synod/workflows/internal": [boundary],
    },
    "packages/jobs/src/machine/a.ts": { "node:fs": [imports], "@synod/workflows/internal": [boundary] },
    "packages/workflows/src/machine/a.ts": { "effect/Effect": [imports] },
    "packages/client/src/internal.ts": { "@synod/store": [ownExports], "@synod/calls/internal": [ownExports] },
    "packages/jobs/test/a.test.ts": { "../../client/src/index.ts": [imports] },
    "apps/console/src/a.ts": { "@synod/stage": [boundary] },
    [entryOf("cluster")]: { "../../../apps/synod/src/main.ts": [boundary], "@synod/cli/output": [boundary] },
  };
  expect(brokenByImports(forbidden)).toEqual(forbidden);
});

test("packages may import what is below them, and tests also what is above", () => {
  const allowed: Broken = {
    [entryOf("protocol")]: { "./ballot.ts": [] },
    [entryOf("wire")]: { "@synod/protocol": [] },
    [entryOf("storage")]: { "@synod/wire": [], "node:fs": [] },
    [entryOf("driver")]: { "@synod/storage": [] },
    [entryOf("world")]: { "@synod/driver": [] },
    [entryOf("actors")]: { "effect/Effect": [] },
    "packages/jobs/src/worker/a.ts": { "node:fs": [] },
    "packages/jobs/test/a.test.ts": { "@synod/client/testing": [], "@synod/machines": [] },
    "apps/synod/src/main.ts": { "@synod/cluster": [], "@synod/stage": [] },
  };
  expect(brokenByImports(allowed)).toEqual(allowed);
});

test("the protocol has no clock, timer or randomness of its own", () => {
  const expressions = {
    "new Date().getTime()": "no-restricted-globals",
    "setTimeout(() => undefined, 1)": "no-restricted-globals",
    "process.pid": "no-restricted-globals",
    "performance.now()": "no-restricted-globals",
    "globalThis.performance": "no-restricted-properties",
    "Math.random()": "no-restricted-properties",
  };
  const lines = Object.keys(expressions).map((expression, index) => `export const value${index} = ${expression};`);
  const broken = lint({ [entryOf("protocol")]: lines })[entryOf("protocol")];
  expect(broken).toEqual(Object.values(expressions).map((rule) => expect.arrayContaining([`eslint(${rule})`])));
});

test("sources may not use existsSync or a global timer, only swaps use tuples, and tests are linted with their types", () => {
  const source = entryOf("client");
  const aTest = "packages/client/test/a.test.ts";
  const tuples = {
    "export let [a, b] = [1, 2] as [number, number];": ["synod(one-assignment)"],
    "[a, b] = [b, a + b];": ["synod(one-assignment)"],
    "[a, b] = [b, a];": [],
    "export const [c, d] = [...new Set([a, b])];": [],
  };
  const broken = lint({
    [entryOf("wire")]: Object.keys(tuples),
    [source]: [
      'export { existsSync } from "node:fs";',
      'import fs from "node:fs";',
      'fs.existsSync("");',
      "setTimeout(Date.now);",
    ],
    [aTest]: ["Promise.withResolvers().promise.then(Date.now);"],
  });
  expect(broken).toEqual({
    [entryOf("wire")]: Object.values(tuples),
    [source]: [[imports], [], ["eslint(no-restricted-properties)"], ["eslint(no-restricted-globals)"]],
    [aTest]: [["typescript(no-floating-promises)"]],
  });
});
