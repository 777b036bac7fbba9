/**
 * The store refuses keys and bounds of ranges that are longer than 1 KiB, but clients of etcd may ask for them. Such a
 * key does not exist, and such a bound can be replaced by a shorter one that selects the same keys.
 */
import type { EtcdStore, KeyRange, Operation, Transaction } from "./store.ts";

const mostKeyBytes = 1024;
const noKeys = { key: Uint8Array.of(1), end: Uint8Array.of(1) };
const openEnd = Uint8Array.of(0);

/** A store that reads, compares, deletes and watches with bounds of any length. It still refuses to put a long key. */
export function withLongBounds(store: EtcdStore): EtcdStore {
  return {
    range: (request, options) => store.range(shortened(request), options),
    transact: (transaction, options) =>
      store.transact(hasLongBound(transaction) ? shortenedTransaction(transaction) : transaction, options),
    changes: (options) => store.changes(shortened(options)),
    compact: (...given) => store.compact(...given),
    grantLease: (...given) => store.grantLease(...given),
    revokeLease: (...given) => store.revokeLease(...given),
    renewLease: (...given) => store.renewLease(...given),
    lease: (...given) => store.lease(...given),
    leases: (...given) => store.leases(...given),
  };
}

function isLong({ key, end }: KeyRange): boolean {
  return key.length > mostKeyBytes || (end !== undefined && end.length > mostKeyBytes);
}

function hasLongBound({ compare, success, failure }: Transaction): boolean {
  return compare.some(isLong) || success.some(isLongOperation) || failure.some(isLongOperation);
}

function isLongOperation(operation: Operation): boolean {
  return operation.kind === "transaction" ? hasLongBound(operation.transaction) : isLong(operation);
}

function shortenedTransaction({ compare, success, failure }: Transaction): Transaction {
  return {
    compare: compare.map(shortened),
    success: success.map(shortenedOperation),
    failure: failure.map(shortenedOperation),
  };
}

function shortenedOperation(operation: Operation): Operation {
  if (operation.kind === "put") return operation;
  if (operation.kind !== "transaction") return shortened(operation);
  return { kind: "transaction", transaction: shortenedTransaction(operation.transaction) };
}

function shortened<Request extends KeyRange>(request: Request): Request {
  if (!isLong(request)) return request;
  const key = firstKeyFrom(request.key);
  if (request.end === undefined || key === undefined) return { ...request, ...noKeys };
  return { ...request, key, end: firstKeyFrom(request.end) ?? openEnd };
}

/** The first key that the store can contain and that is not before the bound; undefined if there is none. */
function firstKeyFrom(bound: Uint8Array): Uint8Array | undefined {
  if (bound.length <= mostKeyBytes) return bound;
  const last = bound.subarray(0, mostKeyBytes).findLastIndex((byte) => byte < 0xff);
  if (last < 0) return undefined;
  return Uint8Array.from(bound.subarray(0, last + 1), (byte, index) => (index === last ? byte + 1 : byte));
}
