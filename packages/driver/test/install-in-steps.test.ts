/** A replica reads another node's snapshot in steps, while its thread does other work. */
import { KeyValueMachine, newStore } from "@synod/machines";
import { StoreWithMachines } from "@synod/machines/internal";
import { addressOf, newOutput, timing } from "@synod/protocol";
import { MemorySnapshots, newMemorySnapshotArea } from "@synod/storage";
import { expect, test } from "vitest";
import { LearnerStage, opened, putValue, type LearnerStageOptions } from "./learner-stage.ts";

const [count, value] = [40, "v".repeat(64 * 1024)];

function newStage(node: number, options: LearnerStageOptions = {}): LearnerStage {
  const snapshots = new MemorySnapshots(newMemorySnapshotArea(16 * 1024 * 1024));
  const machine = new StoreWithMachines(newStore());
  return new LearnerStage({ node, snapshots, machine, snapshotBytes: 1e9, installTurnMs: 0, ...options });
}

function newSource(): LearnerStage {
  const source = newStage(1);
  source.fill(count, value.length);
  source.replication.snapshot();
  source.work();
  return source;
}

/** A node that has all parts of the snapshot, and has only begun to read them. */
function fetched(source: LearnerStage, options?: LearnerStageOptions): LearnerStage {
  const behind = newStage(2, options);
  behind.fallBehind(source);
  behind.fetch(source);
  return behind;
}

test("the earlier state stays until the last step, and no step reads more than a few values", () => {
  const source = newSource();
  const behind = fetched(source);
  const before = behind.replica.digest();
  let steps = 0;
  for (; behind.replica.appliedSlot === 0; steps++) {
    expect(behind.replica.digest()).toBe(before);
    expect(behind.replication.status()["incomingBytes"]).toBe(source.replication.status()["snapshotBytes"]);
    expect(behind.jobs).toHaveLength(1);
    behind.work(1);
  }
  expect(steps).toBeGreaterThan(count / 4);
  expect(behind.replica.digest()).toBe(source.replica.digest());
  expect(behind.learner.status()).toMatchObject({ delivered: count + 1 });
  expect(behind.replication.status()).toMatchObject({ snapshotsInstalled: 1, incomingBytes: 0 });
});

test("a turn takes as many steps as fit into its time", () => {
  const turnsWith = (installTurnMs: number): number => {
    let now = 0;
    const behind = fetched(newSource(), { installTurnMs, nowMs: () => now++ });
    let turns = 1;
    for (; behind.replica.appliedSlot === 0 && behind.jobs.length > 0; turns++) behind.work(1);
    return turns;
  };
  expect(turnsWith(5)).toBe(Math.ceil(turnsWith(1) / 5));
  expect(turnsWith(1000)).toBe(1);
});

test("the learner fetches nothing again, however long the steps take", () => {
  const source = newSource();
  const behind = fetched(source);
  const out = newOutput<never, never, never>();
  for (let ticks = 0; ticks < 100 * timing.electionTicks; ticks++) behind.learner.tick(out);
  expect(out.send).toEqual([]);
  // The answer to a repeated request says that the sender has a newer snapshot by now.
  behind.take(addressOf("learner", 1), {
    kind: "SnapshotPart",
    slot: 99,
    offset: 0,
    sizeBytes: 9,
    bytes: new Uint8Array(),
  });
  behind.fallBehind(source);
  expect(behind.exchange(source)).toBe(false);
  behind.work();
  expect(behind.replica.digest()).toBe(source.replica.digest());
});

test.each([
  ["some", 3],
  ["all", count],
  ["more than all", count + 5],
])("a replica that gets %s of the slots from a log meanwhile ends with the later state", (_, slots) => {
  const source = newSource();
  const behind = fetched(source);
  behind.work(3);
  behind.choose(opened());
  behind.fill(slots, value.length);
  source.fill(Math.max(0, slots - count), value.length);
  behind.work();
  expect(behind.replica.digest()).toBe(source.replica.digest());
  expect(behind.replication.status()).toMatchObject({ snapshotsInstalled: slots < count ? 1 : 0, incomingBytes: 0 });
  expect(behind.learner.status()).toMatchObject({ delivered: source.replica.appliedSlot, fetchedBytes: 0 });
  behind.choose(putValue(behind.replica.appliedSlot + 1, "next", "value"));
  expect(behind.get("next")).toBe("value");
});

test("a snapshot that turns out to be damaged in a late step changes nothing, and is fetched again", () => {
  const source = newSource();
  const behind = newStage(2);
  behind.fallBehind(source);
  behind.fetch(source, (part) =>
    part.offset + part.bytes.length < part.sizeBytes ? part : { ...part, bytes: part.bytes.map(() => 0xfe) },
  );
  expect(behind.refusals).toEqual([]);
  behind.work();
  expect([behind.refusals.length, behind.replica.appliedSlot]).toEqual([1, 0]);
  expect(behind.replication.status()).toMatchObject({ incomingBytes: 0 });
  behind.fallBehind(source);
  behind.fetch(source);
  behind.work();
  expect(behind.replica.digest()).toBe(source.replica.digest());
});

test("a replica that is closed takes no further step", () => {
  const behind = fetched(newSource());
  behind.work(3);
  behind.replication.close();
  behind.work();
  expect([behind.replica.appliedSlot, behind.members]).toEqual([0, []]);
});

test("a subclass of the store restores its state with its own method", () => {
  class Counting extends KeyValueMachine {
    restores = 0;

    override restore(parts: Iterable<Uint8Array>): void {
      super.restore(parts);
      this.restores += 1;
    }
  }
  const machine = new Counting(true);
  const behind = fetched(newSource(), { machine });
  behind.work();
  expect([machine.restores, machine.size]).toEqual([1, count]);
});
