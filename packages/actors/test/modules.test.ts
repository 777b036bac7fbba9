/**
 * What a thread loads: nine of them start where three nodes do, so what one does not need costs nine times.
 */
import Comlink from "comlink";
import nodeEndpoint from "comlink/dist/esm/node-adapter.mjs";
import { Worker } from "node:worker_threads";
import { expect, test } from "vitest";
import type { ThreadSettings, WorkerControl } from "../src/control.ts";
import { protocols } from "../src/index.ts";

test("each protocol is registered under its own name", async () => {
  for (const [name, load] of protocols) expect(await load()).toMatchObject({ name });
});

test("a thread loads only the protocol that it runs, and no code for signatures or supervision", async () => {
  const settings: ThreadSettings = {
    node: 1,
    placement: "role",
    bell: new SharedArrayBuffer(8),
    protocol: "multi",
    signs: false,
  };
  const worker = new Worker(new URL("../src/worker.ts", import.meta.url), {
    workerData: settings,
    execArgv: ["--conditions=@synod/source", `--import=${new URL("./record-modules.ts", import.meta.url).href}`],
  });
  const loaded: string[] = [];
  worker.on("message", (message: { readonly loaded?: string }) => {
    if (message.loaded !== undefined) loaded.push(message.loaded);
  });
  // It answers once all is loaded.
  await Comlink.wrap<WorkerControl>(nodeEndpoint(worker)).report();
  await worker.terminate();

  const ran = [...protocols.keys()].filter((name) => loaded.some((url) => url.includes(`/protocol/src/${name}/`)));
  expect(ran).toEqual(["multi"]);
  expect(loaded.filter((url) => /\/(effect|piscina)\/|\/supervisor\.|\/signatures\//.test(url))).toEqual([]);
});
