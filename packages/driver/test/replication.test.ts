import { jsonMachine } from "@synod/machines";
import { encodeState } from "@synod/machines/internal";
import { addressOf, encodeMembership, limits, majority, membershipOf, noOp, unchanged } from "@synod/protocol/internal";
import type * as multi from "@synod/protocol/internal/multi";
import { QueryWriter, RequestWriter, type StateMachine } from "@synod/replica";
import {
  FileSnapshots,
  MemorySnapshots,
  newMemorySnapshotArea,
  StorageError,
  type SnapshotStore,
} from "@synod/storage";
import { FaultyFiles } from "@synod/storage/faults";
import { encodeBegin, encodeHistory } from "@synod/store/internal";
import { expect, test, vi } from "vitest";
import { LearnerStage, opened, partBytes } from "./learner-stage.ts";

const largeBytes = limits.storedBytes;

/** A learner of node 1 with a durable snapshot of `slots` slots, larger than one part. */
function withSnapshot(slots = 4, options: ConstructorParameters<typeof LearnerStage>[0] = {}): LearnerStage {
  const area = newMemorySnapshotArea(16 * 1024 * 1024);
  const stage = new LearnerStage({ snapshots: new MemorySnapshots(area), snapshotBytes: largeBytes, ...options });
  stage.fill(slots - 2);
  stage.fill(1, largeBytes);
  stage.work();
  expect(stage.replication.status()).toMatchObject({ snapshotSlot: slots, snapshotsTaken: 1 });
  return stage;
}

function trims(stage: LearnerStage): LearnerStage["sent"] {
  return stage.sent.filter(({ message }) => message.kind === "Trim");
}

test("a snapshot is written in parts while commands continue, and contains none of them", () => {
  const stage = new LearnerStage({
    snapshots: new MemorySnapshots(newMemorySnapshotArea(16 * 1024 * 1024)),
    snapshotBytes: 1000,
  });
  stage.fill(1, largeBytes);
  const at = stage.replica.appliedSlot;
  expect(stage.jobs).toHaveLength(1);
  stage.fill(5);
  expect(trims(stage)).toEqual([]);
  stage.work();
  expect(stage.replica.appliedSlot).toBe(at + 5);
  // The log behind it may go, and only that: every acceptor hears so.
  const acceptors = [1, 2, 3].map((node) => addressOf("acceptor", node));
  expect(trims(stage)).toEqual(
    acceptors.map((to) => ({ to, message: { kind: "Trim", slot: at, memberships: unchanged } })),
  );

  const restarted = new LearnerStage({ snapshots: stage.snapshots });
  expect(restarted.recover()).toBe(at);
  expect(restarted.replica.appliedSlot).toBe(at);
  // Its last life may have ended before it told them.
  expect(trims(restarted)).toEqual(trims(stage));
  expect(restarted.get(`k${at}`)).toBe("v".repeat(largeBytes));
  expect(restarted.get(`k${at + 1}`)).toBeUndefined();
});

test("a snapshot is written no faster than the disk syncs it, and is complete afterwards", () => {
  const mebibyte = 1024 * 1024;
  const files = new FaultyFiles();
  const syncs: (() => void)[] = [];
  const open = files.open.bind(files);
  files.open = (...given) => Object.assign(open(...given), { sync: (done: () => void) => void syncs.push(done) });
  const stage = new LearnerStage({ snapshots: new FileSnapshots("data", files), snapshotBytes: Infinity });
  stage.fill(24, largeBytes);
  stage.replication.snapshot();
  stage.work();
  expect(files.usedBytes).toBeGreaterThan(2 * mebibyte);
  expect(files.usedBytes).toBeLessThan(6 * mebibyte);
  stage.fill(1);
  for (let sync = syncs.shift(); sync !== undefined; sync = syncs.shift()) {
    expect(syncs).toEqual([]);
    sync();
    stage.work();
  }
  const restarted = new LearnerStage({ snapshots: stage.snapshots });
  expect(restarted.recover()).toBe(25);
  expect(restarted.get("k25")).toBe("v".repeat(largeBytes));
});

test("the next snapshot waits until as many bytes were applied as the last one has", () => {
  const stage = withSnapshot(4);
  const bytes = Number(stage.replication.status().snapshotBytes);
  const small = new LearnerStage({ snapshots: stage.snapshots, snapshotBytes: 10 });
  small.recover();
  small.fill(20, 100);
  expect(small.jobs).toHaveLength(0);
  small.fill(Math.ceil(bytes / 100_000), 100_000);
  expect(small.jobs).not.toHaveLength(0);
});

