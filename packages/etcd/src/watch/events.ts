/** Converts changes of the store to the events of etcd. */
import type { Event, WatchResponse } from "../messages/watch.ts";
import { shared } from "../protobuf/encode.ts";
import type { Draft } from "../protobuf/message.ts";
import type { Backing } from "../services/backing.ts";
import { keyValueOf } from "../services/conversions.ts";
import type { KeyChange, RevisionChanges } from "../store.ts";

/** What a watch wants of the changes in its range. */
export interface EventFilter {
  readonly hasPuts: boolean;
  readonly hasDeletes: boolean;
  /** The first revision whose events have the previous record; Infinity for none. */
  readonly previousFrom: number;
}

export function wantedEvents(
  { revision, changes }: RevisionChanges,
  { hasPuts, hasDeletes, previousFrom }: EventFilter,
  convert: typeof eventOf,
): readonly Draft<typeof Event>[] {
  const events: Draft<typeof Event>[] = [];
  for (const change of changes)
    if (change.kind === "put" ? hasPuts : hasDeletes) events.push(convert(change, revision >= previousFrom));
  return events;
}

export function eventOf({ kind, record, previous }: KeyChange, hasPrevious: boolean): Draft<typeof Event> {
  const prev_kv = hasPrevious && previous !== undefined ? keyValueOf(previous) : undefined;
  if (kind === "put") return { kv: keyValueOf(record), prev_kv };
  return { type: "DELETE", kv: { key: record.key, mod_revision: record.modRevision }, prev_kv };
}

// These are properties and not WeakMaps, because V8 keeps the values of those until it collects the whole heap.
const plainKey = Symbol("event");
const withPreviousKey = Symbol("event with previous");
const answerKey = Symbol("answer");

interface ToldChange extends KeyChange {
  [plainKey]?: Draft<typeof Event>;
  [withPreviousKey]?: Draft<typeof Event>;
}

interface SentEvent extends Draft<typeof Event> {
  /** The last answer that began with this event. */
  [answerKey]?: EventsAnswer;
}

interface EventsAnswer extends Draft<typeof WatchResponse> {
  readonly events: readonly Draft<typeof Event>[];
}

/** The same event for all watches that get the change from the feed, so that it is encoded once. */
export function sharedEventOf(change: ToldChange, hasPrevious: boolean): Draft<typeof Event> {
  if (hasPrevious) return (change[withPreviousKey] ??= shared(eventOf(change, true)));
  return (change[plainKey] ??= shared(eventOf(change, false)));
}

/** An answer without the id of its watch. Watches that get the same events share it, so that it is encoded once. */
export function answerWith(events: readonly SentEvent[], revision: number, backing: Backing): EventsAnswer {
  const first = events[0] ?? {};
  const known = first[answerKey];
  if (known !== undefined && areSame(known.events, events)) return known;
  return (first[answerKey] = shared({ header: backing.header(revision), events }));
}

function areSame(some: readonly unknown[], others: readonly unknown[]): boolean {
  for (let at = 0; at < some.length; at++) if (some[at] !== others[at]) return false;
  return some.length === others.length;
}

/** The largest size of the numbers in an event, with the headers of its fields. */
export const eventHeadBytes = 128;

/** An upper bound for the size of an event in a message. */
export function bytesOf({ kv, prev_kv: previous }: Draft<typeof Event>): number {
  return eventHeadBytes + recordBytes(kv) + recordBytes(previous);
}

function recordBytes(record: Draft<typeof Event>["kv"]): number {
  return (record?.key?.length ?? 0) + (record?.value?.length ?? 0);
}
