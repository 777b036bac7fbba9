/**
 * Replicas and snapshots must have equal states at the same slot, and apply all slots in order.
 */
import { addressOf } from "@synod/protocol";
import { encodeOpen, Replica, RequestWriter, type StateMachine } from "@synod/replica";
import { encodePut, newKeyValueMachine } from "@synod/store";
import { describe, expect, test } from "vitest";
import { DeliveryChecker } from "../../src/check/delivery.ts";
import { ReplicasChecker } from "../../src/check/replicas.ts";
import { SnapshotsChecker } from "../../src/check/snapshots.ts";
import { CommandSum } from "../../src/check/watched-machine.ts";
import { watchReplica } from "../../src/check/watched-replica.ts";
import { newReports } from "./reports.ts";

describe("delivery", () => {
  const newChecker = () => {
    const { reports, report } = newReports();
    const checker = new DeliveryChecker(report);
    checker.begins(1);
    return { reports, checker };
  };

  test("may continue after a snapshot, and begin again after a restart", () => {
    const { reports, checker } = newChecker();
    for (const slot of [1, 2]) {
      checker.delivers(1, slot);
      checker.applies(1, slot);
    }
    checker.restores(1, 9);
    // The learner delivered this slot before it knew the snapshot.
    checker.delivers(1, 3);
    checker.delivers(1, 10);
    checker.applies(1, 10);
    checker.begins(1);
    checker.restores(1, 5);
    checker.delivers(1, 6);
    checker.applies(1, 6);
    expect(reports).toEqual([]);
    expect(checker.knownThrough(1)).toBe(6);
  });

  test("may continue from the previous snapshot in the turn in which a snapshot is installed", () => {
    const { reports, checker } = newChecker();
    checker.restores(1, 20);
    checker.restores(1, 39);
    for (const slot of [21, 22]) checker.delivers(1, slot);
    // No slot is delivered before the next snapshot.
    checker.restores(1, 60);
    checker.delivers(1, 40);
    checker.delivers(1, 61);
    expect(reports).toEqual([]);
    checker.restores(1, 80);
    checker.delivers(1, 40);
    expect(reports.map(({ message }) => message)).toEqual(["learner 1 delivers slot 40 after a snapshot of slot 80"]);
  });

  test.each([
    ["a gap", [1, 3]],
    ["a repeated slot", [1, 1]],
    ["a missing first slot", [2]],
  ])("must not be with %s", (_, slots) => {
    const { reports, checker } = newChecker();
    for (const slot of slots) checker.delivers(1, slot);
    expect(reports.map(({ checker: name }) => name)).toEqual(["delivery"]);
  });

  test("must not replace a state by an older snapshot, or skip a slot", () => {
    const { reports, checker } = newChecker();
    checker.restores(1, 5);
    checker.restores(1, 5);
    checker.applies(1, 7);
    expect(reports.map(({ message }) => message)).toEqual([
      "the replica of node 1 is restored from a snapshot of slot 5 over its state of slot 5",
      "the replica of node 1 applies slot 7 after slot 5",
    ]);
  });
});

describe("replicas", () => {
  const answers = (...list: readonly number[]) => ({
    commands: new CommandSum(),
    answers: list,
    beginnings: list.map((each) => new TextEncoder().encode(`"${each}"`)),
    replyBytes: 0,
  });

  test("must have the same state and give the same answers at the same slot", () => {
    const { reports, report } = newReports();
    const checker = new ReplicasChecker(report);
    checker.holds("the replica of node 1", 8, 123);
    checker.holds("the replica of node 2", 8, 123);
    checker.answers(1, 8, answers(1, 2));
    checker.answers(2, 8, answers(1, 2));
    expect([reports, checker.compared]).toEqual([[], 1]);
    checker.holds("a snapshot of node 3", 8, 124);
    checker.answers(3, 8, answers(1, 3));
    checker.answers(3, 8, answers(1));
    expect(reports).toHaveLength(3);
    expect(reports[0]?.message).toContain("after slot 8 a snapshot of node 3 differs from the replica of node 1; ");
    expect(reports[1]?.message).toContain(
      `the state machines answer command 2 differently: node 3 with "3", node 1 with "2"; apply may`,
    );
    expect(reports[2]?.message).toContain("answer command 2 differently: node 3 with no answer, ");
  });

  /** A replica applies requests, and another one continues from its snapshot. Returns the messages of the checker. */
  function handOver(machine: StateMachine = newKeyValueMachine()): readonly string[] {
    const { reports, report } = newReports();
    const checker = new ReplicasChecker(report);
    const [one, two] = [newKeyValueMachine(), machine].map((each, index) => {
      const replica = new Replica({ machine: each, node: index + 1 });
      watchReplica(replica, {
        applied: () => undefined,
        restored: () => undefined,
        isCompared: () => false,
        isKnown: (slot) => checker.isKnown(slot),
        holds: (slot, checksum) => checker.holds(`replica ${index + 1}`, slot, checksum),
        snapshotted: (slot, checksum) => checker.holds(`snapshot ${index + 1}`, slot, checksum),
      });
      return replica;
    });
    if (one === undefined || two === undefined) throw new Error("expected two replicas");
    for (let slot = 1; slot <= 5; slot++) one.apply(slot, valueOf(slot), () => undefined);
    const parts = one.snapshot();
    // The replica continues while the parts of its snapshot are read.
    for (let slot = 6; slot <= 16; slot++) one.apply(slot, valueOf(slot), () => undefined);
    two.restore(parts);
    for (let slot = 6; slot <= 16; slot++) two.apply(slot, valueOf(slot), () => undefined);
    expect(checker.compared).toBeGreaterThan(1);
    return reports.map(({ message }) => message);
  }

  function valueOf(slot: number): Uint8Array {
    const client = addressOf("client", 1);
    if (slot === 1) return encodeOpen({ client, replyTo: 1 }, 1);
    const writer = new RequestWriter();
    writer.begin({ client, replyTo: 1, session: 1, sequence: slot - 1, acknowledged: 1 });
    writer.add((command) => encodePut(command, `k${slot}`, "v"));
    return writer.take();
  }

  test("have the state of the snapshot's slot after restoring it", () => {
    expect(handOver()).toEqual([]);
  });

  test("are found different if the machine loses a part of its state in a snapshot", () => {
    const machine = newKeyValueMachine();
    const forgetful: StateMachine = {
      name: machine.name,
      apply: (command, reply) => machine.apply(command, reply),
      query: (query, reply) => machine.query(query, reply),
      snapshot: () => machine.snapshot(),
      restore: (parts) => void [...parts],
    };
    expect(handOver(forgetful)[0]).toContain("after slot 5 replica 2 differs from replica 1; ");
  });
});

