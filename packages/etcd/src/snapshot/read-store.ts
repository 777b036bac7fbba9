/**
 * Reads a whole store, in parts.
 */
import { internalsOf } from "@synod/client/internal";
import { callEach } from "../call-each.ts";
import { maxLeaseSeconds } from "../messages/lease.ts";
import type { CallOptions, EtcdStore, KeyRecord, StoreInternals } from "../store.ts";

/** How many keys are read at once. */
const pageKeys = 1000;
/** Long enough that an import can renew the lease in time on a busy machine. */
const endedSeconds = 5;

export interface Page {
  /** All pages have the same revision. */
  readonly revision: number;
  readonly records: readonly KeyRecord[];
}

export interface Lease {
  readonly id: bigint;
  readonly ttlSeconds: number;
}

/** A store with its internals, which a wrapper of a client cannot provide itself. */
export interface ReadableStore {
  readonly store: EtcdStore;
  readonly internals: StoreInternals | undefined;
}

export function readable(store: EtcdStore): ReadableStore {
  return { store, internals: internalsOf(store) };
}

/** All keys in order, at a given revision or now. With internals, the revision is held against compaction. */
export async function* pagesOf(
  { store, internals }: ReadableStore,
  options?: CallOptions,
  at?: number,
): AsyncGenerator<Page, void> {
  const end = Uint8Array.of(0);
  if (internals !== undefined) {
    for await (const { revision, records } of internals.pages({ key: end, end, revision: at }, options)) {
      yield { revision: at ?? revision, records };
    }
    return;
  }
  let key: Uint8Array = end;
  let revision = at;
  for (;;) {
    const reply = await store.range({ key, end, limit: pageKeys, revision }, options);
    revision ??= reply.revision;
    yield { revision, records: reply.records };
    const last = reply.records.at(-1);
    if (!reply.more || last === undefined) return;
    key = Buffer.concat([last.key, end]);
  }
}

export async function leasesOf(
  store: Pick<EtcdStore, "lease">,
  ids: Iterable<bigint>,
  options?: CallOptions,
): Promise<readonly Lease[]> {
  return callEach([...ids], (id) => leaseOf(store, id, options));
}

export async function leaseOf(store: Pick<EtcdStore, "lease">, id: bigint, options?: CallOptions): Promise<Lease> {
  try {
    const { ttlSeconds } = await store.lease(id, options);
    // Synod's own client may grant a longer lease than etcd accepts.
    return { id, ttlSeconds: Math.min(ttlSeconds, maxLeaseSeconds) };
  } catch (failure) {
    if (refusalOf(failure) !== "noLease") throw failure;
    return endedLease(id);
  }
}

/** Replaces a lease that ended while its keys were read. A copy of it ends soon. */
export function endedLease(id: bigint): Lease {
  return { id, ttlSeconds: endedSeconds };
}

/** The reason of a StoreError. */
export function refusalOf(failure: unknown): unknown {
  return (Object(failure) as { readonly reason?: unknown }).reason;
}
