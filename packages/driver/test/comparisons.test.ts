import { Replica } from "@synod/replica";
import { headersOf } from "@synod/replica/internal";
import { newStore } from "@synod/store";
import { crc32c } from "@synod/wire";
import { expect, test } from "vitest";
import { Comparisons } from "../src/comparison/comparisons.ts";

/** The comparisons of node 1, whose log the test writes. */
function newNode(voters = [1, 2, 3]) {
  const replica = new Replica({ machine: newStore(), node: 1 });
  const own = [...replica.machine.snapshot()].reduce((sum, part) => crc32c(part, 0, part.length, sum), 0);
  const seen = { nowMs: 0, proposals: 0, steps: [] as unknown[], fetchedFrom: [] as number[], voters, isBehind: false };
  const jobs: (() => void)[] = [];
  const ignore = (): void => undefined;
  const propose = (_: number, entry: Uint8Array): void => {
    seen.proposals += 1;
    for (const { check } of headersOf(entry)) seen.steps.push(check?.step);
  };
  const comparisons = new Comparisons(
    replica,
    { node: 1, intervalMs: 10_000, nowMs: () => seen.nowMs, propose },
    {
      later: (job) => void jobs.push(job),
      isBehind: () => seen.isBehind,
      write: ignore,
      writeIfDue: ignore,
      failed: ignore,
      voters: () => seen.voters,
      fetch: (node) => seen.fetchedFrom.push(node),
    },
  );
  const blank = { node: 1, slot: 0, digest: 0 };
  /** A comparison at a slot. For node 2, node 3 and so on, the list says whether its state equals that of node 1. */
  const compare = (slot: number, ...equal: boolean[]): void =>
    comparisons.applied(slot, [
      { ...blank, step: "compare" },
      ...equal.map((same, at) => ({ ...blank, step: "digest" as const, node: at + 2, slot, digest: same ? own : 1 })),
    ]);
  const askForSnapshot = (slot: number): void => comparisons.applied(slot, [{ ...blank, step: "snapshot" }]);
  return { replica, own, jobs, comparisons, seen, compare, askForSnapshot };
}

test("a snapshot is sent after a comparison, which begins at once", () => {
  const { comparisons, seen, compare } = newNode();
  expect(comparisons.maySend(5, 3)).toBe(false);
  expect(seen.proposals).toBeGreaterThan(0);
  compare(6, true);
  expect([comparisons.maySend(5, 3), comparisons.maySend(7, 3)]).toEqual([true, false]);
});

test("a snapshot is sent without a comparison if too few replicas take part", () => {
  expect(newNode([1, 2]).comparisons.maySend(5, 2)).toBe(true);
  const { comparisons, seen, compare } = newNode();
  expect(comparisons.maySend(5, 3)).toBe(false);
  compare(6);
  seen.nowMs += 1000;
  expect(comparisons.maySend(5, 3)).toBe(true);
});

test("the only replica sends its snapshot at once to a node that joins", () => {
  const { comparisons, seen } = newNode([1]);
  expect([comparisons.maySend(5, 2), seen.proposals]).toEqual([true, 0]);
});

test("a snapshot waits for one slow digest, and later digests neither delay nor interrupt it", () => {
  const { replica, jobs, comparisons, seen, compare } = newNode();
  replica.machine.snapshot = () => Array.from({ length: 10 }, () => Uint8Array.of(1));
  const answers = [comparisons.maySend(5, 3)];
  for (const slot of [6, 7, 8]) {
    compare(slot);
    seen.nowMs += 1500;
    answers.push(comparisons.maySend(5, 3));
    jobs.pop()?.();
  }
  expect(answers).toEqual([false, false, true, true]);
});

