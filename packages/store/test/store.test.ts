import { ByteReader, ByteWriter } from "@synod/wire";
import fc from "fast-check";
import { expect, test } from "vitest";
import {
  encodeBegin,
  encodeCompact,
  encodeDelete,
  encodeExpire,
  encodeGrant,
  encodeHistory,
  encodeLease,
  encodeLeases,
  encodePut,
  encodeRange,
  encodeRenew,
  encodeRetain,
  encodeRevoke,
  encodeTransaction,
  KeyValueMachine,
  readHistory,
  readInteger,
  readLease,
  readLeases,
  readOk,
  readRangePage,
  readStoreRevision,
  readTransactionReply,
  StoreError,
  type Comparison,
  type HistoryPage,
  type HistoryRequest,
  type KeyRange,
  type LeaseRecord,
  type Operation,
  type PageRequest,
  type RangePage,
  type Retention,
  type Transaction,
  type TransactionReply,
} from "../src/internal.ts";
import { bytes, StoreModel, text } from "./store-model.ts";

class Store {
  machine = new KeyValueMachine();

  begin = (slot: number): void => this.#ask("apply", encodeBegin, readOk, slot);
  put = (key: string, value: string): void => this.#ask("apply", (c) => encodePut(c, key, value), readOk);
  delete = (key: string): number => this.#ask("apply", (c) => encodeDelete(c, key), readInteger);
  transact = (transaction: Transaction): TransactionReply =>
    this.#ask("apply", (c) => encodeTransaction(c, transaction), readTransactionReply);
  range = (request: PageRequest): RangePage => this.#ask("query", (q) => encodeRange(q, request), readRangePage);
  compact = (revision: number): number => this.#ask("apply", (c) => encodeCompact(c, revision), readStoreRevision);
  retain = (retention: Retention): number => this.#ask("apply", (c) => encodeRetain(c, retention), readStoreRevision);
  grant = (id: bigint): LeaseRecord => this.#ask("apply", (c) => encodeGrant(c, id, 10), readLease);
  revoke = (id: bigint): number => this.#ask("apply", (c) => encodeRevoke(c, id), readStoreRevision);
  renew = (id: bigint): LeaseRecord => this.#ask("apply", (c) => encodeRenew(c, id), readLease);
  expire = (id: bigint, renewal: number): number =>
    this.#ask("apply", (c) => encodeExpire(c, id, renewal), readStoreRevision);
  lease = (id: bigint): LeaseRecord => this.#ask("query", (q) => encodeLease(q, id, true), readLease);
  leases = (): readonly bigint[] => this.#ask("query", encodeLeases, readLeases);
  history = (request: HistoryRequest): HistoryPage => this.#ask("query", (q) => encodeHistory(q, request), readHistory);

  restart(): void {
    const saved = [...this.machine.snapshot()].map((part) => part.slice());
    this.machine = new KeyValueMachine();
    this.machine.restore(saved);
  }

  saved(): Buffer {
    return Buffer.concat([...this.machine.snapshot()]);
  }

  #ask<Reply>(
    how: "apply" | "query",
    write: (asked: ByteWriter) => void,
    read: (reply: ByteReader) => Reply,
    slot?: number,
  ): Reply {
    const [asked, reply] = [new ByteWriter(), new ByteWriter()];
    write(asked);
    if (how === "apply") this.machine.apply(new ByteReader(asked.take()), reply, slot);
    else this.machine.query(new ByteReader(asked.take()), reply);
    const reader = new ByteReader(reply.take());
    const result = read(reader);
    reader.end("reply");
    return result;
  }
}

