/** Reads a whole store as etcd's messages `KeyValue`, for snapshots and hashes. */
import { forwarded, type EncodedRecords } from "@synod/client/internal";
import { KeyValue } from "../messages/kv.ts";
import { encode } from "../protobuf/encode.ts";
import { cancelled } from "../services/asking.ts";
import { keyValueOf } from "../services/conversions.ts";
import { putFields, recordSize } from "../services/encode-records.ts";
import { steps } from "../step-queue.ts";
import type { CallOptions, KeyRecord } from "../store.ts";
import { pagesOf, type ReadableStore } from "./read-store.ts";

export interface EncodedKeys {
  /** The messages, one after the other and without their lengths. */
  readonly bytes: Buffer;
  /** The length of each message, and the revision of its last change. */
  readonly sizes: readonly number[];
  readonly revisions: readonly number[];
  readonly leases: readonly bigint[];
  readonly lastKey: Uint8Array | undefined;
}

/** All keys in order, at a given revision or now. They come from the node's own replica, unless it is behind. */
export async function* encodedPagesOf(
  source: ReadableStore,
  options?: CallOptions,
  at?: number,
): AsyncGenerator<{ readonly revision: number; readonly keys: EncodedKeys }, void> {
  const { internals } = source;
  if (internals === undefined) {
    for await (const { revision, records } of pagesOf(source, options, at))
      yield { revision, keys: encodeKeys(records) };
    return;
  }
  const all = { key: Uint8Array.of(0), end: Uint8Array.of(0), revision: at };
  const asking = internals.hasLocalReplica ? forwarded({ ...options }) : options;
  for await (const { revision, records } of internals.convertedPages(all, convertKeys, asking)) {
    yield { revision: at ?? revision, keys: records };
    if (!internals.hasLocalReplica) continue;
    // That replica answers at once, so nothing else would pause or end the reading.
    await steps.wait();
    if (options?.signal?.aborted === true) throw cancelled();
  }
}

export function encodeKeys(records: readonly KeyRecord[]): EncodedKeys {
  const messages = records.map((record) => encode(KeyValue, keyValueOf(record)));
  return {
    bytes: Buffer.concat(messages),
    sizes: messages.map(({ length }) => length),
    revisions: records.map(({ modRevision }) => modRevision),
    leases: records.map(({ lease }) => lease).filter((lease) => lease !== 0n),
    lastKey: records.at(-1)?.key,
  };
}

/** The same without an object for each record. */
function convertKeys(records: EncodedRecords): EncodedKeys {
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
