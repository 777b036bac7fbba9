/**
 * The transactions and ranges of the store in bytes:
 *
 *     transaction    count u32 | comparisons | count u32 | operations on success | count u32 | operations on failure
 *     comparison     key range | target u8 | relation u8 | operand: bytes for a value, else a number
 *     put            0 u8 | key bytes | value bytes | flags u8 | lease number, or milliseconds to live
 *     delete         1 u8 | key range | flags u8
 *     range          2 u8 | range request
 *     transaction    3 u8 | transaction
 *
 *     key range      key bytes | 0 or 1: it has an end | end bytes, if so
 *     range request  key range | flags u8 | order u8 | revision, limit, skipped, least and most of the revision of the last
 *                    change, and of the creation: an integer each
 *
 * `bytes` are a length of 4 bytes and the bytes; a `number` is one of 64 bits.
 */
import { DecodeError, type ByteReader, type ByteWriter } from "@synod/wire";
import { keyData, largeValueData } from "./data.ts";
import type { Comparison, KeyRange, Operation, OrderBy, PutOperation, RangeRequest, Transaction } from "./types.ts";

export const targets = ["value", "version", "createRevision", "modRevision", "lease", "lock", "signedLease"] as const;
export const relations = ["equal", "notEqual", "greater", "less"] as const;
export const orders = [
  "key",
  "version",
  "createRevision",
  "modRevision",
  "value",
] as const satisfies readonly OrderBy[];

const operationKind = { put: 0, delete: 1, range: 2, transaction: 3 } as const;
const putFlag = { previous: 1, keepValue: 2, keepLease: 4, hasTtl: 8 } as const;
const rangeFlag = { keysOnly: 1, countOnly: 2, descending: 4, isContinued: 8, isUncounted: 16 } as const;

/** The limit for transactions within transactions. More levels could exhaust the stack of a replica. */
const maxNested = 128;
/** The largest number of operations in a transaction, including nested ones. */
export const maxOperations = 4096;
/** The longest lease that etcd grants, so that a key can be exported to it. */
const maxTtlMs = 9_000_000_000_000;

/** The number of operations that were read so far. */
interface Taken {
  operations: number;
}

/** Requests one page of a range. */
export interface PageRequest extends RangeRequest {
  /** Skips this many records, in the requested order. */
  readonly skip?: number | undefined;
  /** An earlier page or a transaction holds the revision, so it may be read even if it is compacted. Only for queries. */
  readonly isContinued?: boolean | undefined;
  /** The page also sees this many changes of the next revision, as an operation within a transaction did. Only for queries. */
  readonly changes?: number | undefined;
}

export interface PageQuery extends PageRequest {
  /** The reader has the count of the first page, so this one may give 0. Earlier releases ignore the flag, and so do commands. */
  readonly isUncounted?: boolean | undefined;
}

/** @throws LimitError, TypeError, RangeError */
export function writeTransaction(writer: ByteWriter, { compare, success, failure }: Transaction, depth = 1): void {
  if (depth > maxNested) throw new RangeError(`transaction: expected at most ${maxNested} within each other`);
  writer.u32(compare.length);
  for (const each of compare) writeComparison(writer, each);
  writeOperations(writer, success, depth);
  writeOperations(writer, failure, depth);
}

function writeOperations(writer: ByteWriter, operations: readonly Operation[], depth: number): void {
  writer.u32(operations.length);
  for (const each of operations) writeOperation(writer, each, depth);
}

/** Keys and values are views of the source. @throws DecodeError */
export function readTransaction(reader: ByteReader, depth = 1, taken: Taken = { operations: 0 }): Transaction {
  if (depth > maxNested) throw new DecodeError("transaction", reader.offset, `at most ${maxNested} within each other`);
  const compare = readList(reader, "comparisons", readComparison);
  const read = (): Operation => {
    taken.operations += 1;
    if (taken.operations > maxOperations)
      throw new DecodeError("operations", reader.offset, `at most ${maxOperations}`);
    return readOperation(reader, depth, taken);
  };
  return { compare, success: readList(reader, "operations", read), failure: readList(reader, "operations", read) };
}

function writeComparison(writer: ByteWriter, comparison: Comparison): void {
  const { target, is, operand } = comparison;
  writeKeyRange(writer, comparison);
  writer.u8(indexOf(targets, target, "target"));
  writer.u8(indexOf(relations, is, "is"));
  if (target === "value") writer.bytes(largeValueData(operand as Uint8Array, "operand"));
  else if (typeof operand === "object") throw new TypeError(`operand: expected a number for ${target}, got bytes`);
  else writeNumber(writer, BigInt(operand), "operand");
}