const keys = fc.constantFrom("a", "aa", "ab", "b", "c").map(bytes);
const values = fc.constantFrom("", "1", "2", "long".repeat(20)).map(bytes);
const ranges: fc.Arbitrary<KeyRange> = fc.oneof(
  keys.map((key) => ({ key })),
  fc.tuple(keys, fc.constantFrom("\0", "a", "ab", "b", "d").map(bytes)).map(([key, end]) => ({ key, end })),
);
const numbers = fc.nat({ max: 12 });
const comparisons: fc.Arbitrary<Comparison> = fc.oneof(
  fc
    .record({ target: fc.constant("value" as const), operand: values })
    .chain((rest) => ranges.map((range) => ({ ...range, ...rest, is: "equal" as const }))),
  fc
    .tuple(
      ranges,
      fc.constantFrom("version" as const, "createRevision", "modRevision", "lease"),
      fc.constantFrom("equal" as const, "notEqual", "greater", "less"),
      numbers,
    )
    .map(([range, target, is, operand]) => ({ ...range, target, is, operand })),
);
const requests: fc.Arbitrary<PageRequest> = fc
  .tuple(
    ranges,
    fc.record(
      {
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
const { transaction: transactions } = fc.letrec<{ transaction: Transaction; operation: Operation }>((tie) => ({
  transaction: fc.record({
    compare: fc.array(comparisons, { maxLength: 2 }),
    success: fc.array(tie("operation"), { maxLength: 4 }),
    failure: fc.array(tie("operation"), { maxLength: 2 }),
  }),
  operation: fc.oneof(
    { depthSize: "small" },
    fc.record({ kind: fc.constant("put" as const), key: keys, value: values, previous: fc.boolean() }),
    ranges.map((range) => ({ kind: "delete" as const, ...range, previous: true })),
    requests.map((request) => ({ kind: "range" as const, ...request })),
    fc.record({ kind: fc.constant("transaction" as const), transaction: tie("transaction") }),
  ),
}));

test("the store answers like the simple model, now and for the past, also after restarts from snapshots", () => {
  fc.assert(
    fc.property(
      fc.array(fc.tuple(transactions, requests, fc.nat({ max: 5 })), { maxLength: 20 }),
      fc.constantFrom(3, 1000),
      (steps, slot) => {
        const [store, other] = [new Store(), new Store()];
        if (slot > 100) for (const each of [store, other]) each.put("a", "before");
        for (const each of [store, other]) each.begin(slot);
        const first = slot > 100 ? slot : 1;
        const model = new StoreModel(first, store.range({ key: bytes("a") }).records);
        for (const [transaction, request, choice] of steps) {
          let expected: TransactionReply | undefined;
          try {
            const reply = store.transact(transaction);
            expected = model.transact(transaction);
            expect(reply).toEqual(expected);
          } catch (failure) {
            if (!(failure instanceof StoreError)) throw failure;
            expect(failure.reason).toBe("duplicateKey");
          }
          if (expected !== undefined) other.transact(transaction);
          if (choice === 0) store.restart();
          const revision = choice < 3 ? undefined : Math.max(first, model.revision - choice);
          const { endsEarly, ...reply } = store.range({ ...request, revision });
          expect(endsEarly).toBe(false);
          expect(reply).toEqual(model.range({ ...request, revision }));
        }
        expect(store.saved().equals(other.saved())).toBe(true);
      },
    ),
    { numRuns: 150 },
  );
});

/** The reason of a refusal, in place of an answer. */
function outcome<Answer>(act: () => Answer): Answer | string {
  try {
    return act();
  } catch (failure) {
    if (!(failure instanceof StoreError)) throw failure;
    return failure.reason;
  }
}

const leaseIds = fc.constantFrom(1n, 2n, 2n ** 40n);
const leaseSteps = fc.oneof(
  fc.record({
    kind: fc.constant("put" as const),
    key: keys,
    value: values,
    lease: fc.oneof(fc.constant(0n), leaseIds),
    keepValue: fc.boolean(),
    keepLease: fc.boolean(),
  }),
  fc.record({ kind: fc.constantFrom("grant" as const, "revoke", "renew", "expire"), id: leaseIds }),
  ranges.map((range) => ({ kind: "delete" as const, ...range })),
  fc.record({ kind: fc.constant("compact" as const), back: fc.nat({ max: 8 }) }),
);

test("leases end with their keys, and each remaining change is reported once, also after restarts from snapshots", () => {
  fc.assert(
    fc.property(
      fc.array(fc.tuple(leaseSteps, fc.nat({ max: 4 })), { maxLength: 40 }),
      ranges,
      fc.constantFrom(1, 7, 100_000),
      (steps, range, keptChanges) => {
        const [store, other] = [new Store(), new Store()];
        const model = new StoreModel(1);
        for (const each of [store, other]) each.begin(3);
        for (const each of [store, other]) each.retain({ changes: keptChanges, sizeBytes: 1e6 });
        for (const [step, choice] of steps) {
          const act = (on: Store): unknown => {
            if (step.kind === "compact") return on.compact(Math.max(1, model.revision - step.back));
            if (step.kind === "expire") return on.expire(step.id, 2);
            if ("id" in step) return on[step.kind](step.id);
            return on.transact({ compare: [], success: [step], failure: [] });
          };
          const done = outcome(() => act(store));
          expect(outcome(() => act(other))).toEqual(done);
          const before = model.now;
          if (done === "compacted") expect(step.kind).toBe("compact");
          else if (step.kind === "put" || step.kind === "delete") {
            const hasLease =
              step.kind === "delete" || step.keepLease || step.lease === 0n || model.leases.has(step.lease);
            const isThere = step.kind === "delete" || before.has(text(step.key)) || !(step.keepValue || step.keepLease);
            if (!isThere) expect(done).toBe("noKey");
            else if (!hasLease) expect(done).toBe("noLease");
            else expect(done).toEqual(model.transact({ compare: [], success: [step], failure: [] }));
          } else if (step.kind === "grant") {
            expect(done).toEqual(
              model.leases.has(step.id)
                ? "leaseExists"
                : { id: step.id, ttlSeconds: 10, remainingSeconds: 10, keys: [] },
            );
            if (done !== "leaseExists") model.leases.set(step.id, (model.renewals += 1));
          } else if (step.kind === "renew") {
            expect(done).toEqual(
              model.leases.has(step.id) ? { id: step.id, ttlSeconds: 10, remainingSeconds: 10, keys: [] } : "noLease",
            );
            if (done !== "noLease") model.leases.set(step.id, (model.renewals += 1));
          } else if (step.kind === "revoke" || (step.kind === "expire" && model.leases.get(step.id) === 2)) {
            if (!model.leases.has(step.id)) expect(done).toBe("noLease");
            else expect(done).toBe(model.end(step.id));
          }
          if (choice === 0) store.restart();
        }
        expect(store.leases()).toEqual([...model.leases.keys()].sort((one, next) => Number(one - next)));
        for (const id of model.leases.keys()) {
          const held = [...model.now.values()].filter(({ lease }) => lease === id).map(({ key }) => key);
          expect(store.lease(id).keys).toEqual(held.sort((one, next) => Buffer.compare(one, next)));
        }
        const told = outcome(() => store.history({ ...range, from: { slot: 1, index: 0 }, previous: true }));
        const oldest = typeof told === "string" ? oldestOf(store) : 1;
        const changes = store.history({ ...range, from: { slot: oldest, index: 0 }, previous: true });
        expect(changes.next).toEqual({ slot: model.revision + 1, index: 0 });
        const expected = Array.from({ length: model.revision + 1 - oldest }, (_, index) =>
          model.changesOf(oldest + index, range),
        );
        const inOrder = changes.changes.toSorted(
          (one, next) => one.revision - next.revision || Buffer.compare(one.record.key, next.record.key),
        );
        expect(inOrder).toEqual(expected.flat());
        expect(store.saved().equals(other.saved())).toBe(true);
      },
    ),
    { numRuns: 300 },
  );
});

/** The oldest available revision, from the refusal of an older one. */
function oldestOf(store: Store): number {
  try {
    store.history({ key: bytes("a"), from: { slot: 1, index: 0 } });
    return 1;
  } catch (failure) {
    if (!(failure instanceof StoreError)) throw failure;
    return failure.revision;
  }
}

test("a snapshot contains every key, even after many versions of other keys", () => {
  const store = new Store();
  store.begin(3);
  for (let count = 0; count < 100; count++) store.put("a", String(count));
  for (const key of ["b", "c", "d"]) store.put(key, "new");
  store.restart();
  expect(store.range({ key: bytes("a"), end: bytes("e") }).records.map(({ key }) => text(key))).toEqual([..."abcd"]);
});
