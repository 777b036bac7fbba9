import { posix } from "node:path";
import { createProjectGraphAsync } from "nx/src/devkit-exports.js";
import { defineConfig, type OxlintOverride } from "oxlint";
import { workspacePackages } from "./tools/workspace.ts";

// The boundary rule reads the project graph from Nx's cache and passes everything where there is none, as in a fresh
// clone. So the graph is made here, before any file is linted.
await createProjectGraphAsync();

const tagsOf = (kind: string, names: readonly string[]): string[] => names.map((name) => `${kind}:${name}`);
const group = (name: string, mayImport: readonly string[]) => ({
  sourceTag: `group:${name}`,
  onlyDependOnLibsWithTags: tagsOf("group", mayImport),
});
const importsOnly = (name: string, packages: readonly string[]) => ({
  sourceTag: `package:${name}`,
  onlyDependOnLibsWithTags: tagsOf("package", packages),
});
/** Not through other packages, either. */
const neverImports = (name: string, packages: readonly string[]) => ({
  sourceTag: `package:${name}`,
  notDependOnLibsWithTags: tagsOf("package", packages),
});

/** What the sources of a package may import, by the tags in its package.json. */
const borders = [
  group("core", ["core"]),
  group("product", ["core", "product"]),
  group("laboratory", ["core", "product", "laboratory"]),
  group("command", ["core", "product", "laboratory"]),
  importsOnly("protocol", []),
  importsOnly("linearizability", []),
  importsOnly("wire", ["protocol"]),
  ...["storage", "transports", "signatures", "replica"].map((name) => importsOnly(name, ["protocol", "wire"])),
  importsOnly("rows", ["protocol", "wire", "storage"]),
  importsOnly("store", ["protocol", "wire", "replica"]),
  neverImports("executor", ["jobs", "workflows"]),
  neverImports("jobs", ["workflows"]),
];

const nothing = {
  regex: "^[^.]",
  message: "The protocol imports nothing: it runs unchanged in Node, a browser and the simulator.",
};
const noNode = {
  regex: "^node:",
  message: "This package runs in a browser and under simulation: what needs Node is injected by its caller.",
};
const noEffect = {
  regex: "^(effect|@effect/.*)(/|$)",
  message:
    "This package may not import Effect, because its code runs for each message. Use Effect in a client, a worker or an app.",
};
const partsOfEffect = {
  regex: "^effect(/cli)?$",
  message: 'Import the part, such as "effect/Effect": the whole takes half a second of every start.',
};
const noClock = [
  "Date",
  "performance",
  "setTimeout",
  "setInterval",
  "setImmediate",
  "queueMicrotask",
  "process",
  "console",
  "crypto",
  "fetch",
].map((name) => ({ name, message: "A role has no clock, no timers, no I/O: count ticks, write to the output." }));

const guesses = "It takes every error for a missing file. Use isThere or readIfThere of @synod/storage.";
const noGuess = { name: "node:fs", importNames: ["existsSync"], message: guesses };

const noFacade = {
  name: "@synod/machines",
  message: "This entry gathers names for users. Import each name from the package that declares it.",
};
const noOtherSources = {
  regex: "^(\\.\\./)+(packages/)?[a-z-]+/src/",
  message: "Import another package by its name.",
};

const fakeable = {
  timers: ["setTimeout", "setInterval", "setImmediate", "clearTimeout", "clearInterval", "clearImmediate"],
  perf_hooks: ["performance"],
};
const noFakeTime = Object.entries(fakeable).flatMap(([module, names]) =>
  names.map((name) => ({ name, message: `A user's test may replace it by a fake: import it from "node:${module}".` })),
);

const allSources = ["{packages,apps}/*/src/**/*.{ts,tsx}"];
const allTests = ["{packages,apps}/*/test/**"];
const machineFolders = [
  "packages/{jobs,workflows}/src/{machine,tasks}/**/*.ts",
  "packages/{jobs,workflows}/src/built-in.ts",
];
const internalEntries = workspacePackages().flatMap(({ folder, exports }) =>
  [...exports]
    .filter(([subpath]) => subpath.includes("/internal"))
    .map(([, targets]) => posix.join(folder, targets.get("@synod/source") ?? "")),
);
const sourcesOf = (...packages: string[]): string[] => packages.map((name) => `packages/${name}/src/**/*.ts`);