test("no snapshot is taken while other replicas may have applied the same values in another order", () => {
  const stage = new LearnerStage({
    snapshots: new MemorySnapshots(newMemorySnapshotArea(16 * 1024 * 1024)),
    snapshotBytes: 10,
  });
  const value = new Uint8Array(100);
  stage.replication.deliver({ kind: "chosen", slot: 1, value, settled: false });
  stage.replication.deliver({ kind: "chosen", slot: 2, value, settled: false });
  expect(stage.jobs).toHaveLength(0);
  stage.replication.deliver({ kind: "chosen", slot: 3, value: new Uint8Array(0), settled: true });
  stage.work();
  expect(stage.snapshots.latest()?.slot).toBe(3);
});

test("a requested snapshot also waits for that", () => {
  const stage = new LearnerStage({ snapshots: new MemorySnapshots(newMemorySnapshotArea(16 * 1024 * 1024)) });
  const value = new Uint8Array(100);
  stage.replication.deliver({ kind: "chosen", slot: 1, value, settled: false });
  stage.replication.deliver({ kind: "snapshot" });
  expect(stage.jobs).toHaveLength(0);
  stage.replication.deliver({ kind: "chosen", slot: 2, value: new Uint8Array(0), settled: true });
  stage.work();
  expect(stage.snapshots.latest()?.slot).toBe(2);
});

test("without a snapshot, a learner starts empty, and answers requests for one with an empty part", () => {
  const stage = new LearnerStage({});
  expect(stage.recover()).toBe(0);
  const sent = stage.take(addressOf("learner", 2), { kind: "FetchSnapshot", slot: 0, offset: 0 });
  expect(sent).toEqual([
    {
      to: addressOf("learner", 2),
      message: { kind: "SnapshotPart", slot: 0, offset: 0, sizeBytes: 0, bytes: new Uint8Array(0) },
    },
  ]);
});

test("a request for an outdated snapshot is answered with an empty part of the newest one", () => {
  const stage = withSnapshot(4);
  const [answer] = stage.take(addressOf("learner", 2), { kind: "FetchSnapshot", slot: 3, offset: 100 });
  expect(answer?.message).toMatchObject({ kind: "SnapshotPart", slot: 4, offset: 100, bytes: new Uint8Array(0) });
});

test("a learner that is behind fetches a snapshot in parts, continues from it, and stores it", () => {
  const peer = withSnapshot(4);
  const behind = new LearnerStage({ node: 2 });
  behind.fallBehind(peer);
  const parts = behind.fetch(peer);
  expect(parts).toBe(Math.ceil(Number(peer.replication.status().snapshotBytes) / partBytes));
  expect(parts).toBeGreaterThan(1);
  expect(behind.replica.appliedSlot).toBe(4);
  expect(behind.replica.digest()).toBe(peer.replica.digest());
  expect(behind.get("k4")).toBe("v".repeat(largeBytes));

  // Its own acceptor may drop its log only when the snapshot is durable here.
  const own = addressOf("acceptor", 2);
  expect(behind.sent.filter(({ to, message }) => to === own && message.kind === "Trim")).toEqual([]);
  behind.work();
  expect(behind.sent).toContainEqual({ to: own, message: { kind: "Trim", slot: 4, memberships: unchanged } });
  const restarted = new LearnerStage({ node: 2, snapshots: behind.snapshots });
  expect(restarted.recover()).toBe(4);
});

test("the host is told which members are only absent", () => {
  const stage = new LearnerStage({});
  stage.choose(encodeMembership(membershipOf([2, 3], majority(2), { number: 1, absent: [1] })));
  expect(stage.members).toEqual([{ members: [2, 3], absent: [1] }]);
});

test("the acceptors get the members at the slot of a snapshot, although they changed while it was written", () => {
  const trimsAfter = (...values: readonly Uint8Array[]) => {
    const stage = new LearnerStage({ hasMemberships: true });
    stage.fill(1);
    stage.replication.snapshot();
    stage.choose(...values);
    stage.work();
    return trims(stage);
  };
  expect(trimsAfter(noOp)).not.toEqual([]);
  expect(trimsAfter(encodeMembership(membershipOf([2, 3], majority(2), { number: 1 })))).toEqual(trimsAfter(noOp));
});

