import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { syncInThread } from "../src/sync-threads.ts";
import { temporaryFolder } from "./places.ts";

/** Syncs a file whose disk seems slow. */
const programAfter = (setUp: string): string => `
  import fs from "node:fs";
  import { syncBuiltinESMExports } from "node:module";
  import threads from "node:worker_threads";
  import { nodeFiles } from ${JSON.stringify(new URL("../src/index.ts", import.meta.url).href)};
  let nowMs = 0;
  performance.now = () => (nowMs += 100);
  let deferred = 0;
  const defers = () => () => deferred++;
  const file = nodeFiles({ sync: "adaptive", defers }).open(process.argv[1], "create");
  ${setUp};
  syncBuiltinESMExports();
  for (let count = 0; count < 3; count++) {
    const failure = await new Promise((resolve) => file.sync(resolve));
    if (failure !== undefined) throw failure;
  }
  console.log(deferred, "syncs in the background");
`;

test.each([
  ["while other work occupies the thread pool", "fs.read(0, () => undefined)"],
  ["if a new thread is refused", `threads.Worker = function () { throw { code: "ERR_WORKER_INIT_FAILED" }; }`],
  ["if a new thread fails", `threads.Worker = threads.Worker.bind(null, "throw 1", { eval: true })`],
])("a slow log is synced %s, and the program ends afterwards", async (_, setUp) => {
  const file = join(temporaryFolder(), "log");
  const child = spawn(
    process.execPath,
    ["--conditions=@synod/source", "--input-type=module", "--eval", programAfter(setUp), file],
    { env: { UV_THREADPOOL_SIZE: "1" }, stdio: ["pipe", "pipe", "inherit"] },
  );
  onTestFinished(() => void child.kill("SIGKILL"));
  const ended = once(child, "close");
  const [printed] = await Promise.race([once(child.stdout, "data"), ended]);
  expect(String(printed)).toBe("2 syncs in the background\n");
  child.stdin.end();
  expect(await ended).toEqual([0, null]);
});

test("a sync that fails in its thread reports the code of the error", async () => {
  const unopened = 2 ** 30;
  const failure = await new Promise((resolve) => syncInThread(unopened, resolve));
  expect(failure).toBeInstanceOf(Error);
  expect(failure).toMatchObject({ code: "EBADF", message: expect.stringContaining("fdatasync") });
});
