/** Gives a new node a machine as earlier releases stored it, with its timers among the objects. */
import { MemoryRows } from "@synod/rows";
import { writeExact } from "@synod/values/internal";
import { ByteWriter } from "@synod/wire";
import { Journal } from "../src/journal.ts";
import type { TimersRoot } from "../src/migrations/earlier-timers.ts";
import { Rows } from "../src/rows.ts";
import type { TestNode } from "../src/test-node.ts";

export function storeEarlier({ data }: TestNode, name: string, version: number, state: object, timers: TimersRoot) {
  const base = new ByteWriter();
  const sizeBytes = writeExact(base, [state, timers]);
  const rows = new Rows(() => new MemoryRows());
  rows.begin(undefined);
  const journal = new Journal(rows, name);
  journal.begin(base.view());
  journal.save({ version, sizeBytes, timers: timers.byId.size });
  data.applyItem({ kind: "rows", machine: "", body: rows.takeBlock() ?? new Uint8Array(0) });
  data.summaries.set(name, journal.summary);
}
