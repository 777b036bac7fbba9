/**
 * The reasons for refused commands: the messages of the machine's errors. Clients get these messages, but they are not
 * part of the replicated state, because a message may contain a path, a time, or text that depends on the version of
 * the engine.
 */
import { ByteWriter } from "@synod/wire";
import * as replies from "./replies.ts";
import type { Refusal } from "./replies.ts";

/** Replaces the reason in repeated replies. */
const forgotten = "the reason is not remembered";

/** The limit for all reasons in one reply. This much fits into a frame in addition to the replies. */
const messageBytes = 512 * 1024;

/** The size of the sent replies that are kept with their reasons, in case clients repeat their requests. */
const keptBytes = 8 * messageBytes;

interface Reason {
  /** The offsets at which the refusal begins and ends in the remembered reply. */
  readonly at: number;
  readonly end: number;
  readonly refusal: Refusal;
  readonly words: string;
}

export class Reasons {
  /** The number of refusals since the last call of `tell`. */
  count = 0;
  readonly #reasons: Reason[] = [];
  /** For each remembered reply, the reply that was sent. The latest is the last. */
  readonly #sent = new Map<Uint8Array, Uint8Array>();
  #sentBytes = 0;

  /**
   * Refuses the command whose reply began at `at`. `remembered` is the part of the reason that is the same on all
   * replicas.
   */
  refuse(writer: ByteWriter, at: number, refusal: Refusal, words: string, remembered = forgotten): void {
    replies.refuse(writer, at, refusal, remembered);
    this.#reasons.push({ at, end: writer.length, refusal, words });
    this.count += 1;
  }

  /**
   * Returns the reply with the reasons for all refusals since the last call. Without refusals, the reply is unchanged.
   */
  tell(reply: Uint8Array): Uint8Array {
    if (this.#reasons.length === 0) return reply;
    const reasons = this.#reasons.splice(0);
    this.count = 0;
    const told = withWords(reply, reasons);
    this.#sent.set(reply, told);
    this.#sentBytes += told.length;
    for (const [oldest, { length }] of this.#sent) {
      if (this.#sentBytes <= keptBytes) break;
      this.#sent.delete(oldest);
      this.#sentBytes -= length;
    }
    return told;
  }

  /** Drops the refusals of a reply that is never completed. They would otherwise replace parts of the next one. */
  discard(): void {
    this.#reasons.length = 0;
    this.count = 0;
  }

  /** Returns a remembered reply with its reasons, if these are still known. */
  tellAgain(reply: Uint8Array): Uint8Array {
    return this.#sent.get(reply) ?? reply;
  }
}

function withWords(reply: Uint8Array, reasons: readonly Reason[]): Uint8Array {
  const writer = new ByteWriter(reply.length + 64 * reasons.length);
  let copied = 0;
  for (const { at, end, refusal, words } of reasons) {
    if (writer.length > at + messageBytes) break;
    writer.raw(reply.subarray(copied, at));
    replies.refuse(writer, writer.length, refusal, words);
    copied = end;
  }
  writer.raw(reply.subarray(copied));
  return writer.take();
}