function readComparison(reader: ByteReader): Comparison {
  const range = readKeyRange(reader);
  const target = named(targets, reader, "target");
  const is = named(relations, reader, "relation");
  const operand = target === "value" ? reader.bytes("operand") : readNumber(reader, "operand");
  return { ...range, target, is, operand };
}

function writeOperation(writer: ByteWriter, operation: Operation, depth: number): void {
  writer.u8(operationKind[operation.kind]);
  switch (operation.kind) {
    case "put": {
      const { key, value, lease = 0n, ttlMs, previous, keepValue, keepLease } = operation;
      writer.bytes(keyData(key));
      writer.bytes(keepValue === true ? new Uint8Array(0) : largeValueData(value));
      writer.u8(
        bit(putFlag.previous, previous, "previous") |
          bit(putFlag.keepValue, keepValue, "keepValue") |
          bit(putFlag.keepLease, keepLease, "keepLease") |
          (ttlMs === undefined ? 0 : putFlag.hasTtl),
      );
      return writeNumber(writer, ttlMs === undefined ? lease : wholeTtlOf(operation), "lease");
    }
    case "delete":
      writeKeyRange(writer, operation);
      return writer.u8(bit(1, operation.previous, "previous"));
    case "range":
      return writeRange(writer, operation);
    case "transaction":
      return writeTransaction(writer, operation.transaction, depth + 1);
  }
}

function wholeTtlOf({ ttlMs, lease, keepLease }: PutOperation): bigint {
  if (lease || keepLease) throw new TypeError("put: expected ttlMs or lease, got both");
  if (typeof ttlMs === "number" && ttlMs > 0 && ttlMs <= maxTtlMs) return BigInt(Math.ceil(ttlMs));
  throw new RangeError(`ttlMs: expected a number above 0 and up to ${maxTtlMs}, got the ${typeof ttlMs} ${ttlMs}`);
}

function readOperation(reader: ByteReader, depth: number, taken: Taken): Operation {
  const at = reader.offset;
  const kind = reader.u8("operation");
  switch (kind) {
    case operationKind.put: {
      const key = reader.bytes("key");
      const value = reader.bytes("value");
      const flag = reader.u8("flags");
      const number = readNumber(reader, "lease");
      const hasTtl = (flag & putFlag.hasTtl) !== 0;
      return {
        kind: "put",
        key,
        value,
        previous: (flag & putFlag.previous) !== 0,
        keepValue: (flag & putFlag.keepValue) !== 0,
        keepLease: (flag & putFlag.keepLease) !== 0,
        lease: hasTtl ? 0n : number,
        ttlMs: hasTtl ? Number(number) : undefined,
      };
    }
    case operationKind.delete:
      return { kind: "delete", ...readKeyRange(reader), previous: reader.flag("previous") };
    case operationKind.range:
      return { kind: "range", ...readRange(reader) };
    case operationKind.transaction:
      return { kind: "transaction", transaction: readTransaction(reader, depth + 1, taken) };
    default:
      throw new DecodeError("operation", at, `0 to ${operationKind.transaction}, got ${kind}`);
  }
}

/** @throws LimitError, TypeError, RangeError */
export function writeRange(writer: ByteWriter, request: PageQuery): void {
  const { keysOnly, countOnly, order, isContinued, isUncounted } = request;
  writeKeyRange(writer, request);
  writer.u8(
    bit(rangeFlag.keysOnly, keysOnly, "keysOnly") |
      bit(rangeFlag.countOnly, countOnly, "countOnly") |
      bit(rangeFlag.descending, order?.descending, "descending") |
      bit(rangeFlag.isContinued, isContinued, "isContinued") |
      bit(rangeFlag.isUncounted, isUncounted, "isUncounted"),
  );
  writer.u8(order === undefined ? 0 : indexOf(orders, order.by ?? "key", "order"));
  const at = writer.reserve(7 * 8);
  writer.memory.fill(0, at, writer.length);
  // Most of them are not set.
  const { revision = 0, limit = 0, skip = 0, minModRevision = 0, maxModRevision = 0 } = request;
  const { minCreateRevision = 0, maxCreateRevision = 0 } = request;
  if (revision !== 0) setInteger(writer, at, revision, "revision");
  if (limit !== 0) setInteger(writer, at + 8, limit, "limit");
  if (skip !== 0) setInteger(writer, at + 16, skip, "skip");
  if (minModRevision !== 0) setInteger(writer, at + 24, minModRevision, "minModRevision");
  if (maxModRevision !== 0) setInteger(writer, at + 32, maxModRevision, "maxModRevision");
  if (minCreateRevision !== 0) setInteger(writer, at + 40, minCreateRevision, "minCreateRevision");
  if (maxCreateRevision !== 0) setInteger(writer, at + 48, maxCreateRevision, "maxCreateRevision");
}

