/** Encodes changes as the field `events` of a `WatchResponse`. */
import { type KeyChange, type RevisionChanges, RecordInReply } from "@synod/store/internal";
import { bytesSize, putNumber, putRecord, recordSize } from "../messages/encode-records.ts";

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

/** An upper bound for the size of a change in a message. */
export function bytesOf({ record, previous }: KeyChange): number {
  const previousBytes = previous === undefined ? 0 : previous.key.length + previous.value.length;
  return eventHeadBytes + record.key.length + record.value.length + previousBytes;
}

/** Empty if the filter leaves no event. @param before other fields of the message, already encoded */
export function encodeChanges(
  revisions: readonly RevisionChanges[],
  filter: EventFilter,
  before: Buffer = noBytes,
): Buffer {
  const event = new Event(filter);
  let length = 0;
  for (const { revision, changes } of revisions)
    for (const change of changes) if (event.set(change, revision)) length += bytesSize(event.sizeBytes);
  if (length === 0) return noBytes;
  const bytes = Buffer.allocUnsafe(before.length + length);
  bytes.set(before);
  let at = before.length;
  for (const { revision, changes } of revisions)
    for (const change of changes) if (event.set(change, revision)) at = event.put(bytes, at);
  return bytes;
}

/** Stands for one change after the other. */
class Event {
  readonly #filter: EventFilter;
  #isDeletion = false;
  #hasPrevious = false;
  readonly #record = new RecordInReply();
  readonly #previous = new RecordInReply();

  constructor(filter: EventFilter) {
    this.#filter = filter;
  }

  /** Returns whether the filter leaves this change. */
  set({ kind, record, previous }: KeyChange, revision: number): boolean {
    this.#isDeletion = kind === "delete";
    this.#record.set(record);
    this.#hasPrevious = revision >= this.#filter.previousFrom && previous !== undefined;
    if (previous !== undefined) this.#previous.set(previous);
    return this.#isDeletion ? this.#filter.hasDeletes : this.#filter.hasPuts;
  }

  get sizeBytes(): number {
    const previousBytes = this.#hasPrevious ? bytesSize(recordSize(this.#previous)) : 0;
    return (this.#isDeletion ? 2 : 0) + bytesSize(recordSize(this.#record)) + previousBytes;
  }

  /** Returns the offset behind the event. */
  put(bytes: Buffer, at: number): number {
    at = putNumber(bytes, at, tags.events, this.sizeBytes);
    if (this.#isDeletion) at = putNumber(bytes, at, tags.type, deleteType);
    at = putRecord(bytes, at, tags.kv, this.#record);
    return this.#hasPrevious ? putRecord(bytes, at, tags.previous, this.#previous) : at;
  }
}