describe("snapshots and the log", () => {
  const newChecker = (logBytes = 100, mayBeLost = 0) => {
    const { reports, report } = newReports();
    return { reports, checker: new SnapshotsChecker(logBytes, mayBeLost, report) };
  };

  test("a log may be trimmed up to the durable snapshot of the own learner", () => {
    const { reports, checker } = newChecker();
    checker.holds(1, 5, 10);
    checker.saysDurable(1, 5, () => 5);
    checker.trims(1, 5);
    // A new segment repeats the entry.
    checker.trims(1, 5);
    expect(reports).toEqual([]);
    expect(checker.durableOf(1)).toBe(5);
  });

  test("a learner may report a snapshot that a fault has just damaged, but no later one", () => {
    const { reports, checker } = newChecker();
    checker.beforeDamage(1, 5);
    checker.saysDurable(1, 5, () => 0);
    expect(reports).toEqual([]);
    checker.saysDurable(1, 6, () => 0);
    expect(reports).toHaveLength(1);
  });

  test("a learner must not report a snapshot before it is durable", () => {
    const { reports, checker } = newChecker();
    checker.saysDurable(1, 5, () => 3);
    expect(reports.map(({ message }) => message)).toEqual([
      "learner 1 says that its snapshot of slot 5 is durable, its disk has that of slot 3",
    ]);
  });

  test.each([
    ["there is no snapshot", 0, 0],
    ["the own snapshot is older", 4, 0],
    ["only another node has a snapshot, and the log is short enough", 0, 5],
  ])("a log must not be trimmed if %s", (_, own, other) => {
    const { reports, checker } = newChecker();
    checker.holds(1, 5, 10);
    if (own > 0) checker.saysDurable(1, own, () => own);
    if (other > 0) checker.saysDurable(2, other, () => other);
    checker.trims(1, 5);
    expect(reports.map(({ checker: name }) => name)).toContain("durability");
  });

  test("a log above its limit may be trimmed by the snapshot of another node", () => {
    const { reports, checker } = newChecker(100);
    for (let slot = 1; slot <= 11; slot++) checker.holds(1, slot, 10);
    checker.saysDurable(2, 5, () => 5);
    checker.trims(1, 5);
    expect(reports).toEqual([]);
  });

  test("a learner must have its durable snapshot after a restart", () => {
    const { reports, checker } = newChecker();
    checker.began(1, 5, 5);
    expect(reports).toEqual([]);
    checker.began(1, 0, 5);
    expect(reports).toMatchObject([
      { checker: "durability", message: "learner 1 comes back with no snapshot, its disk had that of slot 5" },
    ]);
  });

  test("if a node may be lost, two other nodes need the snapshot", () => {
    const trimmedAfter = (...others: readonly number[]): number => {
      const { reports, checker } = newChecker(100, 1);
      for (let slot = 1; slot <= 11; slot++) checker.holds(1, slot, 10);
      for (const other of others) checker.saysDurable(other, 5, () => 5);
      checker.trims(1, 5);
      return reports.length;
    };
    expect(trimmedAfter(2)).toBe(1);
    expect(trimmedAfter(2, 3)).toBe(0);
  });
});
