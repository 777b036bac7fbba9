/**
 * Turns the journals that replicas kept in memory into rows. Every replica does that at the same slot, and again in a replay, so these
 * bytes must never change.
 */
import { MachineData, type Summary } from "@synod/executor/internal";
import { BlockWriter, RowSum, sizeOfRow, type ReplicaRows } from "@synod/rows/internal";
import { byteString, ByteWriter } from "@synod/wire/internal";
import type { Journals } from "./journals.ts";

const blockBytes = 1024 * 1024;

export function toRows(journals: Journals, rows: ReplicaRows): MachineData {
  const data = new MachineData(rows);
  const block = new BlockWriter();
  const sum = new RowSum();
  const endBlock = (): void =>
    data.applyItem({ kind: "rows", machine: "", body: block.take(sum.at(data.position.number + 1)) });
  const set = (key: string, value: string): void => {
    sum.add(block.set(key, value), sizeOfRow(key.length, value.length));
    if (block.sizeBytes >= blockBytes) endBlock();
  };
  data.nowMs = journals.nowMs;
  for (const [name, journal] of journals.byName) {
    const { base, writes } = journal.contents;
    let next = 0;
    const add = (kind: string, bytes: Uint8Array): void =>
      set(`\x02${name}\0${(next++).toString(36).padStart(11, "0")}`, kind + byteString(bytes));
    for (const part of base) add("p", part);
    const endOfBase = next;
    for (const [index, part] of writes.entries()) add(index === writes.length - 1 ? "w" : "m", part);
    set(`\x01${name}`, headOf(journal.summary, endOfBase, next));
    data.summaries.set(name, { ...journal.summary });
  }
  if (block.sizeBytes > 0) endBlock();
  return data;
}

function headOf({ version, sizeBytes, timers }: Summary, endOfBase: number, next: number): string {
  const head = new ByteWriter();
  head.u32(version);
  head.integer(sizeBytes);
  head.u32(timers);
  for (const place of [0, 0, 0, endOfBase, next]) head.integer(place);
  return byteString(head.view());
}
