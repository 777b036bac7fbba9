import { MessagePortTransport, newPath, type PathKind } from "@synod/transports/message-port";
import { rowCompliance, type RowHarness } from "@synod/transports/compliance";
import { setImmediate } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { describe, expect, test } from "vitest";
import type { OwnerSettings, RowFlaw } from "./rows.worker.ts";

const owner = 2;

const threads = (by: PathKind, flaw?: RowFlaw): RowHarness => ({
  turn: () => setImmediate(),
  start(rows) {
    const [here, path] = newPath({ by });
    const workerData: OwnerSettings = { path, rows, flaw };
    const worker = new Worker(new URL("./rows.worker.ts", import.meta.url), { workerData, transferList: [path.port] });
    const transport = new MessagePortTransport();
    transport.connect(owner, here);
    const close = (): Promise<number> => {
      transport.close();
      return worker.terminate();
    };
    return Promise.resolve({ transport, close });
  },
});

describe.each(["memory", "port"] as const)("by %s between threads", (by) => {
  for (const { name, run } of rowCompliance) test(name, () => run(threads(by)));
});

test.each([
  ["late", "row 1001 arrived after row 999"],
  ["half", "row 1000 arrived half written"],
  ["short", "row 1000 arrived with another length"],
] as const)("the suite finds a row that is %s", async (flaw, found) => {
  const [first] = rowCompliance;
  await expect(first?.run(threads("memory", flaw))).rejects.toThrow(found);
});
