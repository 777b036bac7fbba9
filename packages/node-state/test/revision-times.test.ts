import { newStore, encodePut } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { expect, test } from "vitest";
import { StoreWithMachines } from "../src/store-with-machines.ts";
import { markAsOf, markOf, maxMarks, revisionTimes, type TimeMark } from "../src/sections/revision-times.ts";

class Leader {
  nowMs = 1000;
  readonly machine = new StoreWithMachines(newStore(), { wallClock: () => this.nowMs });
  #slot = 0;

  apply(write: (command: ByteWriter) => void): void {
    const command = new ByteWriter();
    write(command);
    this.machine.apply(new ByteReader(command.copy()), new ByteWriter(), ++this.#slot);
  }

  put(): void {
    this.apply((command) => encodePut(command, "key", "value"));
  }

  /** Applies everything that is due, and returns how much that was. */
  runDue(): number {
    const due = [...this.machine.due()];
    for (const { write } of due) this.apply(write);
    return due.length === 0 ? 0 : due.length + this.runDue();
  }
}

test("a mark follows writes, nothing is due without writes, and a snapshot keeps the marks", () => {
  const leader = new Leader();
  leader.runDue();
  leader.put();
  leader.put();
  leader.nowMs = 2000;
  expect(leader.runDue()).toBe(1);
  leader.nowMs = 3000;
  expect(leader.runDue()).toBe(0);
  const restarted = new Leader();
  restarted.machine.restore([...leader.machine.snapshot()]);
  expect(restarted.machine.marks).toEqual([
    { revision: 1, atMs: 1001 },
    { revision: 3, atMs: 2001 },
  ]);
  expect(restarted.runDue()).toBe(0);
});

test("a late mark changes nothing, and marks end with the history", () => {
  const state = revisionTimes.initial();
  const mark = (revision: number, compacted: number) =>
    revisionTimes.commands.mark(state, { revision, atMs: revision, compacted });
  for (const revision of [10, 20, 15, 20, 30]) mark(revision, 1);
  mark(40, 30);
  expect(state.marks.map(({ revision }) => revision)).toEqual([20, 30, 40]);
});

test("after days of writes, the marks are within their limit, never too early, and late by under 0.5 % of their age", () => {
  const state = revisionTimes.initial();
  const last = 200_000;
  // Revision n is written in second n.
  for (let revision = 1; revision <= last; revision++) {
    revisionTimes.commands.mark(state, { revision, atMs: 1000 * revision, compacted: 1 });
  }
  expect(state.marks.length).toBeLessThanOrEqual(maxMarks);
  for (let second = 1; second <= last; second += 997) {
    const missing = second - Number(markAsOf(state.marks, 1000 * second, 1000 * last)?.revision);
    const late = Number(markOf(state.marks, second)?.atMs) / 1000 - second;
    expect(Math.min(missing, late)).toBeGreaterThanOrEqual(0);
    expect(Math.max(missing, late)).toBeLessThanOrEqual(0.005 * (last - second));
  }
});

test("a clock that is behind brings no later write into an earlier time, and one that was far ahead hides nothing", () => {
  const marksAt = (...times: number[]): TimeMark[] => times.map((atMs, index) => ({ revision: index + 1, atMs }));
  expect(markAsOf(marksAt(10, 20, 5, 30), 15, 40)?.revision).toBe(1);
  expect(markAsOf(marksAt(10, 9999, 20, 30), 25, 40)?.revision).toBe(3);
  expect(markAsOf(marksAt(10), 9, 40)).toBeUndefined();
});
