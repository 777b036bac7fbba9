/** The bucket of leases. There can be as many leases as keys, so each is encoded only when its page needs it. */
import { inSteps } from "../scheduler.ts";
import { encode } from "../protobuf/encode.ts";
import type { ReadOptions, Store } from "../store.ts";
import type { Entries } from "./bolt-writer.ts";
import { leasesOf } from "./read-store.ts";
import { StoredLease } from "./schema.ts";

const idBytes = 8;

/** @param ids the leases of the keys in the snapshot, which may have ended since; the store's other leases are added */
export async function readLeaseEntries(store: Store, ids: Set<bigint>, options?: ReadOptions): Promise<Entries> {
  const listed = await store.leases(options);
  await inSteps(listed.length, (index) => ids.add(listed[index] ?? 0n));
  const sorted = new BigUint64Array(ids.size);
  const unsorted = ids.values();
  await inSteps(sorted.length, (index) => (sorted[index] = unsorted.next().value ?? 0n));
  const leases = await leasesOf(store, sorted.sort(), options);
  const valueOf = (index: number): Buffer => encode(StoredLease, { ID: sorted[index], TTL: leases[index]?.ttlSeconds });
  const writeKey = (index: number, to: Buffer, at: number): number => to.writeBigUInt64BE(sorted[index] ?? 0n, at);
  return {
    count: sorted.length,
    keyBytes: () => idBytes,
    valueBytes: (index) => valueOf(index).length,
    write: (index, to, at) => to.set(valueOf(index), writeKey(index, to, at)),
    writeKey,
  };
}
