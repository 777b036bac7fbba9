import { addressOf, noOp } from "@synod/protocol/internal";
import { encodeCheck } from "@synod/replica/internal";
import { MemorySnapshots, newMemorySnapshotArea } from "@synod/storage";
import { crc32c } from "@synod/wire";
import { expect, test } from "vitest";
import { LearnerStage, opened, putValue } from "./learner-stage.ts";

const stepMs = 100;

/** Three replicas, of which the third has another state. */
function newReplicas(snapshotPartBytes: number) {
  let nowMs = 0;
  const proposed: Uint8Array[] = [];
  const propose = (to: number, entry: Uint8Array): void => void (to === 1 && proposed.push(entry));
  const newStage = (node: number, letter: string): LearnerStage => {
    const comparing = { node, propose, nowMs: () => nowMs, intervalMs: 1000 };
    const stage = new LearnerStage({
      node,
      comparing,
      snapshotPartBytes,
    });
    stage.choose(opened(), putValue(2, "key", letter.repeat(2000)));
    return stage;
  };
  const wrong = newStage(3, "b");
  const stages = [newStage(1, "a"), newStage(2, "a"), wrong];
  /** In each step, the proposed entries are chosen, and the network carries one part of a snapshot. */
  const step = (beforePart?: () => void): void => {
    nowMs += stepMs;
    const values = [...proposed];
    for (const stage of stages) {
      stage.choose(...values.slice(stage.replica.appliedSlot - 2));
      stage.work();
      stage.replication.tick?.();
    }
    const next = wrong.sent.findIndex(({ message }) => message.kind === "FetchSnapshot");
    const asked = wrong.sent.splice(0, next + 1).at(-1);
    if (asked === undefined) return;
    beforePart?.();
    const source = stages.find((_, at) => addressOf("learner", at + 1) === asked.to);
    for (const { message } of source?.take(addressOf("learner", 3), asked.message) ?? []) wrong.take(asked.to, message);
  };
  return { wrong, stages, proposed, step };
}

test.each([2, 20])("a replica that differs is repaired by a snapshot that takes %i seconds to arrive", (seconds) => {
  const { wrong, step } = newReplicas(200 / seconds);
  for (let ms = 0; ms < 120_000 && wrong.replication.status()["snapshotsInstalled"] === 0; ms += stepMs) step();
  expect(wrong.get("key")?.[0]).toBe("a");
});

test("a replica is repaired by a snapshot that is older than its state, while slots are chosen", () => {
  const { wrong, stages, proposed, step } = newReplicas(500);
  const chooseWithPart = (): void => {
    const from = 2 + proposed.push(noOp);
    wrong.alsoTake(addressOf("acceptor", 3), { kind: "Chosen", from, values: [{ value: noOp }], trimmedThrough: 0 });
  };
  for (let ms = 0; ms < 9000; ms += stepMs) step(chooseWithPart);
  expect(wrong.replication.status()).toMatchObject({ snapshotsInstalled: 1 });
  expect(wrong.replication.status()["halted"]).toBeUndefined();
  expect(new Set(stages.map(({ replica }) => replica.digest())).size).toBe(1);
});

/** A restarted node applies a log in which all three have reported the state with the letter "a". */
function restartedWith(letter: string) {
  const proposed: Uint8Array[] = [];
  const comparing = {
    node: 1,
    propose: (_: number, entry: Uint8Array) => void proposed.push(entry),
    nowMs: () => 0,
    intervalMs: 1000,
  };
  const snapshots = new MemorySnapshots(newMemorySnapshotArea(10_000_000));
  const earlier = new LearnerStage({ snapshotBytes: 2 ** 30 });
  const stage = new LearnerStage({ comparing, snapshots, snapshotBytes: 2 ** 30 });
  // The digest of this state takes several steps.
  const puts = (text: string) => Array.from({ length: 40 }, (_, at) => putValue(at + 2, `${at}`, text.repeat(100_000)));
  earlier.choose(opened(), ...puts("a"));
  let digest = 0;
  for (const part of earlier.replica.machine.snapshot(true)) digest = crc32c(part, 0, part.length, digest);
  const check = { node: 2, slot: 42, digest };
  const log = [opened(), ...puts(letter), encodeCheck({ ...check, step: "compare" })];
  log.push(...[1, 2, 3].map((node) => encodeCheck({ ...check, step: "digest", node })));
  return { log, proposed, stage };
}

test.each([
  { letter: "a", snapshotSlot: 46 },
  { letter: "b", snapshotSlot: 0 },
])("a replay saves its state for another node only if it is the earlier one ($letter)", ({ letter, snapshotSlot }) => {
  const { log, stage } = restartedWith(letter);
  const asking = encodeCheck({ step: "snapshot", node: 2, slot: 0, digest: 0 });
  stage.choose(...log, asking);
  stage.work();
  expect(stage.replication.status()["snapshotSlot"]).toBe(snapshotSlot);
});

test("the others learn of a difference that a replica finds only in its replay", () => {
  const right = restartedWith("a");
  const wrong = restartedWith("b");
  for (const { log, stage } of [right, wrong]) {
    stage.choose(...log);
    stage.work();
    stage.replication.tick?.();
  }
  expect(right.stage.replication.status()["settledSlot"]).toBeUndefined();
  right.stage.choose(...wrong.proposed);
  expect(right.stage.replication.status()["settledSlot"]).toBe(42);
});

/** Replicas just after a migration, whose results are these letters. The third one has not applied it yet. */
function migrated(letters: string) {
  const log: Uint8Array[] = [];
  const propose = (to: number, entry: Uint8Array): void => void (to === 1 && log.push(entry));
  const stages = [1, 2, 3].map(
    (node) => new LearnerStage({ node, comparing: { node, propose, nowMs: () => 0, intervalMs: 1000 } }),
  );
  const migrate = (at: number): void => {
    stages[at]?.choose(opened(), putValue(2, "key", letters[at] ?? ""));
    Object.assign(stages[at]?.replica.machine ?? {}, { migrations: 1 });
  };
  const run = (count: number): void => {
    for (let steps = 0; steps < 5; steps++)
      for (const stage of stages.slice(0, count)) {
        stage.choose(...log.slice(stage.replica.appliedSlot - 2));
        stage.work();
        stage.replication.tick?.();
      }
  };
  [0, 1].forEach(migrate);
  run(2);
  const catchUp = (): void => (migrate(2), run(3));
  return { catchUp, statusOf: (at: number) => stages[at]?.replication.status() ?? {} };
}

test("a migration is compared at once, and then saved in a snapshot, also by the backup", () => {
  const { statusOf, catchUp } = migrated("aaa");
  catchUp();
  for (const { snapshotsTaken, settledSlot } of [0, 1, 2].map(statusOf)) {
    expect(snapshotsTaken).toBe(1);
    // The migration is in slot 2. The backup takes a snapshot if it has none from the settled slot on.
    expect(settledSlot).toBeGreaterThan(2);
  }
});

test("replicas that differ after a migration keep their logs until the third one has decided", () => {
  const { statusOf, catchUp } = migrated("aba");
  for (const at of [0, 1]) expect(statusOf(at)).toMatchObject({ snapshotsTaken: 0, halted: true });
  catchUp();
  expect([0, 1, 2].map((at) => statusOf(at)["halted"])).toEqual([undefined, true, undefined]);
  expect(statusOf(0)["snapshotSlot"]).toBeGreaterThan(3);
});