test("a snapshot with a damaged history of memberships is refused", () => {
  const peer = withSnapshot(4, { hasMemberships: true });
  const behind = new LearnerStage({ node: 2, hasMemberships: true });
  behind.fallBehind(peer);
  behind.fetch(peer, (part) => (part.offset > 0 ? part : { ...part, bytes: part.bytes.slice().fill(0xff, 4, 12) }));
  behind.work();
  expect([behind.refusals.length, behind.replica.appliedSlot]).toEqual([1, 0]);
});

test("a fetched snapshot is stored at once, even if other snapshots are due only at certain slots", () => {
  const behind = new LearnerStage({ node: 2, snapshotSlots: 100 });
  const peer = withSnapshot(4);
  behind.fallBehind(peer);
  behind.fetch(peer);
  behind.work();
  expect(behind.replication.status()).toMatchObject({ snapshotSlot: 4, snapshotsTaken: 1 });
  behind.fill(95);
  expect(behind.jobs).toHaveLength(0);
  behind.fill(1);
  behind.work();
  expect(behind.replication.status()).toMatchObject({ snapshotSlot: 100, snapshotsTaken: 2 });
});

test.each([
  [20, 3],
  [50, 6],
  [100, 12],
  [900, 48],
])("with snapshots at certain slots, one of %i parts remains for %i slots", (parts, interval) => {
  const stage = new LearnerStage({ snapshotSlots: 3, snapshotPartBytes: 500 });
  stage.fill(1, 500 * parts);
  const slots = new Set<number | undefined>();
  for (let slot = 3; slot <= 3 * interval; slot++) {
    stage.choose(noOp);
    stage.work();
    slots.add(stage.snapshots.latest()?.slot);
  }
  expect(slots).toEqual(new Set([3, interval, 2 * interval, 3 * interval]));
});

test("a snapshot is sent in parts of the configured size", () => {
  const peer = withSnapshot(4, { snapshotPartBytes: 100_000 });
  const behind = new LearnerStage({ node: 2 });
  behind.fallBehind(peer);
  expect(behind.fetch(peer)).toBe(Math.ceil(Number(peer.replication.status().snapshotBytes) / 100_000));
  expect(behind.replica.digest()).toBe(peer.replica.digest());
});

test("values chosen after the snapshot are applied to its state", () => {
  const peer = withSnapshot(4);
  const behind = new LearnerStage({ node: 2 });
  behind.fallBehind(peer);
  behind.fetch(peer);
  peer.fill(1);
  behind.fill(1);
  expect(behind.replica.appliedSlot).toBe(5);
  expect(behind.replica.digest()).toBe(peer.replica.digest());
});

test("a snapshot never replaces a newer state", () => {
  const peer = withSnapshot(4);
  const behind = new LearnerStage({ node: 2 });
  behind.fallBehind(peer);
  expect(behind.exchange(peer)).toBe(true);
  // Before the last part comes, it learns as much from a log.
  behind.fill(9);
  const digest = behind.replica.digest();
  behind.fetch(peer);
  expect(behind.replica.appliedSlot).toBe(10);
  expect(behind.replica.digest()).toBe(digest);
  expect(behind.refusals).toEqual([]);
});

test("a complete snapshot that is older than the state is not installed, from any sender", () => {
  const peer = withSnapshot(4);
  const bytes = peer.snapshots.read(4, 0, 1_000_000) ?? new Uint8Array(0);
  const ahead = new LearnerStage({ node: 2 });
  ahead.fill(9);
  const digest = ahead.replica.digest();
  ahead.replication.deliver({ kind: "part", slot: 4, offset: 0, sizeBytes: bytes.length, bytes });
  expect(ahead.replica.digest()).toBe(digest);
});

test("a value is not applied again if it arrives in the same turn as a snapshot that contains it", () => {
  const peer = withSnapshot(4);
  const behind = new LearnerStage({ node: 2 });
  behind.fallBehind(peer);
  const late = { kind: "Chosen", from: 1, values: [{ value: opened() }], trimmedThrough: 0 } as const;
  behind.fetch(peer, (part) => {
    if (part.offset + part.bytes.length === part.sizeBytes) behind.alsoTake(addressOf("acceptor", 2), late);
    return part;
  });
  expect(behind.replica.digest()).toBe(peer.replica.digest());
  behind.fill(1);
  expect(behind.replica.appliedSlot).toBe(5);
});

test("a fetch that was abandoned does not prevent the learner's own snapshots", () => {
  const peer = withSnapshot(4);
  const behind = new LearnerStage({ node: 2, snapshotBytes: 500 });
  behind.fallBehind(peer);
  expect(behind.exchange(peer)).toBe(true);
  behind.fill(20);
  behind.work();
  expect(behind.replication.status().snapshotsTaken).not.toBe(0);
});

