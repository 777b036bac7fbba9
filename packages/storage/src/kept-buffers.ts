/**
 * Keeps the buffers of long parts of records. Such a part lies in memory that threads share, and a log in memory refers
 * to it instead of copying it. The main thread owns the log and keeps these buffers, so they outlive the thread of the
 * log.
 *
 *     references   count u32 | for each: place in the record u32 | number of the buffer u32 | place in the buffer u32 | length u32
 */
import { isShared, referredBytes } from "@synod/wire/internal";

/** The buffers of a log, by number. */
export type KeptBuffers = Map<number, SharedArrayBuffer>;

/** The message in which the thread of a log reports a change to the owner of the log. */
export interface BufferChange {
  readonly kept?: { readonly number: number; readonly buffer: SharedArrayBuffer };
  /** No record refers to these any more. */
  readonly forgotten?: readonly number[];
}

/**
 * Applies a change that the thread has reported. The buffers are not counted for garbage collection here, because the
 * clients in the main thread have written most of them, and count them.
 */
export function changeBuffers(buffers: KeptBuffers, { kept, forgotten = [] }: BufferChange): void {
  if (kept !== undefined) buffers.set(kept.number, kept.buffer);
  for (const number of forgotten) buffers.delete(number);
}

/** A record that refers to buffers. */
export interface ReferringRecord {
  readonly parts: readonly Uint8Array[];
  /** The numbers of the buffers. */
  readonly numbers: readonly number[];
  /** The number of bytes to which the record refers. */
  readonly elsewhereBytes: number;
}

export class LogBuffers {
  readonly #buffers: KeptBuffers;
  readonly #tell: (change: BufferChange) => void;
  readonly #numbers: Map<SharedArrayBuffer, number>;
  #latest: number;

  /**
   * @param tell sends a change to the owner. After it has returned, the owner gets the change even if this thread ends
   */
  constructor(buffers: KeptBuffers, tell: (change: BufferChange) => void) {
    this.#buffers = buffers;
    this.#tell = tell;
    this.#numbers = new Map(Array.from(buffers, ([number, buffer]) => [buffer, number]));
    this.#latest = Math.max(0, ...buffers.keys());
  }

  /**
   * Replaces long shared parts by references, which come before the other parts. Undefined when there are no such
   * parts.
   */
  refer(parts: readonly Uint8Array[]): ReferringRecord | undefined {
    const own: Uint8Array[] = [];
    const references: number[] = [];
    const numbers: number[] = [];
    let ownBytes = 0;
    let elsewhereBytes = 0;
    for (const part of parts) {
      if (part.length >= referredBytes && isShared(part)) {
        const number = this.#numberOf(part.buffer);
        numbers.push(number);
        references.push(ownBytes, number, part.byteOffset, part.length);
        elsewhereBytes += part.length;
      } else {
        own.push(part);
        ownBytes += part.length;
      }
    }
    if (numbers.length === 0) return undefined;
    const start = Uint32Array.of(numbers.length, ...references);
    return { parts: [new Uint8Array(start.buffer), ...own], numbers, elsewhereBytes };
  }

  /** Finds the parts of a record that `refer` has written, in order. */
  restore(written: Uint8Array): ReferringRecord {
    const words = new DataView(written.buffer, written.byteOffset, written.length);
    const count = words.getUint32(0, true);
    const own = written.subarray(4 + 16 * count);
    const parts: Uint8Array[] = [];
    const numbers: number[] = [];
    let ownEnd = 0;
    let elsewhereBytes = 0;
    for (let at = 4; at < 4 + 16 * count; at += 16) {
      const ownBytes = words.getUint32(at, true);
      const number = words.getUint32(at + 4, true);
      const buffer = this.#buffers.get(number);
      if (buffer === undefined)
        throw new Error(`a record refers to buffer ${number}, which the owner of the log does not have`);
      const part = new Uint8Array(buffer, words.getUint32(at + 8, true), words.getUint32(at + 12, true));
      parts.push(own.subarray(ownEnd, ownBytes), part);
      numbers.push(number);
      ownEnd = ownBytes;
      elsewhereBytes += part.length;
    }
    parts.push(own.subarray(ownEnd));
    return { parts, numbers, elsewhereBytes };
  }

  /** Forgets all buffers except these, because no record refers to the others any more. */
  retain(needed: ReadonlySet<number>): void {
    const forgotten: number[] = [];
    for (const [buffer, number] of this.#numbers) {
      if (needed.has(number)) continue;
      this.#numbers.delete(buffer);
      forgotten.push(number);
    }
    if (forgotten.length > 0) this.#tell({ forgotten });
  }

  #numberOf(buffer: SharedArrayBuffer): number {
    const known = this.#numbers.get(buffer);
    if (known !== undefined) return known;
    // A reference has 32 bits for the number.
    do this.#latest = (this.#latest + 1) >>> 0;
    while (this.#buffers.has(this.#latest));
    this.#numbers.set(buffer, this.#latest);
    this.#tell({ kept: { number: this.#latest, buffer } });
    return this.#latest;
  }
}
