/** Copies all keys and leases into a store. An interrupted copy can be repeated: existing data is not written again. */
import type { KeyRecord } from "@synod/store/internal";
import pMap from "p-map";
import { callEach } from "../call-each.ts";
import type { Lease } from "../snapshot/read-store.ts";
import { hexOf, type RenewedLeases } from "./renewed-leases.ts";

export interface CopySource {
  readonly leases: readonly Lease[];
  /** Returns a lease that was granted after the others were read. */
  leaseOf(id: bigint): Promise<Lease>;
  readonly records: AsyncIterable<KeyRecord> | Iterable<KeyRecord>;
}

/** The destination of a copy. */
export interface CopyTarget {
  /** Whether the destination has any keys. If so, each key is compared before it is written. */
  hasKeys(): Promise<boolean>;
  readonly leases: Pick<RenewedLeases, "add" | "has">;
  /** Writes keys in one revision. Writes nothing if all of them already have the same values. */
  put(records: readonly KeyRecord[], isCompared: boolean): Promise<void>;
  /** Deletes a key if it was created before the other one. */
  deleteIfOlder(key: Uint8Array, other: Uint8Array): Promise<void>;
}

/** A transaction of etcd has at most 128 comparisons, and each key needs two. */
const mostRecords = 64;
/** The size of the keys and values in a transaction. With comparisons, it contains them twice. */
const mostBytes = 512 * 1024;
/** How many transactions run at the same time. */
const mostUnderWay = 8;

/** Copies everything, and resolves with the number of keys. `tell` is called with the number of copied keys. */
export async function copy(
  { leases, leaseOf, records }: CopySource,
  target: CopyTarget,
  tell: (copied: number) => void = () => undefined,
): Promise<number> {
  const isCompared = await target.hasKeys();
  let copied = 0;
  const put = async (batch: readonly KeyRecord[]): Promise<void> => {
    // A large value does not fit twice into a request, so it is written without a comparison.
    await target.put(batch, isCompared && bytesOf(batch) <= mostBytes);
    copied += batch.length;
    tell(copied);
  };
  // Keys with a lease come last, so that the leases need few renewals.
  const leased: KeyRecord[] = [];
  async function* unleased(): AsyncGenerator<KeyRecord, void> {
    for await (const record of records) {
      if (record.lease === 0n) yield record;
      else leased.push(record);
    }
  }
  await pMap(batchesOf(unleased()), put, { concurrency: mostUnderWay });

  await target.leases.add(leases);
  const later = [...new Set(leased.map(({ lease }) => lease))].filter((id) => !target.leases.has(id));
  await target.leases.add(await callEach(later, leaseOf));
  await pMap(batchesOf(leased.filter((record) => !isOfLock(record))), put, { concurrency: mostUnderWay });
  // The key that was created first holds the lock. So these keys keep their order, and share no revision.
  const ofLocks = leased.filter(isOfLock).sort((one, other) => one.createRevision - other.createRevision);
  const lastKeys = new Map<string, Uint8Array>();
  for (const record of ofLocks) {
    const lock = lockOf(record);
    const ahead = lastKeys.get(lock);
    // The key ahead may have expired after an earlier copy, and was created again just now.
    if (isCompared && ahead !== undefined) await target.deleteIfOlder(record.key, ahead);
    await put([record]);
    lastKeys.set(lock, record.key);
  }
  return copied;
}

function lockOf({ key }: KeyRecord): string {
  const name = Buffer.from(key).toString("latin1");
  return name.slice(0, name.lastIndexOf("/"));
}

/** The locks and elections of etcd's clients name each key after its lease, in hexadecimal or decimal digits. */
function isOfLock({ key, lease }: KeyRecord): boolean {
  const end = Buffer.from(key.subarray(-24)).toString("latin1");
  return end.endsWith(`/${hexOf(lease)}`) || end.endsWith(`/${BigInt.asIntN(64, lease)}`);
}

async function* batchesOf(records: CopySource["records"]): AsyncGenerator<readonly KeyRecord[], void> {
  let batch: KeyRecord[] = [];
  let sizeBytes = 0;
  for await (const record of records) {
    const recordBytes = bytesOf([record]);
    if (batch.length === mostRecords || (batch.length > 0 && sizeBytes + recordBytes > mostBytes)) {
      yield batch;
      batch = [];
      sizeBytes = 0;
    }
    batch.push(record);
    sizeBytes += recordBytes;
  }
  if (batch.length > 0) yield batch;
}

function bytesOf(records: readonly KeyRecord[]): number {
  return records.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
}
