/** A migration that throws in the log. With corrected code, the commands after it would get other answers. */
import { defineMachine, newStore, RequestWriter } from "@synod/machines";
import { encodeActivate, StoreWithMachines } from "@synod/machines/internal";
import { addressOf } from "@synod/protocol";
import { MemorySnapshots, newMemorySnapshotArea, StorageError, type SnapshotStore } from "@synod/storage";
import { expect, test } from "vitest";
import { LearnerStage, opened } from "./learner-stage.ts";

const base = { name: "bank", initial: () => ({}), commands: {} };
const first = defineMachine(import.meta, { ...base, version: 1 });
const failing = defineMachine(import.meta, { ...base, version: 2, previous: first, migrate: () => JSON.parse("{") });
const corrected = defineMachine(import.meta, { ...base, version: 2, previous: first, migrate: () => ({}) });
const newSnapshots = (): SnapshotStore => new MemorySnapshots(newMemorySnapshotArea(1_000_000));

function activation(version: number): Uint8Array {
  const request = new RequestWriter();
  request.begin({ client: addressOf("client", 1), replyTo: 1, session: 1, sequence: version, acknowledged: 0 });
  request.add((writer) => encodeActivate(writer, "bank", version - 1, version));
  return request.take();
}

/** Three replicas that have just applied the switch to version 2. The first one answers the client. */
function switched(codes: readonly (typeof failing)[], snapshots = newSnapshots()) {
  const log = [opened(), activation(1), activation(2)];
  const propose = (to: number, entry: Uint8Array): void => void (to === 1 && log.push(entry));
  const stages = codes.map((code, at) => {
    const comparing = { node: at + 1, propose, nowMs: () => 0, intervalMs: 1000 };
    const machine = new StoreWithMachines(newStore(), [code]);
    return new LearnerStage({ node: at + 1, comparing, machine, ...(at === 0 && { snapshots }) });
  });
  const [leader] = stages as [LearnerStage];
  const compare = (count = stages.length): void => {
    for (let steps = 0; steps < 5; steps++)
      for (const stage of stages.slice(0, count)) {
        stage.choose(...log.slice(stage.replica.appliedSlot));
        stage.replication.tick?.();
      }
  };
  /** Whether the client gets an answer if it repeats its last request. */
  const answers = (): boolean => {
    leader.sent.length = 0;
    log.push(activation(2));
    leader.choose(...log.slice(leader.replica.appliedSlot));
    return leader.sent.some(({ message }) => message.kind === "Response");
  };
  leader.choose(...log);
  return { leader, compare, answers };
}

test("a replica answers at once after a migration that has succeeded", () => {
  expect(switched([corrected, corrected, corrected]).answers()).toBe(true);
});

test("after a failed migration, a replica answers only when it has a comparison and a snapshot", () => {
  const { leader, compare, answers } = switched([failing, failing, failing]);
  expect(leader.sent.filter(({ message }) => message.kind === "Response")).toHaveLength(2);
  compare();
  expect(leader.replication.status()).toMatchObject({ agreedSlot: expect.toSatisfy((slot) => slot > 3) });
  expect(answers()).toBe(false);
  leader.work();
  expect(answers()).toBe(true);
});

test("a snapshot alone is not enough, because the others may have the correction", () => {
  const { leader, compare, answers } = switched([failing, corrected, corrected]);
  leader.replication.snapshot();
  leader.work();
  expect(leader.replication.status()["snapshotsTaken"]).toBe(1);
  expect(answers()).toBe(false);
  compare();
  expect(leader.replication.status()["halted"]).toBe(true);
  // This answer sends the client to another replica.
  expect(answers()).toBe(true);
});

test("a replica without room for the snapshot answers after the comparison", () => {
  const begin = (): never => {
    throw new StorageError("full", "snapshots", "no room");
  };
  const { compare, answers } = switched([failing, failing, failing], Object.assign(newSnapshots(), { begin }));
  compare(1);
  expect(answers()).toBe(false);
  compare();
  expect(answers()).toBe(true);
});

test("a replica whose state is replaced by a snapshot no longer waits because of its failed migration", () => {
  const { leader, answers } = switched([failing, corrected, corrected]);
  const other = switched([corrected, corrected, corrected]);
  expect([answers(), other.answers()]).toEqual([false, true]);
  leader.replica.restore([...other.leader.replica.snapshot()]);
  expect(answers()).toBe(true);
});
