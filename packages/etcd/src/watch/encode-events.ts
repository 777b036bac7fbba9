/** Encodes earlier changes as the field `events` of a `WatchResponse`. */
import type { ChangeInReply, ReplicaChanges } from "@synod/client/internal";
import { WatchResponse } from "../messages/watch.ts";
import { encode } from "../protobuf/encode.ts";
import { bytesSize, putNumber, putRecord, recordSize } from "../services/encode-records.ts";
import type { RevisionChanges } from "../store.ts";
import { bytesOf, eventHeadBytes, eventOf, wantedEvents, type EventFilter } from "./events.ts";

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

export function encodeRevision(changes: RevisionChanges, filter: EventFilter): EncodedEvents {
  const events = wantedEvents(changes, filter, eventOf);
  const sizeBytes = events.reduce((sum, event) => sum + bytesOf(event), 0);
  return { bytes: encode(WatchResponse, { events }), sizeBytes, through: changes.revision };
}

/** Encodes a page of the replica without an object for each change. Each of the returned parts fits into a message. */
export function encodePage({ changes, through }: ReplicaChanges, filter: EventFilter): readonly EncodedEvents[] {
  const isWanted = ({ isDeletion }: ChangeInReply) => (isDeletion ? filter.hasDeletes : filter.hasPuts);
  const hasPrevious = (change: ChangeInReply) => change.hasPrevious && change.revision >= filter.previousFrom;
  const parts = new Parts();
  changes.forEach(through, (change) => {
    if (isWanted(change)) parts.add(change, hasPrevious(change));
  });
  const bytes = Buffer.allocUnsafe(parts.length);
  let at = 0;
  changes.forEach(through, (change) => {
    if (isWanted(change)) at = putEvent(bytes, at, change, hasPrevious(change));
  });
  return parts.of(bytes, through);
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