const spoiled: readonly [string, (part: multi.SnapshotPart) => multi.SnapshotPart][] = [
  ["damaged at its start", (part) => (part.offset === 0 ? withByte(part, 0) : part)],
  ["damaged in its middle", (part) => (part.offset === 0 ? withByte(part, 60) : part)],
  ["cut short", (part) => ({ ...part, sizeBytes: part.bytes.length })],
  ["of another slot than it says", (part) => ({ ...part, slot: part.slot + 1 })],
];

function withByte(part: multi.SnapshotPart, at: number): multi.SnapshotPart {
  const bytes = part.bytes.slice();
  bytes[at] = 0xff;
  return { ...part, bytes };
}

test.each(spoiled)("a snapshot that is %s is refused and changes nothing; another one is taken", (_name, spoil) => {
  const peer = withSnapshot(4);
  const behind = new LearnerStage({ node: 2 });
  behind.choose(opened());
  const before = behind.replica.digest();
  behind.fallBehind(peer);
  // A peer that is asked for a slot that it does not have answers with an empty part: the asker must ask for the real one.
  while (behind.refusals.length === 0) {
    const asked = behind.sent.findLast(({ message }) => message.kind === "FetchSnapshot");
    if (asked?.message.kind === "FetchSnapshot" && asked.message.slot > 4) {
      behind.sent[behind.sent.indexOf(asked)] = { to: asked.to, message: { ...asked.message, slot: 4 } };
    }
    expect(behind.exchange(peer, spoil)).toBe(true);
  }
  expect(behind.refusals).toHaveLength(1);
  expect(["SnapshotMismatch", "DecodeError"]).toContain(behind.refusals[0]?.name);
  expect(behind.replica.digest()).toBe(before);
  expect(behind.replication.status()).toMatchObject({ snapshotSlot: 0, snapshotsRefused: 1 });
  expect(behind.failures).toEqual([]);

  behind.fallBehind(peer);
  behind.fetch(peer);
  expect(behind.replica.appliedSlot).toBe(4);
});

test("a snapshot of another machine is refused with its name, and leaves no trace", () => {
  const machine = jsonMachine<object>({ name: "other/1", initial: () => ({ text: "x".repeat(100) }), apply: () => 1 });
  const peer = new LearnerStage({ machine, snapshotBytes: 1 });
  peer.choose(opened());
  peer.work();
  const behind = new LearnerStage({ node: 2 });
  behind.fallBehind(peer);
  behind.fetch(peer);
  expect(behind.refusals.map(({ message }) => message)).toEqual(["snapshot machine: expected kv/1, found other/1"]);
  const restarted = new LearnerStage({ node: 2, snapshots: behind.snapshots });
  expect(restarted.recover()).toBe(0);
});

/** A store that fails at one of its calls. */
function failingStore(
  at: "latest" | "begin" | "append" | "commit",
  reason: StorageError["reason"],
): { readonly store: SnapshotStore; readonly failure: StorageError } {
  const failure = new StorageError(reason, "a disk", "it does not do as it is told");
  const fail = (call: typeof at): void => {
    if (call === at) throw failure;
  };
  const store: SnapshotStore = {
    latest() {
      fail("latest");
      return undefined;
    },
    read: () => undefined,
    begin() {
      fail("begin");
      return {
        append: () => fail("append"),
        commit: (done) => done(at === "commit" ? failure : undefined),
        abandon: () => undefined,
      };
    },
    close: () => undefined,
  };
  return { store, failure };
}

test.each(["latest", "begin", "append", "commit"] as const)("a snapshot that storage fails at %s is reported", (at) => {
  const { store, failure } = failingStore(at, "io");
  const stage = new LearnerStage({ snapshots: store, snapshotBytes: 1 });
  stage.choose(opened());
  stage.work();
  expect(stage.failures).toEqual([failure]);
  expect(trims(stage)).toEqual([]);
});

test.each(["begin", "append", "commit"] as const)("a learner without room for a snapshot at %s continues", (at) => {
  const { store } = failingStore(at, "full");
  const stage = new LearnerStage({ snapshots: store, snapshotBytes: 1000 });
  for (const fails of [1, 2]) {
    stage.fill(1, 2000);
    stage.fill(3);
    stage.work();
    expect(stage.replication.status()).toMatchObject({ snapshotsWithoutRoom: fails, snapshotsTaken: 0 });
  }
  expect(stage.failures).toEqual([]);
  expect(trims(stage)).toEqual([]);
  expect(stage.get(`k${stage.replica.appliedSlot}`)).toBeDefined();
});

