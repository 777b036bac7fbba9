/** Converts changes of the store to the events of etcd. */
import type { Event, WatchResponse } from "../messages/watch.ts";
import { shared } from "../protobuf/encode.ts";
import type { Draft } from "../protobuf/message.ts";
import type { Backing } from "../services/backing.ts";
import { keyValueOf } from "../services/conversions.ts";
import type { KeyChange } from "../store.ts";

export function eventOf({ kind, record, previous }: KeyChange, hasPrevious: boolean): Draft<typeof Event> {
  const before = hasPrevious && previous !== undefined ? { prev_kv: keyValueOf(previous) } : {};
  if (kind === "put") return { kv: keyValueOf(record), ...before };
  return { type: "DELETE", kv: { key: record.key, mod_revision: record.modRevision }, ...before };
}

const plainEvents = new WeakMap<KeyChange, Draft<typeof Event>>();
const eventsWithPrevious = new WeakMap<KeyChange, Draft<typeof Event>>();

/** The same event for all watches that get the change from the feed, so that it is encoded once. */
export function sharedEventOf(change: KeyChange, hasPrevious: boolean): Draft<typeof Event> {
  const events = hasPrevious ? eventsWithPrevious : plainEvents;
  let event = events.get(change);
  if (event === undefined) events.set(change, (event = shared(eventOf(change, hasPrevious))));
  return event;
}

interface EventsAnswer extends Draft<typeof WatchResponse> {
  readonly events: readonly Draft<typeof Event>[];
}

/** The last answer that began with an event. */
const answers = new WeakMap<Draft<typeof Event>, EventsAnswer>();

/** An answer without the id of its watch. Watches that get the same events share it, so that it is encoded once. */
export function answerWith(events: readonly Draft<typeof Event>[], revision: number, backing: Backing): EventsAnswer {
  const first = events[0] ?? {};
  const known = answers.get(first);
  if (known?.events.length === events.length && known.events.every((event, at) => event === events[at])) return known;
  const answer = shared({ header: backing.header(revision), events });
  answers.set(first, answer);
  return answer;
}

/** The largest size of the numbers in an event, with the headers of its fields. */
const eventHeadBytes = 128;

/** An upper bound for the size of an event in a message. */
export function bytesOf({ kv, prev_kv: previous }: Draft<typeof Event>): number {
  const lengths = [kv?.key, kv?.value, previous?.key, previous?.value].map((bytes) => bytes?.length ?? 0);
  return lengths.reduce((sum, length) => sum + length, eventHeadBytes);
}
