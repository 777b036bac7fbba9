/** Random commands go to the store and to its model, which must give the same answers. */
import * as calls from "@synod/store/internal";
import type { Comparison, KeyRange, Operation, PageRequest, Transaction } from "@synod/store/internal";
import { ByteReader, byteString, ByteWriter } from "@synod/wire/internal";
import fc from "fast-check";
import { expect, test } from "vitest";
import { readCommand } from "../src/check/model/commands.ts";
import { contains, StoreModel, type Outcome } from "../src/check/model/store-model.ts";

type Write = (asked: ByteWriter) => void;
type Read<Reply> = (reply: ByteReader) => Reply;

class Store {
  #machine = new calls.KeyValueMachine();

  /** Returns the reply, or the error with which the store refuses. */
  apply<Reply>(write: Write, read: Read<Reply>, slot?: number): Reply | calls.StoreError {
    return answerOf((reply) => this.#machine.apply(new ByteReader(written(write)), reply, slot), read);
  }

  query<Reply>(write: Write, read: Read<Reply>): Reply | calls.StoreError {
    return answerOf((reply) => this.#machine.query(new ByteReader(written(write)), reply), read);
  }

  /** The oldest available revision, from the refusal of an older one. */
  get oldest(): number {
    const request = { key: bytes("a"), from: { slot: 1, index: 0 } };
    const page = this.query((query) => calls.encodeHistory(query, request), calls.readHistory);
    return page instanceof calls.StoreError ? page.revision : 1;
  }

  restart(): void {
    const saved = [...this.#machine.snapshot()].map((part) => part.slice());
    this.#machine = new calls.KeyValueMachine();
    this.#machine.restore(saved);
  }

  saved(): Buffer {
    return Buffer.concat([...this.#machine.snapshot()]);
  }
}

function written(write: Write): Uint8Array {
  const writer = new ByteWriter();
  write(writer);
  return writer.take();
}

function answerOf<Reply>(answer: Write, read: Read<Reply>): Reply | calls.StoreError {
  const reader = new ByteReader(written(answer));
  try {
    const reply = read(reader);
    reader.end("reply");
    return reply;
  } catch (failure) {
    if (failure instanceof calls.StoreError) return failure;
    throw failure;
  }
}

function bytes(text: string): Uint8Array<ArrayBuffer> {
  return new Uint8Array(Buffer.from(text, "latin1"));
}

/** An answer of the store in the form of the model: bytes as text, and a refusal as its reason. */
function plain(answer: unknown): unknown {
  if (answer instanceof calls.StoreError) return answer.reason;
  if (answer instanceof Uint8Array) return byteString(answer);
  if (Array.isArray(answer)) return answer.map(plain);
  if (typeof answer !== "object" || answer === null) return answer;
  // The model gives nested transactions no revision, as etcd does.
  const isNested = "kind" in answer && answer.kind === "transaction";
  const fields = Object.entries(answer).filter(([name]) => !(isNested && name === "revision"));
  return Object.fromEntries(fields.map(([name, value]) => [name, plain(value)]));
}

const keys = fc.constantFrom("a", "aa", "ab", "b", "c").map(bytes);
const values = fc.constantFrom("", "1", "2", "long".repeat(20)).map(bytes);
const ranges: fc.Arbitrary<KeyRange> = fc.oneof(
  keys.map((key) => ({ key })),
  fc.tuple(keys, fc.constantFrom("\0", "a", "ab", "b", "d").map(bytes)).map(([key, end]) => ({ key, end })),
);
const numbers = fc.nat({ max: 12 });
const relations = fc.constantFrom("equal" as const, "notEqual", "greater", "less");
const comparisons: fc.Arbitrary<Comparison> = fc.oneof(
  fc
    .tuple(ranges, relations, values)
    .map(([range, is, operand]) => ({ ...range, target: "value" as const, is, operand })),
  fc
    .tuple(ranges, fc.constantFrom("version" as const, "createRevision", "modRevision", "lease"), relations, numbers)
    .map(([range, target, is, operand]) => ({ ...range, target, is, operand })),
);
const requests: fc.Arbitrary<PageRequest> = fc
  .tuple(
    ranges,
    fc.record(
      {
        revision: numbers,
        limit: fc.nat({ max: 3 }),
        keysOnly: fc.boolean(),
        countOnly: fc.boolean(),
        minModRevision: numbers,
        maxModRevision: numbers,
        minCreateRevision: numbers,
        maxCreateRevision: numbers,
        order: fc.record({
          by: fc.constantFrom("key" as const, "version", "createRevision", "modRevision", "value"),
          descending: fc.boolean(),
        }),
      },
      { requiredKeys: [] },
    ),
  )
  .map(([range, rest]) => ({ ...range, ...rest }));
const leaseIds = fc.constantFrom(1n, 2n, 2n ** 40n);
const puts = fc.record(
  {
    kind: fc.constant("put" as const),
    key: keys,
    value: values,
    lease: leaseIds,
    keepValue: fc.boolean(),
    keepLease: fc.boolean(),
  },
  { requiredKeys: ["kind", "key", "value"] },
);
const { transaction: transactions } = fc.letrec<{ transaction: Transaction; operation: Operation }>((tie) => ({
  transaction: fc.record({
    compare: fc.array(comparisons, { maxLength: 2 }),
    success: fc.array(tie("operation"), { maxLength: 4 }),
    failure: fc.array(tie("operation"), { maxLength: 2 }),
  }),
  operation: fc.oneof(
    { depthSize: "small" },
    fc.record({ kind: fc.constant("put" as const), key: keys, value: values, previous: fc.boolean() }),
    puts,
    fc.tuple(ranges, fc.boolean()).map(([range, previous]) => ({ kind: "delete" as const, ...range, previous })),
    requests.map((request) => ({ kind: "range" as const, ...request })),
    fc.record({ kind: fc.constant("transaction" as const), transaction: tie("transaction") }),
  ),
}));

/** A command, and how its reply follows from the model after it. */
interface Step {
  readonly write: Write;
  readonly read: Read<unknown>;
  readonly expected: (outcome: Outcome, model: StoreModel) => unknown;
}

const transact = (transaction: Transaction): Step => ({
  write: (command) => calls.encodeTransaction(command, transaction),
  read: calls.readTransactionReply,
  expected: ({ succeeded, replies }, { revision }) => ({ revision, succeeded, replies }),
});
const only = (operation: Operation): Transaction => ({ compare: [], success: [operation], failure: [] });
const withRevision = (write: Write): Step => ({
  write,
  read: calls.readStoreRevision,
  expected: (_, { revision }) => revision,
});
const withLease = (write: Write): Step => ({
  write,
  read: calls.readLease,
  expected: ({ lease: id }) => ({ id, ttlSeconds: 10, remainingSeconds: 10, keys: [] }),
});

/** Random transactions seldom read what they have just written. */
const writesAndReads = fc.tuple(puts, requests).map(([put, request]): Transaction => {
  const read = { kind: "range", ...request, key: bytes("a"), end: bytes("\0"), revision: 0 } as const;
  return { compare: [], success: [read, put, read], failure: [] };
});

const steps = fc
  .oneof(
    { arbitrary: writesAndReads.map(transact), weight: 2 },
    { arbitrary: transactions.map(transact), weight: 6 },
    { arbitrary: puts.map(only).map(transact), weight: 6 },
    { arbitrary: leaseIds.map((id) => withLease((command) => calls.encodeGrant(command, id, 10))), weight: 3 },
    leaseIds.map((id) => withLease((command) => calls.encodeRenew(command, id))),
    leaseIds.map((id) => withRevision((command) => calls.encodeRevoke(command, id))),
    fc
      .tuple(leaseIds, fc.nat({ max: 3 }))
      .map((lease) => withRevision((command) => calls.encodeExpire(command, ...lease))),
    numbers.map((revision) => withRevision((command) => calls.encodeCompact(command, revision + 1))),
  )
  // A failure shows the commands instead of the functions.
  .map((step) => ({ ...step, [fc.toStringMethod]: () => fc.stringify(readCommand(written(step.write))) }));

function expectRange(store: Store, model: StoreModel, request: PageRequest): void {
  const command = readCommand(written(transact(only({ kind: "range", ...request })).write));
  const { refusal, replies } = model.apply(command, 0);
  const page = store.query((query) => calls.encodeRange(query, request), calls.readRangePage);
  expect(plain(page)).toEqual(refusal ?? { ...replies?.[0], kind: undefined, endsEarly: false });
}

function expectLeases(store: Store, model: StoreModel): void {
  const ids = [...model.leases.keys()].sort((one, other) => Number(one - other));
  expect(store.query(calls.encodeLeases, calls.readLeases)).toEqual(ids);
  for (const id of ids) {
    const held = model.range({ key: "", end: "\0" }).filter(({ lease }) => lease === id);
    const lease = store.query((query) => calls.encodeLease(query, id, true), calls.readLease);
    expect(plain(lease)).toMatchObject({ keys: held.map(({ key }) => key) });
  }
}

function expectChanges(store: Store, model: StoreModel, range: KeyRange): void {
  const request = { ...range, from: { slot: store.oldest, index: 0 }, previous: true };
  const watched = { key: byteString(range.key), end: range.end && byteString(range.end) };
  const changes = model
    .changesAfter(store.oldest - 1)
    .filter(({ key }) => contains(watched, key))
    .map(({ revision, key, before, after }) => ({
      revision,
      kind: after ? "put" : "delete",
      record: after ?? { key, value: "", createRevision: 0, modRevision: revision, version: 0, lease: 0n },
      previous: before,
    }));
  const page = store.query((query) => calls.encodeHistory(query, request), calls.readHistory);
  expect(plain(page)).toEqual(expect.objectContaining({ changes, next: { slot: model.revision + 1, index: 0 } }));
}

test("the store answers like the model, now and for the past, also after restarts from snapshots", () => {
  const starts = fc.record({
    slot: fc.constantFrom(3, 5, 1000),
    hasKey: fc.boolean(),
    keptChanges: fc.constantFrom(1, 7, 100_000),
  });
  const runs = fc.array(fc.tuple(steps, requests, fc.nat({ max: 4 })), { maxLength: 40, size: "max" });
  const property = fc.property(starts, runs, ranges, ({ slot, hasKey, keptChanges }, run, watched) => {
    // The other store is never restarted.
    const store = new Store();
    const other = new Store();
    const model = new StoreModel(false);
    const put: Write = (command) => calls.encodePut(command, "a", "before");
    for (const write of hasKey ? [put, calls.encodeBegin] : [calls.encodeBegin]) {
      for (const each of [store, other]) each.apply(write, calls.readOk, slot);
      model.apply(readCommand(written(write)), slot);
    }
    const retain: Write = (command) => calls.encodeRetain(command, { changes: keptChanges, sizeBytes: 1e6 });
    for (const each of [store, other]) each.apply(retain, calls.readStoreRevision);
    for (const [{ write, read, expected }, request, choice] of run) {
      const outcome = model.apply(readCommand(written(write)), slot);
      for (const each of [store, other])
        expect(plain(each.apply(write, read))).toEqual(outcome.refusal ?? expected(outcome, model));
      // The store also compacts by itself, when it has more changes than it must keep.
      if (model.changes.length > keptChanges) model.apply({ kind: "compact", revision: store.oldest }, slot);
      if (choice === 0) store.restart();
      expectRange(store, model, choice < 3 ? request : { ...request, revision: Math.max(0, model.revision - choice) });
    }
    expectLeases(store, model);
    expectChanges(store, model, watched);
    expect(store.saved().equals(other.saved())).toBe(true);
  });
  fc.assert(property, { numRuns: 150 });
});

test("a snapshot contains every key, even after many versions of other keys", () => {
  const store = new Store();
  store.apply(calls.encodeBegin, calls.readOk, 3);
  for (const [index, key] of [..."a".repeat(100), ..."bcd"].entries()) {
    store.apply((command) => calls.encodePut(command, key, String(index)), calls.readOk);
  }
  store.restart();
  const page = store.query(
    (query) => calls.encodeRange(query, { key: bytes("a"), end: bytes("e") }),
    calls.readRangePage,
  );
  expect(plain(page)).toMatchObject({ records: [..."abcd"].map((key) => ({ key })) });
});
