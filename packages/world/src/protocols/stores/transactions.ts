/** Draws transactions of every kind, including those that the store must refuse. */
import type { Comparison, KeyRange, Operation, RangeRequest, Transaction } from "@synod/store/internal";
import type { Randomness } from "../../base/randomness.ts";

const encoder = new TextEncoder();
const keys = ["s/a", "s/b", "s/c", "s/ca"].map((key) => encoder.encode(key));
const ends = ["s/b", "s/c", "s/d"].map((key) => encoder.encode(key));
/** All keys that such transactions write. */
const allKeys: KeyRange = { key: encoder.encode("s/"), end: encoder.encode("t") };

/** What a client knows. Its leases may have ended, and its revision may be compacted. */
export interface Knowledge {
  readonly leases: readonly bigint[];
  readonly revision: number;
  /** A value that nobody else writes. */
  readonly value: Uint8Array;
}

export function drawTransaction(randomness: Randomness, known: Knowledge, depth = 0): Transaction {
  const some = <Item>(max: number, draw: () => Item): Item[] =>
    Array.from({ length: randomness.integer(0, max) }, draw);
  const operation = (): Operation => drawOperation(randomness, known, depth);
  return {
    compare: some(2, () => drawComparison(randomness, known)),
    success: some(3, operation),
    failure: some(2, operation),
  };
}

/** Deletes one key and puts others, so a full store may have room for it only because of the delete. */
export function drawExchange(randomness: Randomness, value: Uint8Array): Transaction {
  const success = randomness
    .sample(keys, randomness.integer(2, 3))
    .map((key, index): Operation => (index === 0 ? { kind: "delete", key } : { kind: "put", key, value }));
  return { compare: [], success, failure: [] };
}

function drawRange(randomness: Randomness): KeyRange {
  return { key: randomness.pick(keys), end: randomness.chance(0.3) ? randomness.pick(ends) : undefined };
}

function drawRangeRequest(randomness: Randomness, { revision }: Knowledge): RangeRequest {
  const recent = (): number => Math.max(0, revision - randomness.integer(0, randomness.pick([3, 30])));
  const bound = (): number => (randomness.chance(0.1) ? recent() : 0);
  const by = randomness.pick(["key", "key", "version", "createRevision", "modRevision", "value"] as const);
  return {
    ...(randomness.chance(0.5) ? drawRange(randomness) : allKeys),
    revision: randomness.pick([0, 0, 0, recent(), recent(), revision + 20]),
    limit: randomness.pick([0, 0, 1, 2]),
    order: { by, descending: randomness.chance(0.3) },
    keysOnly: randomness.chance(0.2),
    countOnly: randomness.chance(0.1),
    ...{ minModRevision: bound(), maxModRevision: bound(), minCreateRevision: bound(), maxCreateRevision: bound() },
  };
}

function drawComparison(randomness: Randomness, { leases, revision, value }: Knowledge): Comparison {
  const target = randomness.pick(["value", "version", "createRevision", "modRevision", "lease"] as const);
  const recent = Math.max(0, revision - randomness.integer(0, 5));
  const operands = {
    value,
    version: randomness.integer(0, 3),
    createRevision: recent,
    modRevision: recent,
    lease: randomness.pick([0n, ...leases]),
  };
  const is = randomness.pick(["equal", "notEqual", "greater", "less"] as const);
  return { ...drawRange(randomness), target, is, operand: operands[target] };
}

function drawOperation(randomness: Randomness, known: Knowledge, depth: number): Operation {
  const kind = randomness.pick(["put", "put", "put", "delete", "range", "transaction"] as const);
  if (kind === "transaction" && depth < 2) return { kind, transaction: drawTransaction(randomness, known, depth + 1) };
  if (kind === "delete") return { kind, ...drawRange(randomness), previous: randomness.chance(0.5) };
  if (kind === "range") return { kind, ...drawRangeRequest(randomness, known) };
  const keepValue = randomness.chance(0.1);
  const keepLease = randomness.chance(0.1);
  return {
    kind: "put",
    key: randomness.pick(keys),
    value: known.value,
    lease: randomness.pick([0n, 0n, ...known.leases]),
    previous: randomness.chance(0.5),
    keepValue,
    keepLease,
  };
}
