/** Reads a whole store as etcd's messages `KeyValue`, for snapshots and hashes. */
import type { EncodedRecords } from "@synod/store/internal";
import { putFields, recordSize } from "../messages/encode-records.ts";
import type { ReadOptions, Store } from "../store.ts";

export interface EncodedKeys {
  /** The messages, one after the other and without their lengths. */
  readonly bytes: Buffer;
  /** The length of each message, and the revision of its last change. */
  readonly sizes: readonly number[];
  readonly revisions: readonly number[];
  readonly leases: readonly bigint[];
  readonly lastKey: Uint8Array | undefined;
}

/** All keys in order, at a given revision or now. */
export async function* encodedPagesOf(
  store: Store,
  options?: ReadOptions,
  at?: number,
): AsyncGenerator<{ readonly revision: number; readonly keys: EncodedKeys }, void> {
  const all = { key: Uint8Array.of(0), end: Uint8Array.of(0), revision: at };
  for await (const { revision, records } of store.pages(all, encodeKeys, options))
    yield { revision: at ?? revision, keys: records };
}

function encodeKeys(records: EncodedRecords): EncodedKeys {
  const sizes: number[] = [];
  const revisions: number[] = [];
  const leases: bigint[] = [];
  let lastKey: Uint8Array | undefined;
  records.forEach((record) => {
    sizes.push(recordSize(record));
    revisions.push(record.modRevision);
    if (record.leaseLow !== 0 || record.leaseHigh !== 0) leases.push(record.lease);
    if (sizes.length === records.length) lastKey = new Uint8Array(record.key);
  });
  const bytes = Buffer.allocUnsafe(sizes.reduce((sum, size) => sum + size, 0));
  let at = 0;
  records.forEach((record) => (at = putFields(bytes, at, record)));
  return { bytes, sizes, revisions, leases, lastKey };
}
