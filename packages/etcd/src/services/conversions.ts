/** Converts between the messages of etcd and the calls of the store. */
import type {
  Comparison,
  KeyRange,
  KeyRecord,
  Operation,
  OrderBy,
  Transaction,
  RangeRequest as StoreRange,
} from "@synod/store/internal";
import { codes, etcdError, GrpcError } from "../errors.ts";
import type { Compare, KeyValue, PutRequest, RangeRequest, RequestOp, TxnRequest } from "../messages/kv.ts";
import type { Draft, List, Message } from "../protobuf/message.ts";
import { stepCount } from "../scheduler.ts";

/** The largest number of operations in each list of a transaction, and of comparisons. */
const maxOperations = 128;

export function keyValueOf(record: KeyRecord): Draft<typeof KeyValue> {
  const { key, value, createRevision, modRevision, version, lease } = record;
  return { key, value, create_revision: createRevision, mod_revision: modRevision, version, lease };
}

/** Many records are converted only while they are encoded, which happens in steps. */
export function keyValuesOf(records: readonly KeyRecord[]): List<Draft<typeof KeyValue>> {
  if (records.length <= stepCount) return records.map(keyValueOf);
  return { length: records.length, at: (index) => records[index] && keyValueOf(records[index]) };
}

/** An empty end means that the range is a single key. */
export function keyRange({ key, range_end }: { readonly key: Uint8Array; readonly range_end: Uint8Array }): KeyRange {
  return range_end.length === 0 ? { key } : { key, end: range_end };
}

const orders = {
  KEY: "key",
  VERSION: "version",
  CREATE: "createRevision",
  MOD: "modRevision",
  VALUE: "value",
} as const satisfies Readonly<Record<string, OrderBy>>;

/** @throws GrpcError */
export function rangeOf(request: Message<typeof RangeRequest>): StoreRange {
  const { key, sort_order, sort_target, limit, revision } = request;
  if (key.length === 0) throw etcdError("emptyKey");
  if (sort_order === "unrecognized" || sort_target === "unrecognized") throw etcdError("invalidSortOption");
  const isDefault = sort_target === "KEY" && sort_order !== "DESCEND";
  // The store takes no negative numbers. As a minimum they exclude no key, and as a maximum all keys.
  const isEmpty = request.max_mod_revision < 0 || request.max_create_revision < 0;
  return {
    key,
    end: request.range_end.length === 0 ? undefined : request.range_end,
    order: isDefault ? undefined : { by: orders[sort_target], descending: sort_order === "DESCEND" },
    limit: Math.max(limit, 0),
    revision: Math.max(revision, 0),
    keysOnly: request.keys_only,
    countOnly: request.count_only,
    minModRevision: isEmpty ? unreached : Math.max(request.min_mod_revision, 0),
    maxModRevision: Math.max(request.max_mod_revision, 0),
    minCreateRevision: Math.max(request.min_create_revision, 0),
    maxCreateRevision: Math.max(request.max_create_revision, 0),
  };
}

/** No key has this revision or version. */
const unreached = Number.MAX_SAFE_INTEGER;

/** @throws GrpcError */
export function putOf(request: Message<typeof PutRequest>): Operation {
  const { key, value, lease, prev_kv, ignore_value, ignore_lease } = request;
  if (key.length === 0) throw etcdError("emptyKey");
  if (ignore_value && value.length > 0) throw etcdError("valueProvided");
  if (ignore_lease && lease !== 0n) throw etcdError("leaseProvided");
  return { kind: "put", key, value, lease, previous: prev_kv, keepValue: ignore_value, keepLease: ignore_lease };
}

/** @throws GrpcError */
export function deleteOf(request: { key: Uint8Array; range_end: Uint8Array; prev_kv: boolean }): Operation {
  if (request.key.length === 0) throw etcdError("emptyKey");
  return { kind: "delete", ...keyRange(request), ...(request.prev_kv ? { previous: true } : {}) };
}

/**
 * @param room how many operations a list may have; a nested transaction counts together with the outer ones
 * @throws GrpcError
 */
export function transactionOf({ compare, success, failure }: TxnRequest, room = maxOperations): Transaction {
  const longest = Math.max(compare.length, success.length, failure.length);
  if (longest > room) throw etcdError("tooManyOps");
  return {
    compare: compare.map(comparisonOf),
    success: success.map((operation) => operationOf(operation, room - longest)),
    failure: failure.map((operation) => operationOf(operation, room - longest)),
  };
}

function operationOf(operation: RequestOp, room: number): Operation {
  const { request_range, request_put, request_delete_range, request_txn } = operation;
  if ([request_range, request_put, request_delete_range, request_txn].filter(Boolean).length > 1)
    throw new GrpcError(codes.invalidArgument, "an operation of a transaction has several requests: expected one");
  if (request_range !== undefined) return { kind: "range", ...rangeOf(request_range) };
  if (request_put !== undefined) return putOf(request_put);
  if (request_delete_range !== undefined) return deleteOf(request_delete_range);
  if (request_txn !== undefined) return { kind: "transaction", transaction: transactionOf(request_txn, room) };
  throw etcdError("keyNotFound");
}

const relations = { EQUAL: "equal", NOT_EQUAL: "notEqual", GREATER: "greater", LESS: "less" } as const;

function comparisonOf(compare: Message<typeof Compare>): Comparison {
  if (compare.key.length === 0) throw etcdError("emptyKey");
  // In etcd, an unknown comparison always succeeds. Here it is refused, because the client certainly did not mean that.
  if (compare.result === "unrecognized" || compare.target === "unrecognized") throw etcdError("invalidSortOption");
  const is = relations[compare.result];
  const range = keyRange(compare);
  switch (compare.target) {
    case "VERSION":
      return { ...range, target: "version", ...numberCondition(is, compare.version) };
    case "CREATE":
      return { ...range, target: "createRevision", ...numberCondition(is, compare.create_revision) };
    case "MOD":
      return { ...range, target: "modRevision", ...numberCondition(is, compare.mod_revision) };
    case "VALUE":
      return { ...range, target: "value", is, operand: compare.value };
    case "LEASE":
      return { ...range, target: "signedLease", is, operand: compare.lease };
  }
}

/** The store takes no negative operand. Every revision and version is greater than one. */
function numberCondition(is: Comparison["is"], operand: number): Pick<Comparison, "is" | "operand"> {
  if (operand >= 0) return { is, operand };
  return { is: is === "greater" || is === "notEqual" ? "notEqual" : "equal", operand: unreached };
}
