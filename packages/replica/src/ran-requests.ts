/** Requests whose commands an executor runs in place of the replicas. They have sessions like all others, so each runs once. */
import type { RequestHeader } from "./entries.ts";
import { encodeExpired, encodeOutOfOrder } from "./replies.ts";
import type { Session } from "./sessions.ts";

export interface RanRequest extends RequestHeader {
  /** A complete `done`. */
  readonly reply: Uint8Array;
}

/**
 * What happens to a request before it runs: it runs, it gets this reply, or it is a copy that needs none.
 *
 * @param next the sequence after those that have run, but are not chosen yet
 */
export function admission(
  { session: id, sequence, acknowledged }: RequestHeader,
  session: Session | undefined,
  next = session?.next ?? 0,
): "run" | "drop" | Uint8Array {
  if (session === undefined) return encodeExpired(id, sequence);
  if (sequence < session.acknowledged) return "drop";
  if (sequence < session.next) return session.reply(sequence) ?? encodeExpired(id, sequence);
  const expected = Math.max(next, session.next, acknowledged);
  if (sequence > expected) return encodeOutOfOrder(id, sequence, expected);
  return sequence === expected ? "run" : "drop";
}