/** What some files may not import. Later entries replace earlier ones. */
const withoutImports = (files: string[], ...patterns: { regex: string; message: string }[]): OxlintOverride => ({
  files,
  rules: { "no-restricted-imports": ["error", { paths: [noGuess, noFacade], patterns }] },
});

/** Rules without options. */
const plainRules = [
  ...["eqeqeq", "no-array-constructor", "no-empty", "no-unused-expressions", "no-var", "prefer-const"],
  ...["prefer-rest-params", "prefer-spread"],
  ...[
    ...["await-thenable", "no-floating-promises", "no-misused-promises", "only-throw-error"],
    ...["ban-ts-comment", "no-duplicate-enum-values", "no-empty-object-type", "no-explicit-any"],
    ...["no-extra-non-null-assertion", "no-misused-new", "no-namespace", "no-non-null-asserted-optional-chain"],
    ...["no-non-null-assertion", "no-require-imports", "no-this-alias", "no-unnecessary-type-constraint"],
    ...["no-unsafe-declaration-merging", "no-unsafe-function-type", "no-wrapper-object-types", "prefer-as-const"],
    ...["prefer-namespace-keyword", "triple-slash-reference"],
  ].map((name) => `typescript/${name}`),
];

export default defineConfig({
  options: { typeAware: true, reportUnusedDisableDirectives: "error" },
  plugins: ["typescript"],
  jsPlugins: [{ name: "@nx", specifier: "@nx/eslint-plugin" }, "./tools/lint-rules.ts"],
  categories: { correctness: "off" },
  env: { node: true, browser: true },
  rules: {
    ...Object.fromEntries(plainRules.map((name) => [name, "error"])),
    "@nx/enforce-module-boundaries": ["error", { depConstraints: borders, allowCircularSelfDependency: true }],
    "synod/one-assignment": "error",
    "no-unused-vars": ["error", { argsIgnorePattern: "^_", varsIgnorePattern: "^_" }],
    "typescript/consistent-type-imports": ["error", { disallowTypeAnnotations: false }],
    // A role names the messages it answers and drops the rest by a default; a switch without one names them all.
    "typescript/switch-exhaustiveness-check": ["error", { considerDefaultExhaustiveForUnions: true }],
  },
  overrides: [
    // Tests may import upwards. Nx makes its graph from each package.json alone, so they add no circle to it.
    { files: ["examples/**", "tools/**", ...allTests], rules: { "@nx/enforce-module-boundaries": "off" } },
    { files: allTests, rules: { "no-restricted-imports": ["error", { patterns: [noOtherSources] }] } },
    { files: internalEntries, rules: { "synod/own-exports": "error" } },
    {
      files: allSources,
      rules: { "no-restricted-properties": ["error", { property: "existsSync", message: guesses }] },
    },
    withoutImports(allSources, partsOfEffect),
    withoutImports(sourcesOf("driver", "etcd", "rows", "signatures", "storage", "transports"), noEffect),
    withoutImports(
      [
        ...sourcesOf("wire", "replica", "store", "values", "machines", "executor", "node-state"),
        ...sourcesOf("linearizability", "stage", "world", "museum", "simulator"),
        "packages/rows/src/*.ts",
        ...machineFolders,
      ],
      noEffect,
      noNode,
    ),
    withoutImports(sourcesOf("protocol"), nothing),
    {
      files: sourcesOf("actors", "calls", "client", "cluster", "etcd", "jobs", "node", "transports", "workflows"),
      rules: { "no-restricted-globals": ["error", ...noFakeTime] },
    },
    {
      files: sourcesOf("protocol"),
      rules: {
        "no-restricted-globals": ["error", ...noClock],
        "no-restricted-properties": [
          "error",
          { object: "Math", property: "random", message: "Randomness is an injected, seeded function." },
          { object: "globalThis", message: "Nothing ambient: what a role needs is given to it." },
        ],
      },
    },
    // Node ignores the promise of a listener. This one may end the process with its error.
    { files: ["examples/08-service/service.ts"], rules: { "typescript/no-misused-promises": "off" } },
  ],
});
