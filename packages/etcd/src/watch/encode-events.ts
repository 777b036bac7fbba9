/** Encodes changes as the field `events` of a `WatchResponse`. */
import { ChangeInReply, type ReplicaChanges } from "@synod/client/internal";
import { bytesSize, putNumber, putRecord, recordSize } from "../services/encode-records.ts";
import type { KeyChange, RevisionChanges } from "../store.ts";

/** What a watch wants of the changes in its range. */
export interface EventFilter {
  readonly hasPuts: boolean;
  readonly hasDeletes: boolean;
  /** The first revision whose events have the previous record; Infinity for none. */
  readonly previousFrom: number;
}

/** The largest size of the numbers in an event, with the headers of its fields. */
const eventHeadBytes = 128;
const noBytes = Buffer.alloc(0);

/** The first byte of each field: its number times 8, plus 2 if a length follows. */
const tags = { events: 90, type: 8, kv: 18, previous: 26 } as const;
const deleteType = 1;

/** How many bytes of earlier changes are sent in one message, unless a single revision is larger. */
export const maxPastBytes = 1024 * 1024;

/** The events of whole revisions. */
export interface EncodedEvents {
  readonly bytes: Buffer;
  /** Their size as `bytesOf` counts it, which also limits the number of small events in a message. */
  readonly sizeBytes: number;
  /** The next events begin after this revision. */
  readonly through: number;
}

/** An upper bound for the size of a change in a message. */
export function bytesOf({ record, previous }: KeyChange): number {
  const previousBytes = previous === undefined ? 0 : previous.key.length + previous.value.length;
  return eventHeadBytes + record.key.length + record.value.length + previousBytes;
}

/** Empty if the filter leaves no event. @param before other fields of the message, already encoded */
export function encodeChanges(
  { revision, changes }: RevisionChanges,
  filter: EventFilter,
  before: Buffer = noBytes,
): Buffer {
  const change = new ChangeInReply();
  let length = 0;
  for (const each of changes) {
    change.set(revision, each);
    if (isWanted(change.isDeletion, filter)) length += bytesSize(eventSize(change, wantsPrevious(change, filter)));
  }
  if (length === 0) return noBytes;
  const bytes = Buffer.allocUnsafe(before.length + length);
  bytes.set(before);
  let at = before.length;
  for (const each of changes) {
    change.set(revision, each);
    if (isWanted(change.isDeletion, filter)) at = putEvent(bytes, at, change, wantsPrevious(change, filter));
  }
  return bytes;
}

export function encodeRevision(all: RevisionChanges, filter: EventFilter): EncodedEvents {
  const wanted = all.changes.filter(({ kind }) => isWanted(kind === "delete", filter));
  const sizeBytes = wanted.reduce((sum, change) => sum + bytesOf(change), 0);
  return { bytes: encodeChanges(all, filter), sizeBytes, through: all.revision };
}

/** Encodes a page of the replica without an object for each change. Each of the returned parts fits into a message. */
export function encodePage({ changes, through }: ReplicaChanges, filter: EventFilter): readonly EncodedEvents[] {
  const parts = new Parts();
  changes.forEach(through, (change) => {
    if (isWanted(change.isDeletion, filter)) parts.add(change, wantsPrevious(change, filter));
  });
  const bytes = Buffer.allocUnsafe(parts.length);
  let at = 0;
  changes.forEach(through, (change) => {
    if (isWanted(change.isDeletion, filter)) at = putEvent(bytes, at, change, wantsPrevious(change, filter));
  });
  return parts.of(bytes, through);
}

function isWanted(isDeletion: boolean, filter: EventFilter): boolean {
  return isDeletion ? filter.hasDeletes : filter.hasPuts;
}

function wantsPrevious(change: ChangeInReply, filter: EventFilter): boolean {
  return change.hasPrevious && change.revision >= filter.previousFrom;
}

/** A place between two revisions of a page, with the sizes of all events before it. */
interface Boundary {
  readonly length: number;
  readonly sizeBytes: number;
  readonly through: number;
}

const pageStart: Boundary = { length: 0, sizeBytes: 0, through: 0 };

/** Adds up the sizes of events, and finds the revisions that must begin a new message. */
class Parts {
  length = 0;
  #sizeBytes = 0;
  #revisionStart = pageStart;
  #partStart = pageStart;
  readonly #ends: Boundary[] = [];

  add(change: ChangeInReply, hasPrevious: boolean): void {
    const { revision, record, previous } = change;
    if (revision > this.#revisionStart.through + 1) this.#revisionStart = this.#boundary(revision - 1);
    this.length += bytesSize(eventSize(change, hasPrevious));
    this.#sizeBytes += eventHeadBytes + record.keyBytes + record.valueBytes;
    if (hasPrevious) this.#sizeBytes += previous.keyBytes + previous.valueBytes;
    const isFull = this.#sizeBytes - this.#partStart.sizeBytes > maxPastBytes;
    if (isFull && this.#revisionStart.length > this.#partStart.length)
      this.#ends.push((this.#partStart = this.#revisionStart));
  }

  of(bytes: Buffer, through: number): readonly EncodedEvents[] {
    if (this.#ends.length === 0) return [{ bytes, sizeBytes: this.#sizeBytes, through }];
    return [...this.#ends, this.#boundary(through)].map((end, index) => {
      const start = this.#ends[index - 1] ?? pageStart;
      const sizeBytes = end.sizeBytes - start.sizeBytes;
      return { bytes: bytes.subarray(start.length, end.length), sizeBytes, through: end.through };
    });
  }

  #boundary(through: number): Boundary {
    return { length: this.length, sizeBytes: this.#sizeBytes, through };
  }
}

function eventSize({ isDeletion, record, previous }: ChangeInReply, hasPrevious: boolean): number {
  return (isDeletion ? 2 : 0) + bytesSize(recordSize(record)) + (hasPrevious ? bytesSize(recordSize(previous)) : 0);
}

/** Returns the offset behind the event. */
function putEvent(bytes: Buffer, at: number, change: ChangeInReply, hasPrevious: boolean): number {
  at = putNumber(bytes, at, tags.events, eventSize(change, hasPrevious));
  if (change.isDeletion) at = putNumber(bytes, at, tags.type, deleteType);
  at = putRecord(bytes, at, tags.kv, change.record);
  return hasPrevious ? putRecord(bytes, at, tags.previous, change.previous) : at;
}
