import { ESLint } from "eslint";
import tseslint from "typescript-eslint";
import { expect, test } from "vitest";

// Rules that use types need the linted text in a file. These cases only concern imports and globals, so such rules are
// off.
const withoutTypes = Object.assign({}, ...[tseslint.configs.disableTypeChecked].flat());
const eslint = new ESLint({ cwd: new URL("..", import.meta.url).pathname, overrideConfig: withoutTypes });

const boundary = "@nx/enforce-module-boundaries";
const imports = "no-restricted-imports";

/** The rules that each line of `text` breaks as the content of `filePath`. This file must exist, so that Nx knows its package. */
const lint = async (filePath: string, text: string): Promise<readonly (readonly string[])[]> => {
  const results = await eslint.lintText(text, { filePath });
  const found = results.flatMap(({ messages }) => messages);
  return text
    .split("\n")
    .map((_, index) => found.filter(({ line }) => line === index + 1).map(({ ruleId, message }) => ruleId ?? message));
};

/** What each imported module breaks. All imports of a file are linted at once, because each call takes two seconds. */
async function brokenByImports(filePath: string, specifiers: readonly string[]) {
  const names = specifiers.map((_, index) => `imported${index}`);
  const imports = specifiers.map((specifier, index) => `import * as ${names[index]} from "${specifier}";`);
  const rules = await lint(filePath, `${imports.join("\n")}\nexport { ${names.join(", ")} };\n`);
  return Object.fromEntries(specifiers.map((specifier, index) => [specifier, rules[index]]));
}

test.each<[name: string, forbidden: Readonly<Record<string, readonly string[]>>]>([
  [
    "protocol",
    {
      "@synod/wire": [boundary, imports],
      effect: [imports],
      "node:fs": [imports],
      "fast-check": [imports],
      "../../wire/src/index.ts": [boundary],
    },
  ],
  ["linearizability", { "@synod/protocol": [boundary] }],
  ["wire", { "@synod/storage": [boundary], "@synod/driver": [boundary], "node:buffer": [imports], effect: [imports] }],
  ["storage", { "@synod/transports": [boundary], "@synod/driver": [boundary], effect: [imports] }],
  ["transports", { "@synod/machines": [boundary], "@synod/cluster": [boundary] }],
  ["machines", { "node:fs": [imports], "@synod/client": [boundary] }],
  ["stage", { "@synod/world": [boundary] }],
  ["driver", { effect: [imports], "effect/testing": [imports], "@effect/platform-node": [imports] }],
  ["world", { "node:timers": [imports], effect: [imports] }],
  ["actors", { effect: [imports] }],
  ["cluster", { "../../../apps/synod/src/main.ts": [boundary], "@synod/cli/output": [boundary] }],
])("%s may not import some modules", async (name, forbidden) => {
  const broken = await brokenByImports(`packages/${name}/src/index.ts`, Object.keys(forbidden));
  for (const [specifier, rules] of Object.entries(forbidden)) {
    expect(broken[specifier], specifier).toEqual(expect.arrayContaining([...rules]));
  }
});

test.each([
  ["packages/protocol/src/index.ts", ["./ballot.ts"]],
  ["packages/wire/src/index.ts", ["@synod/protocol"]],
  ["packages/storage/src/index.ts", ["@synod/wire", "node:fs"]],
  ["packages/driver/src/index.ts", ["@synod/storage"]],
  ["packages/world/src/index.ts", ["@synod/driver"]],
  ["packages/actors/src/index.ts", ["effect/Effect"]],
  ["apps/synod/src/main.ts", ["@synod/cluster"]],
])("%s may import %j", async (filePath, allowed) => {
  expect(await brokenByImports(filePath, allowed)).toEqual(
    Object.fromEntries(allowed.map((specifier) => [specifier, []])),
  );
});

test("the protocol has no clock, timer or randomness of its own", async () => {
  const expressions = {
    "new Date().getTime()": "no-restricted-globals",
    "setTimeout(() => undefined, 1)": "no-restricted-globals",
    "process.pid": "no-restricted-globals",
    "performance.now()": "no-restricted-globals",
    "globalThis.performance": "no-restricted-properties",
    "Math.random()": "no-restricted-properties",
  };
  const lines = Object.keys(expressions).map((expression, index) => `export const value${index} = ${expression};`);
  const broken = await lint("packages/protocol/src/index.ts", `${lines.join("\n")}\n`);
  expect(Object.values(expressions).map((rule, index) => broken[index]?.includes(rule))).toEqual(lines.map(() => true));
});
