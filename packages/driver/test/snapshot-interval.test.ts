import { MemorySnapshots, newMemorySnapshotArea } from "@synod/storage";
import { newKeyValueMachine } from "@synod/store";
import { expect, test, vi } from "vitest";
import { snapshotIntervalMs, snapshotIntervalValues } from "../src/snapshot-interval.ts";
import { LearnerStage } from "./learner-stage.ts";

const mebibyte = 1024 * 1024;

test("a snapshot is due after 2^16 slots, even if they have few bytes", () => {
  const stage = new LearnerStage({ snapshots: new MemorySnapshots(newMemorySnapshotArea(32 * mebibyte)) });
  stage.fill(3, 450_000);
  stage.work();
  const first = stage.replica.appliedSlot;
  stage.fill(3, 450_000);
  const empty = Array.from({ length: 1024 }, () => new Uint8Array(0));
  for (let page = 0; page < 64; page++) stage.choose(...empty);
  stage.work();
  expect(stage.replication.status()).toMatchObject({ snapshotsTaken: 2, snapshotSlot: first + 2 ** 16 });
});

test("a large state is written after more slots, but before they fill a Map", () => {
  expect(snapshotIntervalValues(512 * mebibyte)).toBe(2 ** 21);
  expect(snapshotIntervalValues(64_000 * mebibyte)).toBe(2 ** 22);
});

test("a snapshot is due after half a second of work, however short its commands are", () => {
  let ms = 0;
  const machine = newKeyValueMachine();
  const apply = machine.apply.bind(machine);
  vi.spyOn(machine, "apply").mockImplementation((...given) => ((ms += 100), apply(...given)));
  const stage = new LearnerStage({ machine, nowMs: () => ms });
  const takenAfter = (commands: number): unknown => {
    stage.fill(commands, 1);
    stage.work();
    return stage.replication.status()["snapshotsTaken"];
  };
  expect(takenAfter(4)).toBe(0);
  ms += 60_000;
  expect([takenAfter(1), takenAfter(4), takenAfter(1)]).toEqual([1, 1, 2]);
});

test("a snapshot that takes long to write waits for more work", () => {
  expect([snapshotIntervalMs(1000e6, 0), snapshotIntervalMs(1e6, 300)]).toEqual([50_000, 3000]);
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
