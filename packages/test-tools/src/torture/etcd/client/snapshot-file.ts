/** Reads the keys and leases in a snapshot of etcd: a bbolt database, followed by its SHA-256. */
import type { Version } from "@synod/world/internal";
import { createHash } from "node:crypto";
import { versionOf } from "./messages.ts";
import { Message } from "./protobuf.ts";

export interface SnapshotContent {
  /** The revision of the last change in the file. */
  readonly revision: number;
  /** In the order of the keys. */
  readonly records: readonly Version[];
  readonly leases: readonly bigint[];
}

type Entry = readonly [key: Buffer, value: Buffer];

/** The header of a page, an element of a page, and the header of a bucket all have this size. */
const headBytes = 16;
const branchPage = 1;
/** Where the fields are in the two meta pages. */
const meta = { pageBytes: 24, root: 32, transaction: 64 } as const;
/** The key of a change is its revision and its number in that revision. That of a deletion has one more byte. */
const putKeyBytes = 17;

/** @throws RangeError */
export function readSnapshot(snapshot: Buffer): SnapshotContent {
  const file = snapshot.subarray(0, -32);
  const checksum = snapshot.subarray(-32);
  if (!createHash("sha256").update(file).digest().equals(checksum))
    throw new RangeError("a snapshot has a wrong SHA-256");
  const pageAt = (id: bigint): Buffer => file.subarray(Number(id) * file.readUInt32LE(meta.pageBytes));
  const entriesOf = (page: Buffer): readonly Entry[] =>
    Array.from({ length: page.readUInt16LE(10) }, (_, index) => page.subarray(headBytes * (index + 1))).flatMap(
      (element) =>
        page.readUInt16LE(8) === branchPage ? entriesOf(pageAt(element.readBigUInt64LE(8))) : [entryOf(element)],
    );
  const first = pageAt(0n);
  const second = pageAt(1n);
  const newest = first.readBigUInt64LE(meta.transaction) > second.readBigUInt64LE(meta.transaction) ? first : second;
  const buckets = entriesOf(pageAt(newest.readBigUInt64LE(meta.root)));
  const bucket = (name: string): readonly Entry[] => {
    const [, value] = buckets.find(([key]) => key.toString() === name) ?? [];
    if (value === undefined) throw new RangeError(`a snapshot has no bucket "${name}"`);
    // A small bucket has its page right after its header.
    return entriesOf(value.readBigUInt64LE() === 0n ? value.subarray(headBytes) : pageAt(value.readBigUInt64LE()));
  };

  const records = new Map<string, Version>();
  let revision = 1;
  for (const [key, value] of bucket("key")) {
    const record = versionOf(new Message(value));
    revision = Number(key.readBigUInt64BE());
    if (key.length === putKeyBytes) records.set(record.key, record);
    else records.delete(record.key);
  }
  return {
    revision,
    records: [...records.values()].sort((one, other) => (one.key < other.key ? -1 : 1)),
    leases: bucket("lease").map(([id]) => id.readBigInt64BE()),
  };
}

function entryOf(element: Buffer): Entry {
  const start = element.readUInt32LE(4);
  const keyBytes = element.readUInt32LE(8);
  const valueBytes = element.readUInt32LE(12);
  return [element.subarray(start, start + keyBytes), element.subarray(start + keyBytes, start + keyBytes + valueBytes)];
}
