/**
 * Clients of etcd may ask for keys and bounds of ranges of any length. A watch with a long bound asks the store for a wider range.
 * The store of an earlier release refuses more than 1 KiB in all calls. Such a key does not exist there, and such a bound can be
 * replaced by a shorter one that selects the same keys.
 */
import { isWithin } from "./ranges.ts";
import type { CallOptions, EtcdStore, KeyRange, Operation, StoreInternals, Transaction } from "./store.ts";

const maxKeyBytes = 1024;
const noKeys = { key: Uint8Array.of(1), end: Uint8Array.of(1) };
const openEnd = Uint8Array.of(0);

/** A store that reads, compares, deletes and watches with bounds of any length, even while it is an earlier one. */
export function withLongBounds(store: EtcdStore, internals: Pick<StoreInternals, "status"> | undefined): EtcdStore {
  if (internals === undefined) return store;
  /** Once a store is current, it remains so. */
  let isCurrent = false;
  const isEarlier = async (options: CallOptions | undefined): Promise<boolean> => {
    if ((await internals.status(options)).isCurrent) isCurrent = true;
    return !isCurrent;
  };
  return {
    range: (request, options) => {
      if (isCurrent || !isLong(request)) return store.range(request, options);
      const age = request.staleMs === undefined ? {} : { staleMs: request.staleMs };
      return isEarlier({ ...options, ...age }).then((is) => store.range(is ? shortened(request) : request, options));
    },
    transact: (transaction, options) => {
      if (isCurrent || !hasLongBound(transaction)) return store.transact(transaction, options);
      return isEarlier(options).then((is) =>
        store.transact(is ? shortenedTransaction(transaction) : transaction, options),
      );
    },
    changes: (options) => (isLong(options) ? widenedChanges(store, options) : store.changes(options)),
    compact: (...given) => store.compact(...given),
    grantLease: (...given) => store.grantLease(...given),
    revokeLease: (...given) => store.revokeLease(...given),
    renewLease: (...given) => store.renewLease(...given),
    lease: (...given) => store.lease(...given),
    leases: (...given) => store.leases(...given),
  };
}

/**
 * Watches a wider range, and filters it. An earlier store may switch while a watch runs, and long keys exist then. A current one needs
 * this, too: all watches of a node share one range, whose bounds must fit into a query.
 */
function widenedChanges(
  store: EtcdStore,
  options: Parameters<EtcdStore["changes"]>[0],
): ReturnType<EtcdStore["changes"]> {
  const { key, end } = options;
  const wider = store.changes({
    ...options,
    key: key.subarray(0, maxKeyBytes),
    end: firstKeyFrom(end ?? key) ?? openEnd,
  });
  const all = wider[Symbol.asyncIterator].bind(wider);
  return Object.assign(wider, {
    async *[Symbol.asyncIterator]() {
      for await (const { revision, changes } of all()) {
        yield { revision, changes: changes.filter(({ record }) => isWithin({ key, end }, record.key)) };
      }
    },
  });
}

function isLong({ key, end }: KeyRange): boolean {
  return key.length > maxKeyBytes || (end !== undefined && end.length > maxKeyBytes);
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
  if (bound.length <= maxKeyBytes) return bound;
  const last = bound.subarray(0, maxKeyBytes).findLastIndex((byte) => byte < 0xff);
  if (last < 0) return undefined;
  return Uint8Array.from(bound.subarray(0, last + 1), (byte, index) => (index === last ? byte + 1 : byte));
}
