/** With many rows, a node that was away for a short time finds the log that it has missed. */
import { addressOf } from "@synod/protocol";
import { BlockWriter, MemoryRows, ReplicaRows, RowSum, sizeOfRow } from "@synod/rows/internal";
import { newKeyValueMachine } from "@synod/store";
import { StorageError } from "@synod/storage";
import { expect, test, vi } from "vitest";
import { LearnerStage } from "./learner-stage.ts";

const rowBytes = 100_000;
const valueBytes = 1000;

/** A learner that writes a snapshot about every second slot. */
function newStage(isThrifty: boolean) {
  const rows = new ReplicaRows(new MemoryRows("disk"), { snapshotBytes: 0 });
  const block = new BlockWriter();
  const sum = new RowSum();
  sum.add(block.set("a", "x".repeat(rowBytes)), sizeOfRow(1, rowBytes));
  rows.add(block.take(sum.at(1)));
  const machine = Object.assign(newKeyValueMachine(), { rows });
  const stage = new LearnerStage({ machine, isThrifty, snapshotSlots: 2 });
  for (let count = 0; count < 301; count++) {
    stage.fill(1, valueBytes);
    stage.work();
  }
  const keptSlots = () => {
    const trim = stage.sent.findLast(({ to, message }) => to === addressOf("acceptor", 1) && message.kind === "Trim");
    return stage.replica.appliedSlot - (trim?.message as { slot: number }).slot;
  };
  return { stage, keptSlots };
}

test("a separate node keeps as much log as its rows take, however often it writes a snapshot", () => {
  const { stage, keptSlots } = newStage(true);
  expect(stage.replication.status()).toMatchObject({ snapshotLacksRows: true, snapshotSlot: 302 });
  expect(keptSlots()).toBeGreaterThan((0.9 * rowBytes) / valueBytes);
  expect(keptSlots()).toBeLessThan((1.1 * rowBytes) / valueBytes);
});

test("after a snapshot with rows did not fit, one without them shortens the log", () => {
  const { stage } = newStage(true);
  vi.spyOn(stage.snapshots, "begin").mockImplementationOnce(() => {
    throw new StorageError("full", "snapshots", "no room");
  });
  stage.replication.snapshot(true);
  stage.fill(2, valueBytes);
  stage.work();
  expect(stage.replication.status()).toMatchObject({
    snapshotsWithoutRoom: 1,
    snapshotLacksRows: true,
    snapshotSlot: 304,
  });
});

test("a requested snapshot drops the reserve", () => {
  const { stage, keptSlots } = newStage(true);
  stage.replication.snapshot();
  stage.work();
  expect(keptSlots()).toBe(0);
});

test("a node with its log in memory keeps a reserve, too", () => {
  expect(newStage(false).keptSlots()).toBeGreaterThan((0.9 * rowBytes) / valueBytes);
});
