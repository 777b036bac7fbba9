import { MemorySnapshots, newMemorySnapshotArea } from "@synod/storage";
import { expect, test } from "vitest";
import { snapshotIntervalValues } from "../src/snapshot-interval.ts";
import { LearnerStage } from "./learner-stage.ts";

const mebibyte = 1024 * 1024;

test("a snapshot is due after 2^18 slots, even if they have few bytes", () => {
  const stage = new LearnerStage({ snapshots: new MemorySnapshots(newMemorySnapshotArea(32 * mebibyte)) });
  stage.fill(3, 450_000);
  stage.work();
  const first = stage.replica.appliedSlot;
  stage.fill(3, 450_000);
  const empty = Array.from({ length: 1024 }, () => new Uint8Array(0));
  for (let page = 0; page < 256; page++) stage.choose(...empty);
  stage.work();
  expect(stage.replication.status()).toMatchObject({ snapshotsTaken: 2, snapshotSlot: first + 2 ** 18 });
});

test("a large state is written after more slots, but before they fill a Map", () => {
  expect(snapshotIntervalValues(512 * mebibyte)).toBe(2 ** 21);
  expect(snapshotIntervalValues(64_000 * mebibyte)).toBe(2 ** 22);
});

/** The number of turns in which a snapshot of 20 large values is written, if further ones are applied after it has begun. */
function turnsOfSnapshot(values: number, partMs: number): number {
  let ms = 0;
  const snapshots = new MemorySnapshots(newMemorySnapshotArea(64 * mebibyte));
  const stage = new LearnerStage({ snapshots, snapshotBytes: 64 * mebibyte, nowMs: () => (ms += partMs) });
  stage.fill(20, 500_000);
  stage.replication.snapshot();
  stage.fill(values, 500_000);
  let turns = 0;
  for (; snapshots.latest() === undefined; turns++) stage.work(1);
  return turns;
}

test("a snapshot is written twice as fast as the log grows, but for only 10 ms in each turn", () => {
  const parts = turnsOfSnapshot(0, 0);
  expect(parts).toBeGreaterThanOrEqual(20);
  expect(turnsOfSnapshot(11, 0)).toBe(1);
  expect(turnsOfSnapshot(11, 5)).toBe(Math.ceil(parts / 2));
  expect(turnsOfSnapshot(11, 10)).toBe(parts);
});
