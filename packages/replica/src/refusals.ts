/** Writes a refusal in place of the reply to a command or query. `at` is where that reply began. */
import { limits } from "@synod/protocol";
import { DecodeError, type ByteWriter } from "@synod/wire";
import { messageOf } from "./error-message.ts";
import { RefusalError, ReplyError } from "./machine.ts";
import { Reasons } from "./reasons.ts";
import type { ReplicaCounters } from "./replica-counters.ts";
import { refuse } from "./replies.ts";

/**
 * The limit for all replies to one request, and for each single reply. When it is reached, the remaining commands are
 * refused. Otherwise the replies would not fit into a frame, and every replica would fail at this slot after each
 * restart.
 */
export const replyBytes = limits.answerBytes;

/**
 * A longer answer fits into no frame, and is not sent. Refusals take room, too, so hundreds of thousands of empty calls can cause
 * one. No client of Synod sends so many.
 */
export const maxSentBytes = limits.frameBytes - 1024;

export class Refusals {
  readonly reasons = new Reasons();
  readonly #writer: ByteWriter;
  readonly #counters: ReplicaCounters;

  constructor(writer: ByteWriter, counters: ReplicaCounters) {
    this.#writer = writer;
    this.#counters = counters;
  }

  notRun(at: number): void {
    this.#counters.refused += 1;
    refuse(this.#writer, at, "not-run", "no room for its reply");
  }

  tooLarge(at: number): void {
    this.#counters.refused += 1;
    const what = `it ran, but its reply of ${this.#writer.length - at} bytes is too large`;
    const advice = `the limit is ${replyBytes} bytes (answerBytes); ask for a part of it at a time`;
    this.reasons.refuse(this.#writer, at, "unanswered", `${what}: ${advice}`, what);
  }

  /** The machine threw an error for the command or query that begins at the offset `start`. */
  thrown(at: number, failure: unknown, start: number): void {
    this.#counters.refused += 1;
    const hasRun = failure instanceof ReplyError;
    const isMalformed = failure instanceof DecodeError && !(failure instanceof RefusalError);
    const words = isMalformed
      ? `${failure.field} at byte ${failure.offset - start}: expected ${failure.expected}`
      : `${hasRun ? "it ran, but " : ""}${messageOf(failure)}`;
    this.reasons.refuse(this.#writer, at, hasRun ? "unanswered" : "refused", words);
  }
}
