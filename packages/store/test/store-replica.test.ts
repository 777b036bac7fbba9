/**
 * Tests the store with revisions in replicas: with earlier releases, old and new watches, and leases that the clock of
 * a host ends.
 */
import { readAccounts } from "../src/format/administration.ts";
import { addressOf, limits } from "@synod/protocol";
import { DecodeError, type ByteReader, type ByteWriter } from "@synod/wire";
import { expect, test, vi } from "vitest";
import { encodeCompact, encodeExpire } from "../src/format/commands.ts";
import {
  encodeOpen,
  numberRead,
  QueryWriter,
  Replica,
  ReplyReader,
  RequestWriter,
  SnapshotMismatch,
  type StateMachine,
} from "@synod/replica";
import {
  encodeAccounts,
  encodeBegin,
  encodeDelete,
  encodeEntries,
  encodeGrant,
  encodeHistory,
  encodeImport,
  encodePut,
  encodeRange,
  encodeRenew,
  encodeRetain,
  encodeRevoke,
  encodeTransaction,
  encodeUpgrade,
  encodeWriteAccounts,
  KeyValueMachine,
  readEntries,
  readHistory,
  readRangePage,
  StoreError,
} from "../src/internal.ts";
import { withoutSessions } from "./without-sessions.ts";

const client = addressOf("client", 7);
const bytes = (text: string) => new TextEncoder().encode(text);
const text = (given: Uint8Array): string => new TextDecoder().decode(given);
type Write = (command: ByteWriter) => void;
const put =
  (key: string, value: string, lease = 0n): Write =>
  (command) =>
    lease === 0n
      ? encodePut(command, key, value)
      : encodeTransaction(command, {
          compare: [],
          success: [{ kind: "put", key: bytes(key), value: bytes(value), lease }],
          failure: [],
        });

class Node {
  readonly replica: Replica;
  #sequence = 0;
  /** Answers to reads that have waited. */
  readonly answers: Uint8Array[] = [];

  constructor(machine: StateMachine = new KeyValueMachine()) {
    this.replica = new Replica({ machine, node: 1 });
    this.apply(encodeOpen({ client, replyTo: 2 }, 1));
  }

  apply(value: Uint8Array): void {
    const answers = (_: number, reply: Uint8Array): void => void this.answers.push(reply);
    this.replica.apply(this.replica.appliedSlot + 1, value, answers);
  }

  /** Each command in a slot of its own. */
  write(...commands: readonly Write[]): void {
    for (const command of commands) this.writeTogether(command);
  }

