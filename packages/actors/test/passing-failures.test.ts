import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { Worker } from "node:worker_threads";
import Comlink from "comlink";
import nodeEndpoint from "comlink/dist/esm/node-adapter.mjs";
import { expect, onTestFinished, test } from "vitest";
import { mayPass } from "../src/passing-failures.ts";
import { keepCausesInCalls } from "../src/thrown-errors.ts";

test.each([
  [{ code: "ETIMEDOUT", syscall: "open" }, true],
  [{ code: "", syscall: "rm", message: ", Unknown error: Input/output error '/data/former'" }, true],
  [{ cause: { cause: { code: "ENOSPC" } } }, true],
  [{ code: "ERR_SQLITE_ERROR", errcode: 266 }, true],
  [{ code: "ERR_SQLITE_ERROR", errcode: 26 }, false],
  [{ code: "ETIMEDOUT", syscall: "connect" }, false],
  [{ code: "ENOENT", message: "ENOENT: no such file or directory, open '/EMFILE/machine.js'" }, false],
])("whether %j may pass: %s", (fields, expected) => {
  expect(mayPass(Object.assign(new Error(), fields))).toBe(expected);
});

test("the errors that Node gives without a free file descriptor may pass", () => {
  const program = `
    import { once } from "node:events";
    import { mkdtempSync, openSync, closeSync, readFileSync, rmSync, writeFileSync } from "node:fs";
    import { tmpdir } from "node:os";
    import { DatabaseSync } from "node:sqlite";
    import { Worker } from "node:worker_threads";
    import { mayPass } from ${JSON.stringify(new URL("../src/passing-failures.ts", import.meta.url))};
    const [folder, descriptors] = [mkdtempSync(tmpdir() + "/synod-"), []];
    writeFileSync(folder + "/a", "");
    const passes = (act) => Promise.resolve().then(act).then(() => "no error", mayPass);
    await passes(() => { for (;;) descriptors.push(openSync(folder + "/a")); });
    const found = [
      await passes(() => readFileSync(folder + "/a")),
      await passes(() => rmSync(folder, { recursive: true })),
      await passes(() => new DatabaseSync(folder + "/b")),
      await passes(() => once(new Worker("", { eval: true, execArgv: [] }), "exit")),
    ];
    descriptors.forEach((each) => closeSync(each));
    rmSync(folder, { recursive: true });
    console.log(found.join());`;
  const node = [process.execPath, "--conditions=@synod/source", "--no-warnings", "--input-type=module", "-e", program];
  const output = execFileSync("sh", ["-c", 'ulimit -n 256 && exec "$@"', "sh", ...node], { encoding: "utf8" });
  expect(output.trim()).toBe("true,true,true,true");
});

test("an error keeps its codes and causes through two threads, if a call throws it and if it ends them", async () => {
  keepCausesInCalls();
  const worker = new Worker(new URL("./failing-threads.ts", import.meta.url), { workerData: 2 });
  onTestFinished(async () => void (await worker.terminate()));
  const thread = Comlink.wrap<{ fail(): void; end(): void }>(nodeEndpoint(worker));
  const expected = { name: "StorageError", reason: "io", message: "log: no", cause: { code: "EIO", errno: -5 } };
  await expect(thread.fail()).rejects.toMatchObject(expected);
  void thread.end();
  expect(await once(worker, "error")).toMatchObject([expected]);
});
