/** Sorts the records of a range at its reader. A replica keeps nothing between pages, so it would sort the whole range for each. */
import { ByteReader, ByteWriter } from "@synod/wire";
import { compareBytes } from "../memory/sorted-keys.ts";
import { mergeSorted } from "../merge-sorted.ts";
import { EncodedRecords } from "./encoded-records.ts";
import { asView, readRecord } from "./replies.ts";
import { orders } from "./transactions.ts";
import type { KeyRecord, RangeRequest } from "./types.ts";

/** A sorted page ends when it has this many bytes. */
const pageBytes = 1024 * 1024;

export type CompareRecords = (one: KeyRecord, other: KeyRecord) => number;

/** Undefined if the replica gives the order: it is that of its index, or the reader does not get all that sorting needs. */
export function readerOrderOf({ order, limit = 0, keysOnly }: RangeRequest): CompareRecords | undefined {
  if (order === undefined || limit !== 0 || !orders.includes(order.by)) return undefined;
  const { by } = order;
  const sign = order.descending === true ? -1 : 1;
  if ((by === "key" && sign === 1) || (by === "value" && keysOnly === true)) return undefined;
  if (by === "key" || by === "value")
    return (one, other) => sign * compareBytes(one[by], other[by], 0, other[by].length);
  return (one, other) => sign * (one[by] - other[by]);
}

interface ViewedRecord {
  readonly record: KeyRecord;
  readonly bytes: Uint8Array;
}

/** A merge sort of encoded pages. Objects for all records of a large range would fill the heap. */
export class SortedRecords {
  readonly #compare: (one: ViewedRecord, other: ViewedRecord) => number;
  readonly #runs: EncodedRecords[] = [];

  constructor(compare: CompareRecords) {
    this.#compare = (one, other) => compare(one.record, other.record);
  }

  /** Keeps a sorted copy. Equal records stay in the order in which they were added. */
  add(page: EncodedRecords): void {
    this.#runs.push(join([...viewsOf(page)].sort(this.#compare)));
  }

  /** Merges each page only when the caller takes it. */
  *pages(): Generator<EncodedRecords, void> {
    if (this.#runs.length === 1) return yield* this.#runs;
    let page: ViewedRecord[] = [];
    let sizeBytes = 0;
    for (const viewed of mergeSorted(this.#runs.splice(0).map(viewsOf), this.#compare)) {
      page.push(viewed);
      sizeBytes += viewed.bytes.length;
      if (sizeBytes < pageBytes) continue;
      yield join(page);
      page = [];
      sizeBytes = 0;
    }
    if (page.length > 0) yield join(page);
  }
}

function* viewsOf({ length, bytes }: EncodedRecords): Generator<ViewedRecord, void> {
  const reader = new ByteReader(bytes);
  for (let left = length; left > 0; left--) {
    const start = reader.offset;
    const record = readRecord(reader, asView);
    yield { record, bytes: bytes.subarray(start, reader.offset) };
  }
}

function join(records: readonly ViewedRecord[]): EncodedRecords {
  const writer = new ByteWriter(records.reduce((sum, { bytes }) => sum + bytes.length, 0));
  for (const { bytes } of records) writer.raw(bytes);
  return new EncodedRecords(records.length, writer.view());
}