  /** All commands in one slot. */
  writeTogether(...commands: readonly Write[]): void {
    this.#sequence += 1;
    const writer = new RequestWriter();
    writer.begin({ client, replyTo: 2, session: 1, sequence: this.#sequence, acknowledged: 1 });
    for (const command of commands) writer.add(command);
    this.apply(writer.take());
  }

  ask<Answer>(write: Write, read: (reply: ByteReader) => Answer, sequence = 1, isUrgent = false): Answer | undefined {
    const writer = new QueryWriter();
    writer.begin(sequence);
    writer.add(write);
    const reader = new ReplyReader();
    const answers: Answer[] = [];
    const query = writer.take();
    numberRead(query, sequence, isUrgent);
    this.replica.query(client, query, (_, reply) => void reader.read(reply));
    reader.visit({ reply: (_, reply) => void answers.push(read(reply)), refused: () => undefined });
    return answers[0];
  }

  get revision(): number | undefined {
    return this.ask((query) => encodeRange(query, { key: bytes("") }), readRangePage)?.revision;
  }

  keys(): readonly string[] {
    const { entries = [] } = this.ask((query) => encodeEntries(query, "", undefined, 100), readEntries) ?? {};
    return entries.map(({ key }) => text(key));
  }

  saved(): Uint8Array[] {
    return [...this.replica.snapshot()].map((part) => part.slice());
  }
}

/** The store of earlier releases, without revisions. */
class EarlierMachine extends KeyValueMachine {
  override apply(command: ByteReader, reply: ByteWriter, slot?: number): void {
    const kind = command.source[command.offset] ?? 0;
    if (kind > 4) throw new DecodeError("command kind", command.offset, `0 to 4, got ${kind}`);
    super.apply(command, reply, slot);
  }
}

test("until revisions begin, replicas of an earlier release have exactly the same state", () => {
  const earlier = new Node(new EarlierMachine());
  const later = new Node();
  const lease: Write = (command) => encodeGrant(command, 5n, 10);
  for (const node of [earlier, later]) node.write(put("a", "1"), put("b", "2", 3n), lease, put("c", "3"));
  expect(Buffer.concat(later.saved()).equals(Buffer.concat(earlier.saved()))).toBe(true);
  later.write(encodeBegin);
  const refusal = new SnapshotMismatch("machine", "kv/1 with revisions", "kv/1");
  expect(() => earlierRestore(later.saved())).toThrow(refusal);
});

/** Behaves like a release that knows only the state format with this name. */
function earlierRestore(parts: readonly Uint8Array[]): void {
  const reader = Buffer.concat(parts);
  const length = reader.readUInt32LE(8);
  const found = reader.toString("utf8", 12, 12 + length);
  if (found !== "kv/1") throw new SnapshotMismatch("machine", found, "kv/1");
}

test("revisions begin above all earlier slots", () => {
  const node = new Node();
  node.write(put("x/1", "1"), put("x/2", "2"), encodeBegin, put("x/1", "3"), (command) => encodeDelete(command, "x/2"));
  expect(node.revision).toBe(6);
});

test("a lease ends when a host has seen no renewal for its full time, and a late expiry does not end it", () => {
  const node = new Node();
  node.write(encodeBegin, (command) => encodeGrant(command, 5n, 10), put("a", "", 5n), put("b", ""), put("c", "", 5n));
  const { revision } = node;
  expect([0, 9999].map((now) => node.replica.due(now))).toEqual([undefined, undefined]);
  const late = node.replica.due(10_000) ?? new Uint8Array(0);
  expect(late.length).toBeGreaterThan(0);
  node.write((command) => encodeRenew(command, 5n));
  node.apply(late);
  expect(node.keys()).toEqual(["a", "b", "c"]);
  expect([10_001, 20_000].map((now) => node.replica.due(now))).toEqual([undefined, undefined]);
  const due = node.replica.due(20_001) ?? new Uint8Array(0);
  const other = new Node();
  other.replica.restore(node.saved());
  for (const each of [node, other]) each.apply(due);
  expect(node.keys()).toEqual(["b"]);
  expect(node.revision).toBe((revision ?? 0) + 1);
  expect(other.replica.digest()).toBe(node.replica.digest());
});

test("the end of a revoked lease is not proposed", () => {
  const node = new Node();
  node.write(encodeBegin, (command) => encodeGrant(command, 5n, 10));
  node.replica.due(0);
  node.write((command) => encodeRevoke(command, 5n));
  expect(node.replica.due(10_000)).toBeUndefined();
});

test("due commands that do not fit into one entry are due again a second later", () => {
  const write = (command: ByteWriter): void => command.raw(new Uint8Array(limits.valueBytes / 3));
  const due = ["a", "b", "c"].map((name) => ({ name, afterMs: 0, write }));
  const { replica } = new Node(Object.assign(new KeyValueMachine(), { due: () => due }));
  const sizes = [0, 999, 1000].map((now) => Math.round((3 * (replica.due(now)?.length ?? 0)) / limits.valueBytes));
  expect(sizes).toEqual([2, 0, 2]);
});

test("old revisions are removed by their age, and not earlier", () => {
  const node = new Node();
  const retention = { changes: 1000, sizeBytes: 1e6, seconds: 60 };
  node.write(encodeBegin, (command) => encodeRetain(command, retention), put("a", "1"), put("a", "2"));
  const isReadable = (revision: number): boolean => {
    const past = (query: ByteWriter): void => encodeRange(query, { key: bytes("a"), revision });
    try {
      return node.ask(past, readRangePage) !== undefined;
    } catch (failure) {
      if (!(failure instanceof StoreError)) throw failure;
      return false;
    }
  };
  const { revision = 0 } = node;
  expect(node.replica.due(0)).toBeUndefined();
  node.write(put("a", "3"));
  expect(node.replica.due(59_999)).toBeUndefined();
  node.apply(node.replica.due(60_000) ?? new Uint8Array(0));
  expect([revision - 1, revision, revision + 1].map(isReadable)).toEqual([false, true, true]);
  expect(node.replica.due(119_998)).toBeUndefined();
  node.apply(node.replica.due(119_999) ?? new Uint8Array(0));
  expect([revision, revision + 1].map(isReadable)).toEqual([false, true]);
});

test("without revisions, due commands change nothing, because other replicas may not know them", () => {
  const node = new Node();
  const other = new Node();
  other.write(encodeBegin, (command) => encodeGrant(command, 5n, 1));
  other.replica.due(0);
  const due = other.replica.due(1000) ?? new Uint8Array(0);
  node.apply(due);
  expect(node.replica.counters.commands).toBe(0);
});

test("a cluster restored from a backup uses no revision that the old cluster may have used", () => {
  const node = new Node();
  node.write(encodeBegin, put("a", "1"), put("a", "2"), (command) => encodeGrant(command, 5n, 10), put("b", "1", 5n));
  const backup = node.saved();
  const revision = node.revision ?? 0;
  node.write(put("a", "3"), put("a", "4"));
  const laterSlots = 2 ** 40;
  const restored = new Node();
  const slot = node.replica.appliedSlot + laterSlots;
  restored.replica.restore(withoutSessions(backup, "kv/1", slot), slot);
  expect(restored.revision).toBe(slot);
  expect(restored.keys()).toEqual(["a", "b"]);
  const past = (query: ByteWriter): void => encodeRange(query, { key: bytes("a"), revision: revision + 1 });
  expect(() => restored.ask(past, readRangePage)).toThrow(/compacted/);
  // The state can be saved and restored like any other.
  const again = new Node();
  again.replica.restore(restored.saved());
  expect(again.replica.digest()).toBe(restored.replica.digest());
  expect(again.revision).toBe(restored.revision);
});

test("a watch of all keys from one zero byte on also reports other keys", () => {
  const node = new Node();
  node.write(encodeBegin, put("x", "1"));
  const zero = Uint8Array.of(0);
  const now = node.ask((query) => encodeRange(query, { key: zero, end: zero, countOnly: true }), readRangePage);
  const from = { slot: now?.revision ?? 0, index: 0 };
  const told = node.ask((query) => encodeHistory(query, { key: zero, end: zero, from }), readHistory);
  expect(told?.changes.map(({ record }) => text(record.key))).toEqual(["x"]);
});

test("a write runs only the waiting queries for its own key again", () => {
  let queries = 0;
  class Counted extends KeyValueMachine {
    override query(...given: Parameters<KeyValueMachine["query"]>): void {
      queries += 1;
      super.query(...given);
    }
  }
  const node = new Node(new Counted());
  node.write(encodeBegin);
  const from = { slot: 2, index: 0 };
  const keys = ["", ...Array.from({ length: 999 }, (_, index) => `watched/${index}`)];
  keys.forEach((key, index) => {
    const ask: Write = (query) => encodeHistory(query, { key: bytes(key), from, mayWait: true });
    expect(node.ask(ask, readHistory, index + 1)).toBeUndefined();
  });
  queries = 0;
  const success = [{ kind: "put", key: bytes("watched/1234"), value: bytes("1") } as const];
  node.write(put("other", "1"), (command) => encodeTransaction(command, { compare: [], success, failure: [] }));
  expect(queries).toBe(0);
  node.write(put("watched/123", "1"));
  expect(queries).toBe(1);
});

test("a compaction does not end a watch that has waited, even in the slot of its change", () => {
  const compactTo =
    (revision: number): Write =>
    (command) =>
      encodeCompact(command, revision);
  const watched = () => {
    const node = new Node();
    node.write(encodeBegin);
    const from = { slot: (node.revision ?? 0) + 1, index: 0 };
    const range = { key: bytes("x/"), end: bytes("x0") };
    const ask = (isUrgent: boolean) =>
      node.ask((query) => encodeHistory(query, { ...range, from, mayWait: true }), readHistory, 9, isUrgent);
    expect(ask(false)).toBeUndefined();
    node.write(put("y", "1"), put("y", "2"), compactTo(from.slot + 1));
    expect(node.answers).toEqual([]);
    return { node, ask, revision: from.slot + 1 };
  };
  const outcome = (...together: readonly Write[]): unknown => {
    const { node } = watched();
    node.writeTogether(...together);
    const reader = new ReplyReader();
    const changes: unknown[] = [];
    for (const answer of node.answers) reader.read(answer);
    reader.visit({
      reply: (_, reply) => void changes.push(...outcomeOf(() => readHistory(reply).changes)),
      refused: () => undefined,
    });
    return changes;
  };
  const { ask, revision } = watched();
  expect(ask(true)).toEqual({ changes: [], next: { slot: revision + 1, index: 0 }, revision });
  const change = { kind: "put", revision: revision + 1 };
  expect(outcome(put("x/1", "new"))).toMatchObject([change]);
  expect(outcome(put("x/1", "new"), compactTo(revision + 1))).toMatchObject([change]);
  expect(outcome(put("x/1", "new"), put("y", "4"), compactTo(revision + 2))).toMatchObject([change]);
});

function outcomeOf(read: () => readonly unknown[]): readonly unknown[] {
  try {
    return read();
  } catch (failure) {
    return [failure];
  }
}

const deleteRange =
  (key: string, end: string): Write =>
  (command) =>
    encodeTransaction(command, {
      compare: [],
      success: [{ kind: "delete", key: bytes(key), end: bytes(end) }],
      failure: [],
    });
const revoke: Write = (command) => encodeRevoke(command, 5n);

/** Lets a long poll wait for each key, and applies one slot. Returns the changed keys that they report, and how many have run. */
function wake(node: Node, keys: readonly string[], commands: readonly Write[]) {
  const from = { slot: (node.revision ?? 0) + 1, index: 0 };
  keys.forEach((key, index) =>
    node.ask((query) => encodeHistory(query, { key: bytes(key), from, mayWait: true }), readHistory, 10 + index),
  );
  using query = vi.spyOn(node.replica.machine, "query");
  node.writeTogether(...commands);
  const told: string[] = [];
  for (const answer of node.answers) {
    const reader = new ReplyReader();
    reader.read(answer);
    reader.visit({
      reply: (_, reply) => void told.push(...readHistory(reply).changes.map(({ record }) => text(record.key))),
      refused: () => undefined,
    });
  }
  return { told: told.sort(), runs: query.mock.calls.length };
}

test.each<[string, Write[], string[]]>([
  ["a revoked lease", [revoke], ["a", "c"]],
  ["an expired lease", [(command) => encodeExpire(command, 5n, 1)], ["a", "c"]],
  ["an unknown lease", [(command) => encodeRevoke(command, 6n)], []],
  ["a deleted range", [deleteRange("b", "d")], ["b", "c"]],
  ["an empty range", [deleteRange("e", "z")], []],
  ["a slot with several writes", [revoke, put("e", ""), deleteRange("d", "e")], ["a", "c", "d", "e"]],
  ["a deletion that its slot compacts", [revoke, put("x", ""), (command) => encodeCompact(command, 7)], ["a", "c"]],
])("%s wakes only the long polls of its keys", (_, commands, told) => {
  const node = new Node(new KeyValueMachine(3));
  node.write((command) => encodeGrant(command, 5n, 60), put("a", "", 5n), put("b", ""), put("c", "", 5n), put("d", ""));
  expect(wake(node, ["a", "b", "c", "d", "e"], commands)).toEqual({ told, runs: told.length });
});

test("the deletion of thousands of keys wakes all long polls", () => {
  const node = new Node(new KeyValueMachine(3));
  node.write(...Array.from({ length: 5000 }, (_, index) => put(`k${index}`, "")));
  expect(wake(node, ["k0", "k999", "x"], [deleteRange("k", "l")])).toEqual({ told: ["k0", "k999"], runs: 3 });
});

test("a put for the case that a comparison fails wakes the long poll of its key", () => {
  const write: Write = (command) =>
    encodeTransaction(command, {
      compare: [{ key: bytes("a"), target: "version", is: "greater", operand: 0 }],
      success: [],
      failure: [{ kind: "put", key: bytes("a"), value: bytes("") }],
    });
  expect(wake(new Node(new KeyValueMachine(3)), ["a"], [write]).told).toEqual(["a"]);
});

test("an import wakes the long poll of its key", () => {
  const record = { key: bytes("a"), value: bytes(""), createRevision: 2, modRevision: 2, version: 1, lease: 0n };
  const write: Write = (command) =>
    encodeImport(command, { source: "s", through: 2, changes: [{ kind: "put", record }] });
  expect(wake(new Node(new KeyValueMachine(3)), ["a"], [write]).told).toEqual(["a"]);
});

test("an upgrade wakes the long poll of the key that held the accounts", () => {
  const node = new Node();
  node.write(encodeBegin, put("", '{"isEnabled":true}'));
  expect(wake(node, [""], [encodeUpgrade]).told).toEqual([""]);
});

test.each([
  ['{"isEnabled":true}', 1],
  ["a value of a user", 0],
])("an upgrade of version 2 with %s under the empty key leaves version %i of the accounts", (value, version) => {
  const node = new Node(new KeyValueMachine(2));
  node.write(put("", value), encodeUpgrade);
  const accounts = node.ask((query) => encodeAccounts(query, undefined), readAccounts);
  expect([accounts.version, Buffer.from(accounts.bytes).toString()]).toEqual([version, version === 1 ? value : ""]);
});

test("a write of the accounts wakes their long poll", () => {
  const node = new Node(new KeyValueMachine(3));
  expect(node.ask((query) => encodeAccounts(query, 0), String)).toBeUndefined();
  node.write((command) => encodeWriteAccounts(command, { version: 0, bytes: bytes("{}") }));
  expect(node.answers).toHaveLength(1);
});
