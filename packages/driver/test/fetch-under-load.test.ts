/** A node fetches a snapshot while clients keep writing. */
import { addressOf, limits } from "@synod/protocol";
import { MemorySnapshots, newMemorySnapshotArea, StorageError } from "@synod/storage";
import { expect, test, vi } from "vitest";
import { catchUpBytes, neededLogBytes } from "../src/snapshot-interval.ts";
import { LearnerStage, putValue } from "./learner-stage.ts";

const value = "v".repeat(limits.storedBytes);
const fetcher = addressOf("learner", 2);
const firstPart = { kind: "FetchSnapshot", slot: 0, offset: 0 } as const;

function newStage(node: number, isThrifty = true): LearnerStage {
  const snapshots = new MemorySnapshots(newMemorySnapshotArea(256 * 1024 * 1024));
  return new LearnerStage({ node, snapshots, isThrifty });
}

/** A learner with a snapshot of two values. The next snapshot is normally due after about 16 more. */
function newSource(isThrifty = true): LearnerStage {
  const source = newStage(1, isThrifty);
  source.fill(2, value.length);
  source.work();
  return source;
}

function write(stage: LearnerStage, count: number): void {
  for (let done = 0; done < count; done++) {
    stage.choose(putValue(stage.replica.appliedSlot + 1, "k2", value));
    stage.work();
  }
}

test("a fetch that is slower than the writes finishes, and the log after the snapshot stays", () => {
  const source = newSource();
  const behind = newStage(2);
  behind.fallBehind(source);
  while (behind.exchange(source)) write(source, 6);
  expect(behind.replication.status()).toMatchObject({ snapshotsInstalled: 1 });
  const { snapshotSlot, snapshotBytes } = source.replication.status();
  expect(snapshotSlot).toBe(behind.replica.appliedSlot);
  const usualBytes = neededLogBytes(Number(snapshotBytes));
  const wishes = source.sent.flatMap(({ message }) => (message.kind === "KeepLog" ? [message.sizeBytes] : []));
  expect(wishes).toEqual([usualBytes, limits.logBytes + catchUpBytes(Number(snapshotBytes))]);
});

test("a node that fetches for ever cannot prevent the next snapshot", () => {
  const source = newSource();
  for (let round = 0; round < 9; round++) {
    source.take(fetcher, firstPart);
    write(source, 10);
  }
  expect(source.replication.status()).toMatchObject({ snapshotsTaken: 2 });
});

test("a request that gets no part postpones the next snapshot, too, because its sender will ask again", () => {
  const source = newSource();
  source.take(fetcher, { ...firstPart, slot: 1 });
  expect(source.sent.flatMap(({ message }) => (message.kind === "SnapshotPart" ? [message.bytes.length] : []))).toEqual(
    [0],
  );
  write(source, 20);
  expect(source.replication.status()).toMatchObject({ snapshotsTaken: 1 });
});

test("a node with its log in memory postpones no snapshot", () => {
  const source = newSource(false);
  source.take(fetcher, firstPart);
  write(source, 20);
  expect(source.replication.status()).toMatchObject({ snapshotsTaken: 2 });
});

test("a requested snapshot is not postponed, and the usual interval follows it", () => {
  const source = newSource();
  source.take(fetcher, firstPart);
  write(source, 1);
  source.replication.snapshot();
  source.work();
  expect(source.replication.status()).toMatchObject({ snapshotsTaken: 2 });
  write(source, 30);
  expect(source.replication.status()).toMatchObject({ snapshotsTaken: 3 });
});

test("the fetch of a snapshot that is being replaced postpones no later one", () => {
  const source = newSource();
  write(source, 1);
  source.replication.snapshot();
  source.take(fetcher, firstPart);
  source.work();
  write(source, 30);
  expect(source.replication.status()).toMatchObject({ snapshotsTaken: 3 });
});

test("a node with a full disk keeps no longer log for a fetch", () => {
  const source = newSource();
  write(source, 1);
  vi.spyOn(source.snapshots, "begin").mockImplementationOnce(() => {
    throw new StorageError("full", "snapshots", "no room");
  });
  source.replication.snapshot();
  source.take(fetcher, firstPart);
  expect(source.sent.findLast(({ message }) => message.kind === "KeepLog")?.message).toMatchObject({ sizeBytes: 0 });
});

test("a fetch extends the log by at most 256 MiB", () => {
  const mebibyte = 1024 * 1024;
  expect([0.5, 1, 55, 200, 500].map((size) => catchUpBytes(size * mebibyte) / mebibyte)).toEqual([
    0, 32, 256, 256, 256,
  ]);
});