function setInteger(writer: ByteWriter, at: number, value: number, field: string): void {
  if (Number.isSafeInteger(value) && value >= 0) return writer.setInteger(at, value);
  throw new RangeError(`${field}: expected an integer from 0, got the ${typeof value} ${value}`);
}

export function readRange(reader: ByteReader): PageQuery {
  const { key, end } = readKeyRange(reader);
  const flag = reader.u8("flags");
  const by = named(orders, reader, "order");
  return {
    key,
    end,
    keysOnly: (flag & rangeFlag.keysOnly) !== 0,
    countOnly: (flag & rangeFlag.countOnly) !== 0,
    isContinued: (flag & rangeFlag.isContinued) !== 0,
    isUncounted: (flag & rangeFlag.isUncounted) !== 0,
    order: { by, descending: (flag & rangeFlag.descending) !== 0 },
    revision: reader.integer("revision"),
    limit: reader.integer("limit"),
    skip: reader.integer("skipped"),
    minModRevision: reader.integer("least revision of the last change"),
    maxModRevision: reader.integer("most revision of the last change"),
    minCreateRevision: reader.integer("least revision of the creation"),
    maxCreateRevision: reader.integer("most revision of the creation"),
  };
}

/** @throws LimitError, TypeError */
export function writeKeyRange(writer: ByteWriter, { key, end }: KeyRange): void {
  writer.bytes(keyData(key));
  writer.u8(end === undefined ? 0 : 1);
  if (end !== undefined) writer.bytes(keyData(end, "end"));
}

export function readKeyRange(reader: ByteReader): KeyRange {
  const key = reader.bytes("key");
  return reader.flag("has an end") ? { key, end: reader.bytes("end") } : { key };
}

/** A number of 64 bits that is not negative. @throws RangeError */
export function writeNumber(writer: ByteWriter, value: bigint, field: string): void {
  if (value === 0n) return writer.integer(0);
  if (typeof value !== "bigint")
    throw new TypeError(`${field}: expected a bigint, got a value of type ${typeof value}`);
  if (BigInt.asUintN(64, value) !== value)
    throw new RangeError(`${field}: expected an integer of 64 bits from 0, got ${value}`);
  const at = writer.reserve(8);
  writer.numbers.setBigUint64(at, value, true);
}

export function readNumber(reader: ByteReader, field: string): bigint {
  const low = reader.u32(field);
  return numberOf(low, reader.u32(field));
}

/** Joins the two halves of a number. */
export function numberOf(low: number, high: number): bigint {
  if (high === 0) return low === 0 ? 0n : BigInt(low);
  return (BigInt(high) << 32n) | BigInt(low);
}

function readList<Item>(reader: ByteReader, field: string, read: (reader: ByteReader) => Item): Item[] {
  const items: Item[] = [];
  for (let left = reader.u32(field); left > 0; left--) items.push(read(reader));
  return items;
}

/** A caller who passes `"true"` or 1 must not get the opposite. */
function bit(flag: number, isSet: unknown, field: string): number {
  if (isSet === true) return flag;
  if (!isSet) return 0;
  throw new TypeError(`${field}: expected true or false, got the ${typeof isSet} ${String(isSet)}`);
}

function indexOf<Name extends string>(names: readonly Name[], name: Name, field: string): number {
  const index = names.indexOf(name);
  if (index === -1) throw new RangeError(`${field}: expected ${names.join(", ")}, got ${String(name)}`);
  return index;
}

function named<Name extends string>(names: readonly Name[], reader: ByteReader, field: string): Name {
  const at = reader.offset;
  const name = names[reader.u8(field)];
  if (name === undefined) throw new DecodeError(field, at, names.join(", "));
  return name;
}