test("a digest that begins late does not interrupt a snapshot that is being sent", () => {
  const { replica, comparisons, seen, compare } = newNode();
  replica.machine.snapshot = () => Array.from({ length: 10 }, () => Uint8Array.of(1));
  comparisons.maySend(5, 3);
  seen.nowMs += 1000;
  expect(comparisons.maySend(5, 3)).toBe(true);
  compare(6);
  expect(comparisons.maySend(5, 3)).toBe(true);
});

test("a replica that has just started asks for a comparison only when it has caught up", () => {
  const { replica, comparisons, seen } = newNode();
  Object.defineProperty(replica, "commandSlot", { value: 3 });
  Object.assign(seen, { nowMs: 10_000, isBehind: true });
  comparisons.tick();
  expect(seen.proposals).toBe(0);
  seen.isBehind = false;
  comparisons.tick();
  expect(seen.proposals).toBe(3);
});

test("while two replicas differ, they send only confirmed snapshots, so that the third can catch up and decide", () => {
  const { comparisons, seen, compare } = newNode();
  compare(6, true);
  comparisons.maySend(7, 3);
  compare(8, false);
  seen.nowMs += 60_000;
  expect([comparisons.maySend(5, 3), comparisons.maySend(7, 3)]).toEqual([true, false]);
});

test("a repaired replica never sends the snapshot of its wrong state", () => {
  const { comparisons, compare, askForSnapshot } = newNode();
  compare(6, false, false);
  askForSnapshot(9);
  comparisons.installed(9, 10);
  compare(12, true);
  expect(comparisons.doubt).toBeUndefined();
  expect([comparisons.maySend(5, 3), comparisons.maySend(12, 3)]).toEqual([false, true]);
});

test("a replica is repaired at most three times an hour", () => {
  const { comparisons, seen, compare, askForSnapshot } = newNode();
  for (const slot of [10, 20, 30, 40]) {
    seen.nowMs += 60_000;
    compare(slot, false, false);
    askForSnapshot(slot + 1);
    comparisons.tick();
    if (slot < 40) comparisons.installed(slot + 1, slot + 2);
  }
  expect(seen.fetchedFrom).toHaveLength(3);
  seen.nowMs = 61 * 60_000;
  comparisons.tick();
  expect(seen.fetchedFrom).toHaveLength(4);
});

test("a replica that lacked code and has taken a snapshot is silent until it agrees", () => {
  const { replica, comparisons, compare, askForSnapshot } = newNode();
  Object.defineProperty(replica, "halted", { value: { method: "code" }, writable: true });
  comparisons.tick();
  askForSnapshot(9);
  Object.assign(replica, { halted: undefined });
  comparisons.installed(9, 10);
  expect(comparisons.doubt?.message).toContain("has taken the state of another one");
  compare(12, true);
  expect(comparisons.doubt).toBeUndefined();
});

test("the digest of a state that a snapshot has replaced gives no verdict", () => {
  const { replica, jobs, comparisons, compare } = newNode();
  replica.machine.snapshot = () => Array.from({ length: 10 }, () => Uint8Array.of(1));
  compare(6, false, false);
  comparisons.installed(9, 7);
  for (const job of jobs) job();
  expect(comparisons.doubt).toBeUndefined();
});

test("a late agreement about an earlier slot does not end the doubt about a later one", () => {
  const { own, comparisons, compare } = newNode();
  compare(6);
  compare(8, false);
  comparisons.applied(9, [{ step: "digest", node: 2, slot: 6, digest: own }]);
  expect(comparisons.doubt?.message).toContain("after slot 8");
});

test("only the first digest of a node counts, so that a restart cannot make a second majority", () => {
  const { own, comparisons, compare } = newNode();
  compare(6, false);
  comparisons.applied(7, [{ step: "digest", node: 2, slot: 6, digest: own }]);
  expect(comparisons.agreedSlot).toBe(0);
});

test("a repair continues with new members if the majority has been replaced", () => {
  const { comparisons, seen, compare, askForSnapshot } = newNode();
  compare(6, false, false);
  askForSnapshot(9);
  seen.voters = [1, 4, 5];
  comparisons.tick();
  expect(seen.fetchedFrom).toEqual([4]);
});

