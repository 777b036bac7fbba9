/**
 * Reads a whole store, in parts.
 */
import type { CallOptions } from "@synod/calls/internal";
import { internalsOf } from "@synod/client/internal";
import type { KeyRecord } from "@synod/store/internal";
import { callEach } from "../call-each.ts";
import { maxLeaseSeconds } from "../messages/lease.ts";
import { isRefusal, type EtcdStore, type ReadOptions, type Store } from "../store.ts";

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

/** All keys in order, as of one revision. */
export function pagesOf(client: EtcdStore, options?: CallOptions): AsyncIterable<Page> {
  return internalsOf(client).pages({ key: Uint8Array.of(0), end: Uint8Array.of(0) }, options);
}

export async function leasesOf(store: Store, ids: Iterable<bigint>, options?: ReadOptions): Promise<readonly Lease[]> {
  return callEach([...ids], (id) => leaseOf(store, id, options));
}

export async function leaseOf(store: Store, id: bigint, options?: ReadOptions): Promise<Lease> {
  try {
    const { ttlSeconds } = await store.lease(id, false, options);
    // Synod's own client may grant a longer lease than etcd accepts.
    return { id, ttlSeconds: Math.min(ttlSeconds, maxLeaseSeconds) };
  } catch (failure) {
    if (!isRefusal(failure, "noLease")) throw failure;
    return endedLease(id);
  }
}

/** Replaces a lease that ended while its keys were read. A copy of it ends soon. */
export function endedLease(id: bigint): Lease {
  return { id, ttlSeconds: endedSeconds };
}
