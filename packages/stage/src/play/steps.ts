/**
 * The moments at which something happens. The playground steps through these.
 */
import type { Note, TracedMessage } from "../trace/trace.ts";
import type { Moment } from "../watching/spectator.ts";
import { newsIn } from "./tell.ts";

interface Course {
  readonly messages: readonly TracedMessage[];
  readonly notes: readonly Note[];
  readonly moments: readonly Moment[];
}

/** The times at which messages are sent or something happens to a role, and the time of the last arrival. */
export function stepsOf({ messages, notes, moments }: Course): readonly number[] {
  const news = newsIn(messages);
  const telling = messages.filter((_, index) => news.has(index));
  const about = telling.length > 0 ? telling : messages;
  const times = [...about, ...notes].map(({ at }) => at);
  const arrivals = about.filter(({ lost }) => lost === undefined).map(({ at, arrives = at + 1 }) => arrives);
  const last = Math.min(Math.max(0, ...times, ...arrivals), Math.max(0, moments.length - 1));
  return [...new Set([0, ...times.filter((at) => at <= last), last])].sort((one, other) => one - other);
}