test("a replica that differs and is behind does not make the others write a snapshot each second", () => {
  const { comparisons, seen, compare } = newNode();
  compare(6, false, false);
  comparisons.applied(7, [{ step: "digest", node: 1, slot: 6, digest: 0 }]);
  seen.isBehind = true;
  for (; seen.nowMs < 5000; seen.nowMs += 1000) comparisons.tick();
  expect(seen.proposals).toBe(3);
  seen.isBehind = false;
  comparisons.tick();
  expect(seen.proposals).toBe(6);
});

test("a halted node that could not join does not make the members write a snapshot each second", () => {
  const { replica, comparisons, seen } = newNode([2, 3, 4]);
  Object.defineProperty(replica, "halted", { value: { method: "code" } });
  for (; seen.nowMs < 60_000; seen.nowMs += 1000) comparisons.tick();
  expect(seen.steps).toEqual(["snapshot", "snapshot", "snapshot"]);
});

test("a repaired replica asks for one comparison soon, even if its digests are slow", () => {
  const { replica, comparisons, seen, compare, askForSnapshot } = newNode();
  replica.commandSlot = 3;
  replica.machine.snapshot = () => {
    seen.nowMs += 500;
    return [];
  };
  const proposalsAfter = (ms: number): number => {
    Object.assign(seen, { nowMs: seen.nowMs + ms, proposals: 0 });
    comparisons.tick();
    return seen.proposals;
  };
  compare(6, false, false);
  askForSnapshot(9);
  comparisons.installed(9, 10);
  expect(proposalsAfter(1000)).toBe(3);
  compare(12);
  comparisons.applied(13, [{ step: "digest", node: 1, slot: 12, digest: 0 }]);
  expect([proposalsAfter(1000), proposalsAfter(98_000), proposalsAfter(1000)]).toEqual([0, 0, 3]);
});

/** Replays comparisons whose digests take two steps. This node had another state in the last one. */
function replayed({ hasReportedFirst }: { readonly hasReportedFirst: boolean }) {
  const node = newNode();
  const { replica, comparisons } = node;
  replica.machine.snapshot = () => Array.from({ length: 10 }, () => new Uint8Array(0));
  for (const slot of [2, 4, 6]) {
    replica.commandSlot = slot - 1;
    const nodes = slot === 2 && !hasReportedFirst ? [2, 3] : [1, 2, 3];
    const report = { slot, digest: slot === 6 ? 1 : 0 };
    const digests = nodes.map((node) => ({ ...report, step: "digest" as const, node }));
    comparisons.applied(slot, [{ ...report, step: "compare", node: 2 }, ...digests]);
  }
  const finish = (): void => {
    for (let ticks = 0; ticks < 2; ticks++) {
      comparisons.tick();
      for (const job of node.jobs.splice(0)) job();
    }
  };
  return { ...node, finish };
}

test("a replay checks its last comparison, although commands follow it", () => {
  const { replica, comparisons, finish } = replayed({ hasReportedFirst: true });
  replica.commandSlot = 7;
  finish();
  expect(comparisons.doubt?.message).toContain("after slot 6, node 1 has another state than it had before its restart");
});

test("a replay also checks the comparison before one that has no reports", () => {
  const { comparisons, finish, compare } = replayed({ hasReportedFirst: true });
  compare(8);
  finish();
  expect(comparisons.doubt?.message).toContain("after slot 6");
});

test.each([
  { commandSlot: 6, isChecked: true },
  { commandSlot: 7, isChecked: false },
])("a comparison at slot 6 that had to wait, with commands up to $commandSlot", ({ commandSlot, isChecked }) => {
  const { replica, comparisons, finish } = replayed({ hasReportedFirst: false });
  replica.commandSlot = commandSlot;
  finish();
  expect([comparisons.agreedSlot, comparisons.doubt !== undefined]).toEqual([2, isChecked]);
});

