/**
 * Tries programs with defined machines in the forms in which users build and test them. Worker threads must find the
 * machines in each form.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "./command.ts";
import { root } from "./workspace.ts";

/** The packages that the examples and these programs need in the project. */
export const projectTools = { esbuild: "0.28.2", zod: "4" };

/** CommonJS has no `await` at the top level, so the examples cannot be used for it. */
const withoutAwait = `import assert from "node:assert/strict";
import { Cluster } from "synod";
import { auctions, TooLow } from "./examples/02-auctions/auctions.ts";

void Cluster.start({ machines: [auctions], placement: "cluster" }).then(async (cluster) => {
  await cluster.clientOf(auctions).open({ id: "vase", ms: 60_000 });
  await cluster.clientOf(auctions).bid({ id: "vase", cents: 5 });
  await assert.rejects(cluster.clientOf(auctions).bid({ id: "vase", cents: 3 }), TooLow);
  await cluster.close();
});
`;

const inTest = `import { Cluster, defineMachine } from "synod";
import { expect, test } from "${import.meta.resolve("vitest")}";

const counter = defineMachine(import.meta, {
  name: "counter",
  version: 1,
  initial: () => ({ count: 0 }),
  commands: { add: (state, amount: number) => (state.count += amount) },
});

test("a machine in a test file", { timeout: 120_000 }, async () => {
  const cluster = await Cluster.start({ machines: [counter], placement: "cluster" });
  expect(await cluster.clientOf(counter).add(2)).toBe(2);
  await cluster.close();
});
`;

/**
 * @param folder a project that has installed `synod`; it contains a copy of `examples`
 * @returns the problems
 */
export async function tryBuiltPrograms(folder: string, node: string): Promise<readonly string[]> {
  writeFileSync(join(folder, "without-await.ts"), withoutAwait);
  writeFileSync(join(folder, "machine.test.ts"), inTest);
  const esbuild = [join(folder, "node_modules/.bin/esbuild"), "--bundle", "--platform=node", "--packages=external"];
  const commands = [
    [...esbuild, "examples/08-service/service.ts", "--format=esm", "--outfile=built/service.mjs"],
    [node, "examples/08-service/main.ts", "built/service.mjs"],
    [...esbuild, "examples/02-auctions/main.ts", "--format=esm", "--minify", "--outfile=built/auctions.mjs"],
    [node, "built/auctions.mjs"],
    [...esbuild, "without-await.ts", "--format=cjs", "--minify", "--outfile=built/without-await.cjs"],
    [node, "built/without-await.cjs"],
    [node, join(root, "node_modules/vitest/vitest.mjs"), "run", "machine.test.ts"],
  ];
  const problems: string[] = [];
  for (const [program = "", ...words] of commands) {
    const { ok, output } = await run(program, words, folder);
    if (!ok) problems.push(`${program} ${words.join(" ")} failed:\n${output}`);
  }
  return problems;
}
