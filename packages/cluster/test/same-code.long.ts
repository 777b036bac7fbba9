/** An executor runs the code that its program has imported, or the start is refused. */
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { newFolder } from "./folders.ts";
import { fromSources } from "./from-sources.ts";

const imports = `import { Cluster } from ${JSON.stringify(new URL("../src/index.ts", import.meta.url))};
  import { defineMachine } from ${JSON.stringify(new URL("../../machines/src/index.ts", import.meta.url))};
  import * as fs from "node:fs";`;
const bank = (fee) => `var bank = defineMachine(import.meta, { name: "bank", version: 1, initial: () => ({}),
  commands: { fee: () => ${fee}, hang() { for (;;); } } });`;
const start = `const cluster = await Cluster.start({ nodes: 1, placement: "node", machines: [bank], callLimitMs: 200, onNotice() {} });
  const fee = () => cluster.clientOf(bank).fee(undefined, { deadlineMs: 60_000 });`;

/** Runs the first file, and resolves with what it prints. */
async function run(files, ...flags) {
  const cwd = newFolder();
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  const words = [...fromSources, ...flags, Object.keys(files)[0]];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, words, { cwd });
  return (stdout + stderr).trim();
}

const modules = {
  "bank.mjs": `${imports} import a from "./a.mts"; import b from "./b.cjs"; export ${bank("a + b")}`,
  "a.mts": "export default 1 as number;",
  "b.cjs": `module.exports = 20 + require("./c.json") + require("./d");`,
  "c.json": "300",
  "d.js": "module.exports = 4000;",
};

test("new threads run the first code, although its files have changed or are gone", async () => {
  const main = `${imports} import { bank } from "./bank.mjs"; ${start}
    for (const file of ["bank.mjs", "b.cjs", "d.js"]) fs.rmSync(file);
    fs.writeFileSync("a.mts", "export default 2;");
    fs.writeFileSync("c.json", "0");
    await cluster.clientOf(bank).hang(undefined, { deadlineMs: 60_000 }).catch((error) => console.log(error.name));
    console.log(await fee());
    await cluster.close();
    { ${start} console.log(await fee()); await cluster.close(); }`;
  expect(await run({ "main.mjs": main, ...modules })).toBe("CallAborted\n4321\n4321");
});

test("a start is refused if a file has changed since the import", async () => {
  const main = `${imports} import { bank } from "./bank.mjs";
    const importedMs = Date.now();
    while (fs.statSync("c.json").mtimeMs < importedMs + 5) fs.writeFileSync("c.json", "0");
    ${start}`;
  await expect(run({ "main.mjs": main, ...modules })).rejects.toThrow(/c\.json has changed since/);
});

test.each([
  ["imports ./own.mjs", `import "./own.mjs"; ${bank("1")}`],
  ["starts a watcher", `fs.watch(".").unref(); ${bank("1")}`],
  ["sets cents", `${bank("cents")} var cents: number = 30;`],
])("a program with a machine is refused if it %s", async (fault, text) => {
  await expect(run({ "main.mts": `${imports} ${text} ${start}`, "own.mjs": "" })).rejects.toThrow(
    RegExp(`^ConfigurationError: machines: the program .* defines machines, and ${fault}.*a module of its own`, "m"),
  );
});

test("a program of one file runs, and its threads keep the limit of their heaps", async () => {
  const main = `${imports} import { Worker } from "node:worker_threads";
    const cents: number = await fs.promises.stat(".").then(() => 30);
    ${bank("below()")}
    function below() { return cents; }
    ${start}
    new Worker("console.log(require('v8').getHeapStatistics().heap_size_limit < 2 ** 30)", { eval: true }).on("exit", async () => {
      console.log(await fee());
      await cluster.close();
    });`;
  expect(await run({ "main.mts": main }, "--max-old-space-size=300")).toBe("true\n30");
});

test("a close during the executor's turn gives no notice", async () => {
  const main = `${imports}
    const cluster = await Cluster.start({ nodes: 1, placement: "cluster" });
    await cluster.client().put("ready", "yes", { deadlineMs: 60_000 });
    await cluster.queue("mails").add("hello", { deadlineMs: 30 }).catch(() => undefined);
    await cluster.close();`;
  expect(await run({ "main.mjs": main })).toBe("");
});