test("a replica of the majority remembers the last comparison in which another one differed", () => {
  const { comparisons, compare } = newNode();
  compare(4, true, true);
  expect(comparisons.settledSlot).toBe(0);
  compare(6, true);
  compare(8, true, true);
  comparisons.applied(9, [{ step: "digest", node: 3, slot: 6, digest: 1 }]);
  expect(comparisons.settledSlot).toBe(6);
});

test("a replica reports its digest even if it already knows that it differs", () => {
  const { comparisons, seen, compare } = newNode();
  compare(6, false, false);
  comparisons.tick();
  expect(seen.steps).toEqual(["digest", "digest", "digest", "snapshot", "snapshot", "snapshot"]);
});

test.each([true, false])(
  "a replay with a wrong state allows no snapshot, also before its last digest (begun: %s)",
  (hasReportedFirst) => {
    const { comparisons, jobs } = replayed({ hasReportedFirst });
    const answers = [comparisons.forbidsSnapshot];
    for (const job of jobs.splice(0)) job();
    expect([...answers, comparisons.forbidsSnapshot]).toEqual([true, true]);
  },
);

test("a comparison that is new, or that can no longer be made, delays no snapshot", () => {
  const fresh = newNode();
  fresh.replica.machine.snapshot = () => Array.from({ length: 10 }, () => Uint8Array.of(1));
  fresh.compare(6, true);
  const { replica, comparisons } = replayed({ hasReportedFirst: false });
  replica.commandSlot = 7;
  expect([fresh.comparisons.forbidsSnapshot, comparisons.forbidsSnapshot]).toEqual([false, false]);
});

test("a comparison follows a migration at once, however recent the last one is, and is proposed only once a second", () => {
  const { replica, comparisons, seen } = newNode([1]);
  Object.defineProperty(replica, "commandSlot", { value: 3 });
  const proposalsAt = (nowMs: number): number => ((seen.nowMs = nowMs), comparisons.tick(), seen.proposals);
  expect([proposalsAt(10_000), proposalsAt(10_010)]).toEqual([1, 1]);
  Object.assign(replica.machine, { migrations: 1 });
  expect([proposalsAt(10_020), proposalsAt(10_030), proposalsAt(11_020)]).toEqual([2, 2, 3]);
});

test("the comparison after a migration is sent to any leader, and repeated at growing intervals until it has a verdict", () => {
  const { replica, comparisons, seen, compare } = newNode();
  Object.defineProperty(replica, "commandSlot", { value: 1 });
  compare(2, true);
  Object.assign(replica.machine, { migrations: 1 });
  const comparedAt: number[] = [];
  for (seen.nowMs = 1000; seen.nowMs < 60_000; seen.nowMs += 1000) {
    comparisons.tick();
    const proposals = seen.steps.splice(0).filter((step) => step === "compare");
    if (proposals.length === 0) continue;
    expect(proposals).toHaveLength(3);
    // The other replicas miss the first four.
    compare(2 + comparedAt.push(seen.nowMs - 1000), ...(comparedAt.length > 4 ? [true] : []));
  }
  expect([comparedAt, comparisons.settledSlot]).toEqual([[0, 1000, 2000, 4000, 8000], 7]);
});

test("a migration waits for a digest that is under way, because a busy replica would miss the comparison", () => {
  const { replica, jobs, comparisons, seen, compare } = newNode([1]);
  Object.defineProperty(replica, "commandSlot", { value: 1 });
  replica.machine.snapshot = () => Array.from({ length: 10 }, () => Uint8Array.of(1));
  compare(2);
  Object.assign(replica.machine, { migrations: 1 });
  comparisons.tick();
  expect(seen.steps).not.toContain("compare");
  jobs.pop()?.();
  comparisons.tick();
  expect(seen.steps).toContain("compare");
});
