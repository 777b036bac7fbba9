/** Copies all keys and leases into a store. An interrupted copy can be repeated: existing data is not written again. */
import type { KeyRecord } from "../store.ts";
import type { Lease } from "../snapshot/read-store.ts";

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
  /** Grants a lease. Also resolves if a lease with this id exists. */
  grant(lease: Lease): Promise<void>;
  /**
   * Writes keys in one revision. Writes nothing if all of them already have the same values.
   *
   * @returns false when a lease has ended meanwhile; nothing is written then
   */
  put(records: readonly KeyRecord[], isCompared: boolean): Promise<boolean>;
}

/** A transaction of etcd has at most 128 comparisons, and each key needs two. */
const mostRecords = 64;
/** The size of the keys and values in a transaction. With comparisons, it contains them twice. */
const mostBytes = 512 * 1024;
/** How many transactions run at the same time. */
const mostUnderWay = 8;
/** How often the leases of a transaction are granted again because they have ended. */
const mostGrants = 10;

/** Copies everything, and resolves with the number of keys. `tell` is called with the number of copied keys. */
export async function copy(
  { leases, leaseOf, records }: CopySource,
  target: CopyTarget,
  tell: (copied: number) => void = () => undefined,
): Promise<number> {
  const isCompared = await target.hasKeys();
  const left = new Map(leases.map((lease) => [lease.id, lease]));
  const known = new Map(left);
  let copied = 0;
  const put = async (batch: readonly KeyRecord[]): Promise<void> => {
    const ids = new Set(batch.map(({ lease }) => lease).filter((id) => id !== 0n));
    const held = await Promise.all(Array.from(ids, async (id) => known.get(id) ?? leaseOf(id)));
    for (let grants = 0; ; grants++) {
      // A lease is granted with its first key, because a short lease might otherwise end before that.
      const lacking = held.filter(({ id }) => grants > 0 || left.delete(id));
      await Promise.all(lacking.map((lease) => target.grant(lease)));
      // A large value does not fit twice into a request, so it is written without a comparison.
      if (await target.put(batch, isCompared && bytesOf(batch) <= mostBytes)) break;
      if (grants === mostGrants) throw new Error("a lease ends again and again before its keys are copied");
    }
    copied += batch.length;
    tell(copied);
  };
  let hasFailed = false;
  const underWay = new Set<Promise<void>>();
  for await (const batch of batchesOf(records)) {
    // A batch that has failed stays in the set, so that its error is thrown below.
    const one: Promise<void> = put(batch).then(() => void underWay.delete(one));
    one.catch(() => (hasFailed = true));
    underWay.add(one);
    if (hasFailed || underWay.size >= mostUnderWay) await Promise.race(underWay);
  }
  await Promise.all(underWay);
  for (const lease of left.values()) await target.grant(lease);
  return copied;
}

async function* batchesOf(records: CopySource["records"]): AsyncGenerator<readonly KeyRecord[], void> {
  let batch: KeyRecord[] = [];
  let sizeBytes = 0;
  for await (const record of records) {
    const recordBytes = bytesOf([record]);
    if (batch.length === mostRecords || (batch.length > 0 && sizeBytes + recordBytes > mostBytes)) {
      yield batch;
      [batch, sizeBytes] = [[], 0];
    }
    batch.push(record);
    sizeBytes += recordBytes;
  }
  if (batch.length > 0) yield batch;
}

function bytesOf(records: readonly KeyRecord[]): number {
  return records.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
}
