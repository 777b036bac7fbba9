/** It needs a process of its own, because V8 ends the process when a thread asks for much memory at its limit. */
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { linesOf, newFolder, Script } from "./program.ts";

const program = `import { Cluster, defineMachine } from "synod";
  const eater = defineMachine(import.meta, { name: "eater", version: 1, initial: () => ({ count: 0 }), commands: {
    array() { for (const all = []; ; ) all.push(1); },
    objects() { for (const all = new Map(); ; ) all.set(all.size, {}); },
    strings() { for (const all = []; ; ) all.push("x".repeat(2 ** 27).toUpperCase()); },
    buffers() { for (const all = []; ; ) all.push(Buffer.alloc(2 ** 20, 1)); },
    garbage() { for (let left = 200; left > 0; left--) Array.from({ length: 30_000 }, () => ({})); return "done"; },
    count: (state) => ++state.count,
  } });
  const cluster = await Cluster.start({ machines: [eater], placement: "node", callLimitMs: 100_000 });
  const client = cluster.clientOf(eater);
  for (const name of ["array", "objects", "strings", "buffers", "garbage"]) {
    const outcome = await client[name](undefined, { deadlineMs: 100_000 }).catch((error) => error.name + " " + error.reason);
    console.log(name, outcome, String(await client.count()));
  }
  await cluster.close();`;

test("a command that eats all memory fails alone, and one that only leaves garbage does not", async () => {
  const folder = newFolder();
  mkdirSync(join(folder, "node_modules"));
  symlinkSync(join(import.meta.dirname, "../../.."), join(folder, "node_modules/synod"));
  writeFileSync(join(folder, "main.mjs"), program);
  vi.stubEnv("NODE_OPTIONS", "--max-old-space-size=128");
  onTestFinished(() => void vi.unstubAllEnvs());
  const { code, stdout, stderr } = await new Script(join(folder, "main.mjs")).ended;
  const aborted = linesOf(stderr).map((line) => /(\w+) of the machine eater was aborted/.exec(line)?.[1] ?? line);
  expect({ code, aborted }).toEqual({ code: 0, aborted: ["array", "objects", "strings", "buffers"] });
  expect(linesOf(stdout)).toEqual([
    ...["array", "objects", "strings", "buffers"].map((name, index) => `${name} CallAborted memory ${index + 1}`),
    "garbage done 5",
  ]);
});
