/**
 * Writes plain messages at their final place: values one after the other, in chunk after chunk. A value begins with
 * four zero bytes as a mark, and each message follows its size, as `encodeMessages` of the protocol writes them and
 * `messagesOf` reads them.
 */
import { limits } from "@synod/protocol";
import { LimitError } from "@synod/replica/internal";
import { isBytes } from "@synod/store/internal";
import { sound } from "../base/texts.ts";
import type { Chunk, MessageMemory, Parcel } from "./message-memory.ts";

/** The size of the number before each message, and of the mark. */
export const wordBytes = 4;

/** Writes a message into `view`, from the byte `at` on; `index` counts them from 0. Must not wait: the message leaves when it returns. */
export type WriteMessage = (view: DataView, at: number, index: number) => void;

/** A value that is being written. */
export interface Draft extends Parcel {
  readonly chunk: Chunk;
}

export class MessageWriter {
  readonly #memory: MessageMemory;
  #chunk: Chunk | undefined;

  constructor(memory: MessageMemory) {
    this.#memory = memory;
  }

  /**
   * Begins a value with room for messages of this total size, including their lengths. When the result of the value is
   * known, the caller must leave the chunk.
   */
  begin(sizeBytes: number): Draft {
    const chunk = this.#chunkWith(wordBytes + sizeBytes);
    const start = chunk.usedBytes;
    chunk.view.setUint32(start, 0);
    chunk.usedBytes += wordBytes;
    chunk.writers += 1;
    chunk.values += 1;
    return { bytes: chunk.bytes, chunk, start, end: chunk.usedBytes };
  }

  /** Extends a value. Returns false when other data follows it, or the chunk ends. */
  extend(draft: Draft, sizeBytes: number): boolean {
    const { chunk } = draft;
    const isLast = chunk === this.#chunk && draft.end === chunk.usedBytes;
    if (!isLast || chunk.usedBytes + sizeBytes > draft.bytes.length) return false;
    chunk.usedBytes += sizeBytes;
    draft.end = chunk.usedBytes;
    return true;
  }

  close(): void {
    if (this.#chunk !== undefined) this.#memory.passOn(this.#chunk);
    this.#chunk = undefined;
  }

  #chunkWith(sizeBytes: number): Chunk {
    this.#chunk ??= this.#memory.take();
    while (this.#chunk.usedBytes + sizeBytes > this.#chunk.bytes.length) {
      this.#memory.close(this.#chunk);
      this.#chunk = this.#memory.take();
    }
    return this.#chunk;
  }
}

/**
 * The bytes that messages take in a value.
 *
 * @throws LimitError when they are too large for a value, CommandRefused for half a surrogate pair, TypeError for
 *   anything other than text or bytes
 */
export function sizeOf(messages: readonly (string | Uint8Array)[]): number {
  let sizeBytes = 0;
  for (const message of messages) sizeBytes += wordBytes + lengthOf(message);
  requireFit(sizeBytes, messages.length);
  return sizeBytes;
}

/** Callers without type checks may pass anything. */
function lengthOf(message: unknown): number {
  if (typeof message === "string") return Buffer.byteLength(sound("message", message));
  if (isBytes(message)) return message.length === 0 ? lengthOfEmpty(message) : message.length;
  const kind = Object.prototype.toString.call(message).slice("[object ".length, -1);
  throw new TypeError(`message: expected a string or a Uint8Array, got ${kind}`);
}

/**
 * An array that was transferred to another thread is empty and cannot be written; skipping it would leave a gap before
 * the others.
 */
function lengthOfEmpty(message: Uint8Array): number {
  try {
    return new Uint8Array(message).length;
  } catch (cause) {
    throw new TypeError(
      "message: its memory was transferred to another thread or made smaller: send a copy, or send the message first",
      {
        cause,
      },
    );
  }
}

/** @throws LimitError when this many messages of this size, with their lengths, do not fit into a value */
export function requireFit(sizeBytes: number, count = 1): void {
  if (wordBytes + sizeBytes <= limits.valueBytes) return;
  const limitBytes = limits.valueBytes - (1 + count) * wordBytes;
  if (limitBytes < 0) throw new RangeError(`messages: ${count} are too many for one call: use sendAll(messages)`);
  const ownBytes = sizeBytes - count * wordBytes;
  const what = count === 1 ? "a message" : `a call with ${count} messages`;
  throw new LimitError("valueBytes", ownBytes, { what, limitBytes });
}

/** Writes messages from this offset on. The caller has checked that there is room. */
export function writeMessages({ buffer, view }: Chunk, from: number, messages: readonly (string | Uint8Array)[]): void {
  let at = from;
  for (const message of messages) {
    const start = at + wordBytes;
    if (typeof message === "string") at = start + buffer.write(message, start);
    else {
      buffer.set(message, start);
      at = start + message.length;
    }
    view.setUint32(start - wordBytes, at - start, true);
  }
}

/** Like `writeMessages`, for messages of one size that `write` writes. */
export function writeEach(
  { view }: Chunk,
  from: number,
  { first, count, sizeBytes }: { readonly first: number; readonly count: number; readonly sizeBytes: number },
  write: WriteMessage,
): void {
  let at = from;
  for (let index = first; index < first + count; index++) {
    view.setUint32(at, sizeBytes, true);
    write(view, at + wordBytes, index);
    at += wordBytes + sizeBytes;
  }
}
