/** The quota, the history, the accounts and imports. After each command, a copy from a snapshot must be equal. */
import { LimitError, RequestWriter, QueryWriter } from "@synod/replica";
import { ByteReader, ByteWriter } from "@synod/wire";
import fc from "fast-check";
import { expect, test } from "vitest";
import { commandKind } from "../src/format/key-value.ts";
import * as calls from "../src/internal.ts";
import { recordBytes } from "../src/revisions/transactions.ts";

const bytes = (text: string): Uint8Array<ArrayBuffer> => new Uint8Array(Buffer.from(text, "latin1"));
const text = (given: Uint8Array): string => Buffer.from(given).toString("latin1");

const mebibyte = 1024 * 1024;
type Write = (writer: ByteWriter) => void;

function written(write: Write): Uint8Array {
  const writer = new ByteWriter();
  write(writer);
  return writer.view();
}

class Store {
  readonly machine: calls.KeyValueMachine;
  #slot = 0;

  constructor(machine = calls.newStore()) {
    this.machine = machine;
  }

  apply<Answer>(write: Write, read: (reply: ByteReader) => Answer): Answer {
    const copy = calls.newKeyValueMachine();
    copy.restore(this.machine.snapshot());
    this.#slot += 1;
    const [reply, same] = [this.machine, copy].map((machine) =>
      Buffer.from(written((writer) => machine.apply(new ByteReader(written(write)), writer, this.#slot))),
    );
    const [one, other] = [this.machine, copy].map((machine) => Buffer.concat([...machine.snapshot()]));
    expect([reply?.equals(same ?? Buffer.of()), one?.equals(other ?? Buffer.of())]).toEqual([true, true]);
    return read(new ByteReader(reply ?? Buffer.of()));
  }

  query<Answer>(write: Write, read: (reply: ByteReader) => Answer): Answer {
    return read(new ByteReader(written((reply) => this.machine.query(new ByteReader(written(write)), reply))));
  }

  /** Makes no copy from a snapshot, which would take long for hundreds of long values. */
  putUnchecked(key: string, size: number): void {
    const command = written((c) => calls.encodePut(c, key, new Uint8Array(size)));
    this.machine.apply(new ByteReader(command), new ByteWriter(), ++this.#slot);
  }

  put = (key: string, size: number) => this.apply((c) => calls.encodePut(c, key, new Uint8Array(size)), calls.readOk);
  delete = (key: string) => this.apply((c) => calls.encodeDelete(c, key), calls.readInteger);
  grant = (id = 0n) => this.apply((c) => calls.encodeGrant(c, id, 10), calls.readLease);
  setQuota = (size: number) => this.apply((c) => calls.encodeSetQuota(c, size, true), calls.readStoreRevision);
  transact = (...success: readonly calls.Operation[]) =>
    this.apply((c) => calls.encodeTransaction(c, { compare: [], success, failure: [] }), calls.readTransactionReply);
  status = () => this.query(calls.encodeStatus, calls.readStatus);
  import = (source: string, through: number, ...changes: readonly calls.KeyChange[]) =>
    this.apply((c) => calls.encodeImport(c, { source, through, changes }), calls.readImported);
  all = (revision?: number) =>
    this.query(
      (q) => calls.encodeRange(q, { key: Uint8Array.of(0), end: Uint8Array.of(0), revision }),
      calls.readRangePage,
    ).records.map((each) => `${text(each.key)} ${each.createRevision} ${each.modRevision} ${each.version}`);
  /** The revisions in the next page of a running watch of the key "a". */
  watch = (slot: number) =>
    this.query(
      (q) => calls.encodeHistory(q, { key: bytes("a"), from: { slot, index: 0 }, isContinued: true }),
      calls.readHistory,
    ).changes.map(({ revision }) => revision);
  due = (...members: readonly (Record<string, unknown> | undefined)[]) =>
    Array.from(this.machine.due({ nowMs: 0, members }), ({ name }) => name);
}

const noSpace = expect.objectContaining({ reason: "noSpace" });

test("a new store has revisions and takes the largest value in its first slot", () => {
  const store = new Store();
  store.put("a", 1536 * 1024);
  expect(store.all()).toEqual(["a 2 2 1"]);
  expect(store.grant()).toMatchObject({ revision: 2 });
});

test("a snapshot can be read with the longest key that a transaction of another client can write", () => {
  const store = new Store();
  const putLongKey = (keyBytes: number) => (command: ByteWriter) => {
    // `encodeTransaction` would refuse this key.
    command.u8(commandKind.transaction);
    for (const count of [0, 1]) command.u32(count);
    command.u8(0);
    command.bytes(new Uint8Array(keyBytes).fill(1));
    // No value, flags, lease, or operations for the failure case.
    command.raw(new Uint8Array(4 + 1 + 8 + 4));
  };
  store.apply(putLongKey(recordBytes), calls.readTransactionReply);
  store.put("a", 1);
  expect(store.machine.size).toBe(2);
  expect(() => store.apply(putLongKey(recordBytes + 1), calls.readTransactionReply)).toThrow(LimitError);
});

test("old history goes first, then writes that add data are refused, and the alarm ends with its cause", () => {
  const store = new Store();
  store.setQuota(mebibyte);
  for (let count = 0; count < 5; count++) store.put("a", 300_000);
  expect(store.status()).toMatchObject({ compacted: 5, isFull: false });
  store.put("b", 300_000);
  store.put("c", 300_000);
  expect(store.status().historyBytes).toBeLessThan(1000);
  const put = { kind: "put", key: bytes("d"), value: new Uint8Array(300_000) } as const;
  expect(() => store.put("d", 300_000)).toThrow(noSpace);
  expect(() => store.transact(put)).toThrow(noSpace);
  expect(() => store.transact({ ...put, previous: true })).toThrow(noSpace);
  expect(() => store.apply((c) => calls.encodeAppend(c, "a", put.value), calls.readInteger)).toThrow(noSpace);
  expect(store.status()).toMatchObject({ isFull: true, revision: 8 });
  store.put("a", 300_000);
  store.transact({ kind: "delete", key: bytes("a") }, put);
  expect(store.status().isFull).toBe(true);
  store.delete("b");
  expect(store.status().isFull).toBe(false);
  store.put("e", 300_000);
  expect(store.status().isFull).toBe(false);
});

test("neither a nested put, a put that keeps its value nor a lease gets around the quota", () => {
  const store = new Store();
  store.setQuota(mebibyte);
  store.put("a", 600_000);
  const put = { kind: "put", key: bytes("b"), value: new Uint8Array(600_000) } as const;
  const nested = { kind: "transaction", transaction: { compare: [], success: [put], failure: [] } } as const;
  expect(() => store.transact(nested)).toThrow(noSpace);
  expect(() => store.transact({ kind: "put", key: bytes("a"), value: bytes(""), keepValue: true }, put)).toThrow(
    noSpace,
  );
  store.put("a", 600_000 + mebibyte - store.status().sizeBytes);
  expect(() => store.grant()).toThrow(noSpace);
});

test("a key and a value that fit by themselves may be too large together", () => {
  const key = new Uint8Array(mebibyte);
  const value = new Uint8Array(mebibyte);
  expect(() => new Store().transact({ kind: "put", key, value })).toThrow(String(2 * mebibyte));
});

test("a write that is larger than the whole quota does not make the store count as full", () => {
  const store = new Store();
  store.setQuota(mebibyte);
  expect(() => store.put("a", mebibyte + 1)).toThrow(noSpace);
  expect(store.status().isFull).toBe(false);
});

test("the quota is the lowest wish of the members, and only a setting raises it while one is unknown", () => {
  const store = new Store();
  const wish = (size: number, isQuotaSet = false) => ({ quotaBytes: size * mebibyte, isQuotaSet });
  expect(store.due(wish(2048), wish(2048), undefined)).toEqual([]);
  expect(store.due(wish(4096, true), wish(256), undefined)).toEqual([`quota ${256 * mebibyte} false`]);
  store.setQuota(mebibyte);
  expect(store.due(wish(2048), undefined)).toEqual([]);
  expect(store.due(wish(2048), { quotaBytes: "many" })).toEqual([]);
  expect(store.due(wish(2, true), undefined)).toEqual([`quota ${2 * mebibyte} true`]);
  expect(store.due(wish(2048), wish(2048))).toEqual([`quota ${2048 * mebibyte} false`]);
  expect([1024, 100_000].map((size) => calls.quotaWishOf(undefined, size * mebibyte))).toEqual([wish(256), wish(2048)]);
});

test("an earlier store refuses what it did, and its switch keeps room to grow", () => {
  const store = new Store(calls.newKeyValueMachine());
  store.apply(calls.encodeBegin, calls.readOk);
  store.put("a", mebibyte);
  expect(() => store.setQuota(mebibyte)).toThrow("earlier release");
  expect(() => store.transact({ kind: "delete", key: new Uint8Array(1025) })).toThrow("at most 1024 bytes");
  expect(store.grant().revision).toBeUndefined();
  store.apply(calls.encodeUpgrade, calls.readOk);
  store.apply((c) => calls.encodeSetQuota(c, mebibyte, false), calls.readStoreRevision);
  store.put("b", 900_000);
  expect(store.status()).toMatchObject({ isCurrent: true, isFull: false });
});

const longKey = new Uint8Array(1025);
const transactionOf = (parts: Partial<calls.Transaction>): calls.Transaction => ({
  compare: [],
  success: [],
  failure: [],
  ...parts,
});
const nestedIn = (depth: number): calls.Transaction =>
  transactionOf(depth === 1 ? {} : { success: [{ kind: "transaction", transaction: nestedIn(depth - 1) }] });

test.each<[string, calls.Transaction]>([
  ["a long key in a single put", transactionOf({ success: [{ kind: "put", key: longKey, value: bytes("") }] })],
  [
    "a long key in a comparison",
    transactionOf({ compare: [{ key: longKey, target: "version", is: "equal", operand: 0n }] }),
  ],
  ["a long end in the failure case", transactionOf({ failure: [{ kind: "delete", key: bytes("a"), end: longKey }] })],
  ["17 transactions within each other", nestedIn(17)],
])("an earlier store refuses %s, as the nodes of its release do", (_, transaction) => {
  const store = new Store(calls.newKeyValueMachine());
  const transact = () => store.apply((c) => calls.encodeTransaction(c, transaction), calls.readTransactionReply);
  store.apply(calls.encodeBegin, calls.readOk);
  expect(transact).toThrow("until all nodes run this release");
  store.apply(calls.encodeUpgrade, calls.readOk);
  expect(transact().succeeded).toBe(true);
});

test("a transaction of another client cannot exhaust the stack, which would halt the replicas", () => {
  const write: Write = (command) => {
    command.u8(commandKind.transaction);
    // No comparison, and one operation, which is a transaction.
    for (let depth = 0; depth < 200; depth++) command.raw(Uint8Array.of(0, 0, 0, 0, 1, 0, 0, 0, 3));
  };
  expect(() => new Store().apply(write, calls.readTransactionReply)).toThrow("at most 128 within each other");
});

test("a transaction has at most 4,096 operations", () => {
  const transact = (length: number) =>
    new Store().transact(...Array.from({ length }, () => ({ kind: "range", key: bytes("a") }) as const));
  expect(transact(4096).succeeded).toBe(true);
  expect(() => transact(4097)).toThrow("at most 4096");
});

test.each([mebibyte - 1, 8 * 1024 * mebibyte + 1])("a quota of %i bytes is refused", (sizeBytes) => {
  expect(() => new Store().setQuota(sizeBytes)).toThrow(`got ${sizeBytes}`);
});

test("the history for clients of etcd shrinks with the quota", () => {
  const store = new Store();
  store.apply((c) => calls.encodeKeepHistory(c, { seconds: 600, sizeBytes: 0 }), calls.readStoreRevision);
  for (let count = 0; count < 4; count++) store.put("a", 100_000);
  store.setQuota(mebibyte);
  expect(store.status().historyBytes).toBeLessThanOrEqual(mebibyte / 4);
});

test("the accounts do not share the memory of their command", () => {
  const store = new Store();
  const command = written((c) => calls.encodeWriteAccounts(c, { version: 0, bytes: bytes("users") }));
  store.machine.apply(new ByteReader(command), new ByteWriter(), 1);
  command.fill(0);
  expect(text(store.query((q) => calls.encodeAccounts(q, undefined), calls.readAccounts).bytes)).toBe("users");
});

test.each<[string, (snapshot: Buffer) => unknown, string]>([
  ["a later version", (snapshot) => snapshot.writeUInt32LE(4, 4), "1 to 3, got 4"],
  ["a key twice", (snapshot) => snapshot.write("one", snapshot.indexOf("two")), "each key once"],
  // The number of the change follows the key, the empty value, three revisions and the lease.
  [
    "a change without its version",
    (snapshot) => snapshot.writeUInt32LE(0, snapshot.indexOf("two") + 3 + 4 + 32),
    "whose version is there",
  ],
])("a snapshot with %s is refused", (_, spoil, message) => {
  const store = new Store();
  for (const key of ["one", "two"]) store.put(key, 0);
  const snapshot = Buffer.concat([...store.machine.snapshot()]);
  spoil(snapshot);
  expect(() => store.machine.restore([snapshot])).toThrow(message);
  expect(store.all()).toEqual(["one 2 2 1", "two 3 3 1"]);
});

test("the history for clients of etcd is a quarter of the quota, unless a program has set its own", () => {
  const store = new Store();
  store.setQuota(4 * mebibyte);
  store.apply((c) => calls.encodeKeepHistory(c, { seconds: 600, sizeBytes: 0 }), calls.readStoreRevision);
  for (let count = 0; count < 6; count++) store.put("a", 300_000);
  expect(store.status()).toMatchObject({ revision: 7, compacted: 5 });
  expect(Array.from(store.machine.due(), ({ afterMs }) => afterMs)).toEqual([600_000, 600_000]);
  store.apply((c) => calls.encodeRetain(c, { changes: 1, sizeBytes: mebibyte }), calls.readStoreRevision);
  store.put("a", 1);
  expect(store.status()).toMatchObject({ revision: 8, compacted: 8 });
});

test("no key reaches the accounts, they add no revision, and their calls are recognized in a message", () => {
  const store = new Store();
  const write =
    (version: number): Write =>
    (c) =>
      calls.encodeWriteAccounts(c, { version, bytes: bytes("users") });
  const read: Write = (q) => calls.encodeAccounts(q, undefined);
  expect(store.apply(write(0), calls.readAccountsWritten)).toEqual({ isWritten: true, version: 1, revision: 1 });
  expect(store.apply(write(0), calls.readAccountsWritten)).toMatchObject({ isWritten: false, version: 1 });
  store.put("", 1);
  store.transact({ kind: "delete", key: new Uint8Array(0), end: Uint8Array.of(0) });
  expect(store.query(read, calls.readAccounts)).toMatchObject({ version: 1, bytes: bytes("users") });
  const get: Write = (c) => calls.encodeGet(c, "\x18\x19");
  const needs = (...writes: readonly Write[]) => {
    const request = new RequestWriter();
    const query = new QueryWriter();
    request.begin({ client: 8, replyTo: 1, session: 1, sequence: 1, acknowledged: 1 });
    query.begin(1);
    for (const each of writes) for (const writer of [request, query]) writer.add(each);
    return [{ command: request.take() }, { query: query.take() }].map(calls.needsAdministration);
  };
  expect([needs(get), needs(get, write(1)), needs(() => undefined, read)].flat()).toEqual([
    false,
    false,
    true,
    true,
    true,
    true,
  ]);
});

function change(
  key: string,
  createRevision: number,
  modRevision: number,
  version: number,
  lease = 0n,
): calls.KeyChange {
  const record = {
    key: new Uint8Array(bytes(key)),
    value: new Uint8Array(1),
    createRevision,
    modRevision,
    version,
    lease,
  };
  return { kind: version === 0 ? "delete" : "put", record };
}

test("an import into a new store keeps all revisions, continues within a revision, and can be repeated", () => {
  const store = new Store();
  const first = [change("b", 3, 40, 7), change("a", 50, 50, 1, 9n)];
  expect(store.import("etcd", 49, ...first)).toEqual({ offset: 0, through: 49, revision: 50 });
  const rest = [change("gone", 0, 50, 0), change("c", 50, 50, 1), change("b", 0, 60, 0)];
  expect(store.import("etcd", 3048, ...rest)).toEqual({ offset: 0, through: 3048, revision: 3048 });
  expect(store.import("etcd", 3048, ...first, ...rest).revision).toBe(3048);
  expect([store.all(45), store.all(59), store.all()]).toEqual([
    ["b 3 40 7"],
    ["a 50 50 1", "b 3 40 7", "c 50 50 1"],
    ["a 50 50 1", "c 50 50 1"],
  ]);
  store.grant(9n);
  expect(store.apply((c) => calls.encodeRevoke(c, 9n), calls.readStoreRevision)).toBe(3049);
  expect(store.all()).toEqual(["c 50 50 1"]);
});

test("a lease whose id has no low bits forgets a deleted key", () => {
  const store = new Store();
  const { id } = store.grant(2n ** 32n);
  store.transact({ kind: "put", key: bytes("leased"), value: bytes(""), lease: id });
  store.delete("leased");
  store.put("other", 1);
  store.apply((c) => calls.encodeRevoke(c, id), calls.readStoreRevision);
  expect(store.all()).toEqual(["other 4 4 1"]);
});

test.for([
  [9n, 0n, ["a 2 3 2"]],
  [0n, 9n, []],
] as const)("an imported key that goes from lease %s to %s ends only with the last one", ([first, last, left]) => {
  const store = new Store();
  store.import("etcd", 3, change("a", 2, 2, 1, first), change("a", 2, 3, 2, last));
  store.grant(9n);
  store.apply((c) => calls.encodeRevoke(c, 9n), calls.readStoreRevision);
  expect(store.all()).toEqual(left);
});

test("after any mix of imports and writes, the end of a lease deletes exactly the keys that name it", () => {
  const step = fc.record({
    kind: fc.constantFrom("import", "importDelete", "put", "leased", "delete", "grant", "revoke", "compact"),
    key: fc.constantFrom("a", "b"),
    lease: fc.constantFrom(0n, 1n, 2n ** 32n),
  });
  const property = fc.property(fc.array(step, { maxLength: 16, size: "max" }), (steps) => {
    const store = new Store();
    const leaseOfKey = new Map<string, bigint>();
    const granted = new Set<bigint>();
    for (const [index, { kind, key, lease }] of steps.entries()) {
      const imported = change(key, 2, index + 2, 1, lease);
      if (kind === "import") {
        store.import("etcd", index + 2, imported);
        leaseOfKey.set(key, lease);
      } else if (kind === "importDelete" || kind === "delete") {
        if (kind === "delete") store.delete(key);
        else store.import("etcd", index + 2, { ...imported, kind: "delete" });
        leaseOfKey.delete(key);
      } else if (kind === "put") {
        store.put(key, 1);
        leaseOfKey.set(key, 0n);
      } else if (kind === "leased" && granted.has(lease)) {
        store.transact({ kind: "put", key: bytes(key), value: bytes(""), lease });
        leaseOfKey.set(key, lease);
      } else if (kind === "grant" && lease !== 0n && !granted.has(lease)) {
        granted.add(store.grant(lease).id);
      } else if (kind === "revoke" && granted.delete(lease)) {
        store.apply((c) => calls.encodeRevoke(c, lease), calls.readStoreRevision);
        for (const [name, own] of leaseOfKey) if (own === lease) leaseOfKey.delete(name);
      } else if (kind === "compact" && store.status().revision > store.status().compacted) {
        store.apply((c) => calls.encodeCompact(c, store.status().revision), calls.readStoreRevision);
      }
      expect(store.all().map((each) => each[0])).toEqual([...leaseOfKey.keys()].sort());
    }
  });
  fc.assert(property, { numRuns: 300 });
});

test("an import into a store with data goes above both, and keeps the order of creation", () => {
  const store = new Store();
  for (const key of ["own", "own", "own"]) store.put(key, 1);
  expect(store.import("etcd", 6, change("waiter", 5, 5, 1), change("holder", 2, 6, 2))).toMatchObject({
    offset: 4,
    revision: 10,
  });
  store.put("own", 1);
  store.import("etcd", 7, change("late", 7, 7, 1));
  expect(store.all()).toEqual(["holder 6 10 2", "late 11 12 1", "own 2 11 4", "waiter 9 9 1"]);
  expect(() => store.import("other", 9, change("x", 9, 9, 1), change("y", 8, 8, 1))).toThrow("in the order");
  expect(store.status()).toMatchObject({ revision: 12, imported: { source: "etcd", through: 7 } });
});

test("a restored store grants no lease id that the original may have granted", () => {
  const store = new Store();
  store.grant();
  store.machine.passOverRevisions(1e15, 1e15 - 1);
  expect(store.grant().id).toBeGreaterThan(10n ** 15n);
});

test("revisions can be passed over by a number alone", () => {
  const store = new Store();
  store.put("key", 1);
  store.machine.passOverRevisions(1000);
  store.put("key", 2);
  expect(store.status().revision).toBe(1003);
});

test("a second restore continues above the first, whichever times of the backup they take", () => {
  const restored = (restoredSlot: number, { slot, writes }: { readonly slot: number; readonly writes: number }) => {
    const store = new Store();
    for (let count = 0; count < writes; count++) store.put("key", 1);
    store.machine.passOverRevisions(restoredSlot, restoredSlot - slot);
    return { revision: store.status().revision, lease: store.grant().id };
  };
  // Many writes may share a slot, and many slots may have no write.
  const points = [
    { slot: 1, writes: 1 },
    { slot: 2, writes: 8 },
    { slot: 1000, writes: 1 },
  ];
  const seconds = points.map((point) => restored(1e15 + 2, point));
  for (const first of points.map((point) => restored(1e15, point))) {
    for (const second of seconds) {
      expect(second.revision).toBeGreaterThan(first.revision);
      expect(second.lease).toBeGreaterThan(first.lease);
    }
  }
});

test("an import adds nothing to a revision that is complete, also after another client has written", () => {
  const store = new Store();
  store.import("etcd", 2, change("a", 2, 2, 1));
  store.put("own", 1);
  store.import("etcd", 3, change("b", 3, 3, 1));
  store.import("etcd", 4, change("c", 4, 4, 1));
  expect(store.all()).toEqual(["a 2 2 1", "b 3 4 1", "c 4 5 1", "own 3 3 1"]);
});

test("an id that the store has chosen is never chosen again, also after it has skipped a client's id", () => {
  const store = new Store();
  store.grant(2n);
  const { id } = store.grant();
  store.apply((c) => calls.encodeRevoke(c, id), calls.readStoreRevision);
  expect(store.grant().id).toBeGreaterThan(id);
});

test("with etcd clients, a running watch continues at any replica, even if the quota leaves no history", () => {
  const store = new Store();
  store.setQuota(mebibyte);
  store.apply((c) => calls.encodeKeepHistory(c, { seconds: 600, sizeBytes: 0 }), calls.readStoreRevision);
  store.put("fill", 930_000);
  for (let count = 0; count < 4; count++) store.put("a", 100_000);
  const from = (isContinued: boolean) =>
    store.query(
      (q) => calls.encodeHistory(q, { key: bytes("a"), from: { slot: 3, index: 0 }, isContinued }),
      calls.readHistory,
    );
  expect(() => from(false)).toThrow("compacted");
  expect(from(true).changes).toHaveLength(4);
});

test.each([
  ["a full store", mebibyte, 1_020_000, 20_000],
  ["a full store with long values", mebibyte, 740_000, 300_000],
  ["a store whose quota was lowered", 2 * mebibyte, 1_500_000, 300_000],
])("a watch that keeps up continues in %s, however much is written", (_, firstQuotaBytes, fillBytes, valueBytes) => {
  const store = new Store();
  store.setQuota(firstQuotaBytes);
  store.apply((c) => calls.encodeKeepHistory(c, { seconds: 600, sizeBytes: 0 }), calls.readStoreRevision);
  store.put("fill", fillBytes);
  store.put("a", valueBytes);
  store.setQuota(mebibyte);
  for (let slot = 4; slot < 400; slot += 3) {
    for (let count = 0; count < 3; count++) store.putUnchecked("a", valueBytes);
    const revisions = store.watch(slot);
    // Long values need several pages.
    for (const count of [1, 2]) if (revisions.length === count) revisions.push(...store.watch(slot + count));
    expect(revisions).toEqual([slot, slot + 1, slot + 2]);
  }
});

test("a watch that falls far behind loses its hold, and one that keeps up does not", () => {
  const store = new Store();
  store.setQuota(mebibyte);
  store.apply((c) => calls.encodeKeepHistory(c, { seconds: 600, sizeBytes: 0 }), calls.readStoreRevision);
  const slowSlot = 2;
  let isSlowLost = false;
  for (let slot = 2; slot < 200; slot += 3) {
    for (let count = 0; count < 3; count++) store.putUnchecked("a", 700_000);
    expect(store.watch(slot)[0]).toBe(slot);
    try {
      store.watch(slowSlot);
    } catch (failure) {
      expect(failure).toMatchObject({ reason: "compacted" });
      isSlowLost = true;
    }
  }
  expect(isSlowLost).toBe(true);
});

test("readers cannot hold more than 96 MiB under a small quota, even if it was all compacted at once", () => {
  const store = new Store();
  store.apply((c) => calls.encodeKeepHistory(c, { seconds: 600, sizeBytes: 0 }), calls.readStoreRevision);
  for (let count = 0; count < 100; count++) store.putUnchecked("a", mebibyte);
  expect(store.watch(2)[0]).toBe(2);
  store.machine.apply(
    new ByteReader(written((c) => calls.encodeSetQuota(c, 2 * mebibyte, true))),
    new ByteWriter(),
    1000,
  );
  store.putUnchecked("a", 1);
  expect(() => store.watch(2)).toThrow("compacted");
});

test("a sorted page is a part of the whole sorted range, in which equal versions are in the order of their keys", () => {
  const store = new Store();
  const all = Array.from({ length: 200 }, (_, at) => ({ key: `${1000 + at}`, version: 1 + ((at * at) % 11) }));
  for (const { key, version } of all) for (let count = 0; count < version; count++) store.putUnchecked(key, 0);
  for (const descending of [false, true]) {
    const sorted = all.toSorted((one, other) => (one.version - other.version) * (descending ? -1 : 1));
    const range = { key: bytes("1"), end: bytes("2"), order: { by: "version", descending } } as const;
    for (const [skip, limit] of [
      [0, 1],
      [0, 30],
      [45, 7],
      [190, 10],
    ] as const) {
      const { records, more } = store.query(
        (q) => calls.encodeRange(q, { ...range, skip, limit }),
        calls.readRangePage,
      );
      expect(records.map(({ key }) => text(key))).toEqual(sorted.slice(skip, skip + limit).map(({ key }) => key));
      expect(more).toBe(skip + limit < all.length);
    }
  }
});

test("a snapshot has the leases of its first moment, in several parts", () => {
  const machine = calls.newStore();
  const run = (write: Write, at = machine) => at.apply(new ByteReader(written(write)), new ByteWriter(), 1);
  for (let id = 12_000n; id > 0n; id--) run((c) => calls.encodeGrant(c, id, 10));
  run((c) => calls.encodeRenew(c, 3n));
  run((c) => calls.encodeRevoke(c, 4n));
  const snapshot = machine.snapshot();
  run((c) => calls.encodeRevoke(c, 1n));
  const parts = [...snapshot];
  expect(Math.max(...parts.map(({ length }) => length))).toBeLessThan(150_000);
  const copy = new Store();
  copy.machine.restore(parts);
  run((c) => calls.encodeExpire(c, 3n, 12_001), copy.machine);
  expect(copy.query(calls.encodeLeases, calls.readLeases).slice(0, 3)).toEqual([1n, 2n, 5n]);
});

test.for(["success", "failure"])("a query cannot write in its list %s, because only one replica runs it", (list) => {
  const transaction = { compare: [], success: [], failure: [], [list]: [{ kind: "delete", key: bytes("a") }] };
  const write: Write = (query) => calls.encodeTransaction(query, transaction);
  expect(() => new Store().query(write, calls.readTransactionReply)).toThrow("no writes in a query");
});

test("a store that lacks a revision refuses a read from within it", () => {
  const request = { key: bytes("a"), revision: 1, changes: 1 };
  expect(() => new Store().query((query) => calls.encodeRange(query, request), calls.readRangePage)).toThrow(
    expect.objectContaining({ reason: "futureRevision" }),
  );
});

test("a store that lacks a revision keeps a watch's place within it", () => {
  const from = { slot: 2, index: 5 };
  const page = new Store().query((query) => calls.encodeHistory(query, { key: bytes("a"), from }), calls.readHistory);
  expect(page).toEqual({ changes: [], next: from, revision: 1 });
});

test("restored accounts have a higher version than any that the original may have reached", () => {
  const store = new Store();
  store.apply((c) => calls.encodeWriteAccounts(c, { version: 0, bytes: bytes("a") }), calls.readAccountsWritten);
  store.machine.passOverRevisions(1e15, 1e15 - 1);
  expect(store.query((query) => calls.encodeAccounts(query, 100), calls.readAccounts)).toMatchObject({
    version: 1e15,
    bytes: bytes("a"),
  });
});

test("a restored store without accounts still has none", () => {
  const store = new Store();
  store.machine.passOverRevisions(1e15, 1e15 - 1);
  expect(store.query((query) => calls.encodeAccounts(query, undefined), calls.readAccounts).version).toBe(0);
});

test.for([1, 1499, 7])("ranges across blocks are sorted and filtered, with keys created in steps of %i", (step) => {
  const store = new Store();
  const all = Array.from({ length: 1500 }, (_, at) => ({
    key: 1000 + ((at * step) % 1500),
    createRevision: 2 + at,
    value: at % 7,
  }));
  for (const { key, value } of all) store.putUnchecked(`${key}`, value);
  const wanted = all.filter(({ key, createRevision }) => key >= 1300 && key < 2400 && createRevision <= 1200);
  const range = { key: bytes("1300"), end: bytes("2400"), maxCreateRevision: 1200 };
  for (const by of ["key", "createRevision", "value"] as const) {
    for (const sign of [1, -1]) {
      const sorted = wanted.toSorted((one, other) => sign * (one[by] - other[by]) || one.key - other.key);
      for (const page of [{ limit: 1 }, { limit: 40, revision: 1400 }, { limit: 2000 }]) {
        const request = { ...range, ...page, order: { by, descending: sign < 0 } };
        const { records } = store.query((q) => calls.encodeRange(q, request), calls.readRangePage);
        expect(records.map(({ key }) => text(key))).toEqual(sorted.slice(0, page.limit).map(({ key }) => `${key}`));
      }
    }
  }
});