test("a separate node keeps a log of twice its snapshot, also after a restart, but not without room", () => {
  const wishes = ({ sent }: LearnerStage) =>
    sent.flatMap(({ to, message }) => (message.kind === "KeepLog" ? [[to, message.sizeBytes]] : []));
  const acceptor = addressOf("acceptor", 1);
  const first = withSnapshot(4, { isThrifty: true });
  const { snapshots } = first;
  const twice = [acceptor, 2 * Number(snapshots.latest()?.sizeBytes)];
  expect([wishes(first), wishes(withSnapshot(4))]).toEqual([[twice], []]);
  const { store } = failingStore("begin", "full");
  const restarted = new LearnerStage({
    snapshots: { ...store, latest: () => snapshots.latest(), read: (...part) => snapshots.read(...part) },
    isThrifty: true,
  });
  restarted.recover();
  restarted.fill(1);
  restarted.replication.snapshot();
  expect(wishes(restarted)).toEqual([twice, [acceptor, 0]]);
});

test("a lack of room is reported once, and again after a snapshot has fit", () => {
  const { store, failure } = failingStore("begin", "full");
  const roomy = new MemorySnapshots(newMemorySnapshotArea(1_000_000));
  let disk = store;
  const stage = new LearnerStage({ snapshots: { ...store, begin: (slot) => disk.begin(slot) }, snapshotBytes: 1000 });
  const after = (next: SnapshotStore) => {
    disk = next;
    stage.fill(1, 2000);
    stage.work();
    return [stage.lacksOfRoom.length, stage.replication.status()["lacksRoom"]];
  };
  expect([store, store, roomy, store].map(after)).toEqual([
    [1, true],
    [1, true],
    [1, false],
    [2, true],
  ]);
  expect(stage.lacksOfRoom).toEqual([failure, failure]);
});

test("if a large state does not fit on the disk, the next attempt comes much earlier than usual", () => {
  const { snapshots } = withSnapshot(4);
  const { store } = failingStore("begin", "full");
  const stage = new LearnerStage({
    snapshots: { ...store, latest: () => snapshots.latest(), read: (...part) => snapshots.read(...part) },
    snapshotBytes: 1000,
  });
  stage.recover();
  const failed = (): number => Number(stage.replication.status().snapshotsWithoutRoom);
  stage.fill(2, largeBytes);
  const before = failed();
  expect(before).toBeGreaterThan(0);
  stage.fill(1, 100);
  expect(failed()).toBe(before);
  stage.fill(1, 1000);
  expect(failed()).toBe(before + 1);
});

test("while the disk is full, repeated requests for a snapshot are tried less and less often", () => {
  const { store } = failingStore("append", "full");
  const stage = new LearnerStage({ snapshots: store, snapshotBytes: Infinity });
  stage.choose(opened());
  const tried = Array.from({ length: 40 }, () => {
    const before = Number(stage.replication.status().snapshotsWithoutRoom);
    stage.replication.deliver({ kind: "snapshot" });
    stage.work();
    return Number(stage.replication.status().snapshotsWithoutRoom) - before;
  });
  expect(tried.flatMap((count, index) => (count === 0 ? [] : index))).toEqual([0, 2, 5, 10, 19, 36]);
});

test("closing abandons an unfinished snapshot", () => {
  const stage = new LearnerStage({ snapshotBytes: 1 });
  stage.choose(opened());
  expect(stage.jobs).toHaveLength(1);
  stage.replication.close();
  stage.snapshots.close();
  stage.work();
  expect(stage.snapshots.latest()).toBeUndefined();
  expect(trims(stage)).toEqual([]);
});

class Money {
  cents = 5;
}

/** A machine whose state cannot be saved after a certain number of commands, for the same number of commands. */
function careless(from: number, commands: number): StateMachine {
  let applied = 0;
  return {
    name: "careless/1",
    query: () => undefined,
    restore: () => undefined,
    apply: () => void (applied += 1),
    snapshot() {
      const isPlain = applied < from || applied >= from + commands;
      return [new TextEncoder().encode(encodeState(isPlain ? applied : new Money()))];
    },
  };
}

