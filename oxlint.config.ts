import { createProjectGraphAsync } from "nx/src/devkit-exports.js";
import { defineConfig, type OxlintOverride } from "oxlint";

// The boundary rule reads the project graph from Nx's cache and passes everything where there is none, as in a fresh
// clone. So the graph is made here, before any file is linted.
await createProjectGraphAsync();

/** Arrows point down: what a layer may import, by the tags in each package's package.json. */
const layers = [
  { sourceTag: "layer:ground", onlyDependOnLibsWithTags: ["layer:ground"] },
  { sourceTag: "layer:adapter", onlyDependOnLibsWithTags: ["layer:ground"] },
  { sourceTag: "layer:runtime", onlyDependOnLibsWithTags: ["layer:runtime", "layer:adapter", "layer:ground"] },
  {
    sourceTag: "layer:command",
    onlyDependOnLibsWithTags: ["layer:command", "layer:runtime", "layer:adapter", "layer:ground"],
  },
  {
    sourceTag: "layer:app",
    onlyDependOnLibsWithTags: ["layer:command", "layer:runtime", "layer:adapter", "layer:ground"],
  },
  { sourceTag: "package:protocol", notDependOnLibsWithTags: ["*"] },
  { sourceTag: "package:linearizability", notDependOnLibsWithTags: ["*"] },
  { sourceTag: "package:wire", onlyDependOnLibsWithTags: ["package:protocol"] },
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
    "This package may not import Effect, because its code runs for each message. Use Effect in actors, client, cluster or an app.",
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

const fakeable = {
  timers: ["setTimeout", "setInterval", "setImmediate", "clearTimeout", "clearInterval", "clearImmediate"],
  perf_hooks: ["performance"],
};
const noFakeTime = Object.entries(fakeable).flatMap(([module, names]) =>
  names.map((name) => ({ name, message: `A user's test may replace it by a fake: import it from "node:${module}".` })),
);

const allSources = ["{packages,apps}/*/src/**/*.{ts,tsx}"];
const sourcesOf = (...packages: string[]): string[] => packages.map((name) => `packages/${name}/src/**/*.ts`);

/** What some files may not import. Later entries replace earlier ones. */
const withoutImports = (files: string[], ...patterns: { regex: string; message: string }[]): OxlintOverride => ({
  files,
  rules: { "no-restricted-imports": ["error", { paths: [noGuess], patterns }] },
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
  jsPlugins: [{ name: "@nx", specifier: "@nx/eslint-plugin" }],
  categories: { correctness: "off" },
  env: { node: true, browser: true },
  rules: {
    ...Object.fromEntries(plainRules.map((name) => [name, "error"])),
    "@nx/enforce-module-boundaries": [
      "error",
      {
        depConstraints: layers,
        allowCircularSelfDependency: true,
        // Loaded later where it is not always needed: what makes certificates, and what signs messages. Only tests
        // import the test tools at once.
        checkDynamicDependenciesExceptions: ["@synod/node", "@synod/signatures", "@synod/test-tools/internal"],
      },
    ],
    "no-unused-vars": ["error", { argsIgnorePattern: "^_", varsIgnorePattern: "^_" }],
    "typescript/consistent-type-imports": ["error", { disallowTypeAnnotations: false }],
    // A role names the messages it answers and drops the rest by a default; a switch without one names them all.
    "typescript/switch-exhaustiveness-check": ["error", { considerDefaultExhaustiveForUnions: true }],
  },
  overrides: [
    // Tests may import upwards. Nx makes its graph from each package.json alone, so they add no circle to it.
    {
      files: ["examples/**", "tools/**", "{packages,apps}/*/test/**"],
      rules: { "@nx/enforce-module-boundaries": "off" },
    },
    {
      files: allSources,
      rules: { "no-restricted-properties": ["error", { property: "existsSync", message: guesses }] },
    },
    withoutImports(allSources, partsOfEffect),
    withoutImports(sourcesOf("driver", "etcd", "signatures", "storage", "transports"), noEffect),
    withoutImports(
      sourcesOf("wire", "linearizability", "replica", "store", "machines", "stage", "world", "museum", "simulator"),
      noEffect,
      noNode,
    ),
    withoutImports(sourcesOf("protocol"), nothing),
    {
      files: sourcesOf("actors", "client", "cluster", "etcd", "node", "transports"),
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
