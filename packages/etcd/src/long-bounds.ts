/** Clients of etcd may watch ranges whose bounds have any length. A watch with a long bound asks the store for a wider range. */
import { isWithin } from "./ranges.ts";
import type { EtcdStore, KeyRange } from "./store.ts";

const maxKeyBytes = 1024;
const openEnd = Uint8Array.of(0);

export function withLongBounds(store: EtcdStore): EtcdStore {
  return {
    range: (request, options) => store.range(request, options),
    transact: (transaction, options) => store.transact(transaction, options),
    changes: (options) => (isLong(options) ? widenedChanges(store, options) : store.changes(options)),
    compact: (...given) => store.compact(...given),
    grantLease: (...given) => store.grantLease(...given),
    revokeLease: (...given) => store.revokeLease(...given),
    renewLease: (...given) => store.renewLease(...given),
    lease: (...given) => store.lease(...given),
    leases: (...given) => store.leases(...given),
  };
}

/** Watches a wider range, and filters it. All watches of a node share one range, whose bounds must fit into a query. */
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

/** The first short key that is not before the bound; undefined if there is none. */
function firstKeyFrom(bound: Uint8Array): Uint8Array | undefined {
  if (bound.length <= maxKeyBytes) return bound;
  const last = bound.subarray(0, maxKeyBytes).findLastIndex((byte) => byte < 0xff);
  if (last < 0) return undefined;
  return Uint8Array.from(bound.subarray(0, last + 1), (byte, index) => (index === last ? byte + 1 : byte));
}