test("a state that cannot be saved is noticed at the first command and reported once, and the learner continues", () => {
  const stage = new LearnerStage({ machine: careless(1, 40), snapshotBytes: 500 });
  stage.choose(opened());
  expect(stage.machineFailures).toEqual([]);
  stage.fill(1);
  const why = "state is an object of its own kind (Money); the node continues without snapshots";
  expect(stage.machineFailures.map(({ message }) => message)).toEqual([expect.stringContaining(why)]);
  stage.fill(30);
  stage.replication.deliver({ kind: "snapshot" });
  stage.work();
  expect(stage.machineFailures).toHaveLength(1);
  expect(stage.replication.status()).toMatchObject({ snapshotsTaken: 0, machineFailure: expect.stringContaining(why) });
  expect(stage.failures).toEqual([]);
  // Once it is plain data again, there are snapshots, and nothing ails it.
  stage.fill(40);
  stage.work();
  expect(stage.replication.status().snapshotsTaken).not.toBe(0);
  expect(stage.replication.status()).not.toHaveProperty("machineFailure");
});

test("a learner whose machine has halted takes no snapshot", () => {
  const recurse = (): never => recurse();
  const machine: StateMachine = {
    name: "deep/1",
    apply: recurse,
    query: () => undefined,
    snapshot: () => [],
    restore: () => undefined,
  };
  const stage = new LearnerStage({ machine, snapshotBytes: 1 });
  stage.choose(opened());
  stage.work();
  stage.fill(3);
  stage.replication.deliver({ kind: "snapshot" });
  stage.work();
  expect(stage.machineFailures.map(({ method }) => method)).toEqual(["apply"]);
  expect(stage.snapshots.latest()?.slot).toBe(1);
  expect(stage.replication.status()).toMatchObject({ halted: true });
});

test("a learner with a damaged snapshot starts without it, and stores the one that it gets from another learner", () => {
  const files = new FaultyFiles();
  withSnapshot(4, { snapshots: new FileSnapshots("data", files) }).snapshots.close();
  files.damage("data/0000000000000004.snapshot", 1000);
  const peer = withSnapshot(3);
  const stage = new LearnerStage({ node: 2, snapshots: new FileSnapshots("data", files) });
  expect(stage.recover()).toBe(0);
  expect(stage.damages).toMatchObject([{ reason: "corrupt", where: "data/0000000000000004.snapshot at byte 36" }]);
  expect(trims(stage)).toEqual([]);
  expect(stage.replication.status()).toMatchObject({ snapshotSlot: 0, damagedSnapshot: stage.damages[0]?.message });

  stage.fallBehind(peer);
  stage.fetch(peer);
  stage.work();
  expect(stage.replication.status()).not.toHaveProperty("damagedSnapshot");
  expect(files.list("data")).toEqual(["0000000000000003.snapshot"]);
  expect(new LearnerStage({ snapshots: new FileSnapshots("data", files) }).recover()).toBe(3);
});

test("a learner that finds its snapshot damaged while sending it writes a new one", () => {
  const files = new FaultyFiles();
  const stage = withSnapshot(4, { snapshots: new FileSnapshots("data", files) });
  files.damage("data/0000000000000004.snapshot", 1000);
  const ask = { kind: "FetchSnapshot", slot: 0, offset: 0 } as const;
  const [answer] = stage.take(addressOf("learner", 2), ask);
  expect(answer?.message).toMatchObject({ kind: "SnapshotPart", slot: 0, sizeBytes: 0 });
  expect(stage.damages).toHaveLength(1);
  stage.work();
  expect(stage.take(addressOf("learner", 2), ask)[0]?.message).toMatchObject({ kind: "SnapshotPart", slot: 4 });
  expect(stage.replication.status()).not.toHaveProperty("damagedSnapshot");
  expect(stage.failures).toEqual([]);
});

test("the learner hears when a write answers a client that has waited for it, and only then", () => {
  const stage = new LearnerStage({});
  const woke = vi.spyOn(stage.learner, "woke");
  const client = addressOf("client", 1);
  const begin = new RequestWriter();
  begin.begin({ client, replyTo: 1, session: 1, sequence: 1, acknowledged: 1 });
  begin.add(encodeBegin);
  stage.choose(opened(), begin.take());
  const query = new QueryWriter();
  query.begin(1);
  query.add((writer) =>
    encodeHistory(writer, { key: new TextEncoder().encode("k4"), from: { slot: 2, index: 0 }, mayWait: true }),
  );
  stage.replication.deliver({ kind: "read", client, query: query.take() });
  stage.fill(1);
  expect(woke).not.toHaveBeenCalled();
  stage.fill(1);
  expect(woke).toHaveBeenCalledTimes(1);
});
