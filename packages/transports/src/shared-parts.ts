/**
 * Long parts of a frame do not pass through the ring. They lie in memory that both threads share, and the frame in the
 * ring ends with references to them. The sender posts each shared buffer once through the message port.
 *
 *     reference   place in the frame u32 | number of the buffer u32 | place in the buffer u32 | length u32
 */
import { countShared, isShared, referredBytes as leastBytes, SharedSlab, type Reference } from "@synod/wire/internal";

/** Both ends remember this many of the latest buffers. An older buffer is sent again, with a new number. */
const rememberedBuffers = 4;
/**
 * A frame of at least this size without shared parts is copied to shared memory, and the ring contains only a reference
 * to it. This takes one copy instead of two.
 */
const longBytes = 32 * 1024;
/**
 * A reference has only the low 32 bits of a buffer's number, which a busy path uses up within weeks. The numbers begin
 * below zero, so that every path passes that point early.
 */
const beforeFirstNumber = -2;
const wordBytes = 4;
const referenceBytes = 4 * wordBytes;

/** A frame as it goes through the ring. */
interface Shortened {
  readonly parts: readonly Uint8Array[];
  readonly sizeBytes: number;
  readonly references: number;
  /** The number of bytes to which it refers. */
  readonly referredBytes: number;
}

export class SharedPartsSender {
  readonly #post: (buffer: SharedArrayBuffer) => void;
  readonly #slab = new SharedSlab();
  /** The buffers that the receiver remembers, the latest last. */
  readonly #remembered: SharedArrayBuffer[] = [];
  #latest = beforeFirstNumber;

  /** @param post sends a buffer by the message port */
  constructor(post: (buffer: SharedArrayBuffer) => void) {
    this.#post = post;
  }

  /** Replaces the shared parts of a frame by references. */
  shorten(parts: readonly Uint8Array[], sizeBytes: number): Shortened {
    const short: Uint8Array[] = [];
    const references: number[] = [];
    let shortBytes = 0;
    for (const part of parts) {
      if (part.length >= leastBytes && isShared(part)) references.push(shortBytes, ...this.#placeOf(part));
      else {
        short.push(part);
        shortBytes += part.length;
      }
    }
    if (references.length === 0) {
      const whole = sizeBytes < longBytes ? undefined : this.#slab.join(parts, sizeBytes);
      if (whole === undefined || !isShared(whole)) return { parts, sizeBytes, references: 0, referredBytes: 0 };
      references.push(0, ...this.#placeOf(whole));
      short.length = 0;
      shortBytes = 0;
    }
    short.push(new Uint8Array(Uint32Array.from(references).buffer));
    return {
      parts: short,
      sizeBytes: shortBytes + references.length * wordBytes,
      references: (references.length * wordBytes) / referenceBytes,
      referredBytes: sizeBytes - shortBytes,
    };
  }

  #placeOf({ buffer, byteOffset, length }: Uint8Array<SharedArrayBuffer>): readonly number[] {
    return [this.#numberOf(buffer), byteOffset, length];
  }

  #numberOf(buffer: SharedArrayBuffer): number {
    const index = this.#remembered.lastIndexOf(buffer);
    if (index >= 0) return this.#latest - (this.#remembered.length - 1 - index);
    this.#post(buffer);
    this.#remembered.push(buffer);
    if (this.#remembered.length > rememberedBuffers) this.#remembered.shift();
    this.#latest += 1;
    return this.#latest;
  }
}

/** A frame without its parts in shared memory. Each of these parts is a field of a message. */
export interface ReferringFrame {
  readonly frame: Uint8Array;
  readonly references: readonly Reference[];
  /** The number of bytes that did not pass through the ring, and the size of the whole frame. */
  readonly referredBytes: number;
  readonly sizeBytes: number;
}

export class SharedPartsReceiver {
  readonly #buffers = new Map<number, SharedArrayBuffer>();
  #latest = beforeFirstNumber;

  /** Called for each buffer that arrives through the message port. */
  add(buffer: SharedArrayBuffer): void {
    countShared(buffer);
    this.#latest += 1;
    this.#buffers.set(this.#latest, buffer);
  }

  /**
   * Finds the parts that a frame refers to.
   *
   * @param receive reads the next message of the port; returns false when there is none
   * @returns undefined when a buffer has not arrived
   */
  restore(shortened: Uint8Array, count: number, receive: () => boolean): ReferringFrame | undefined {
    const frame = shortened.subarray(0, shortened.length - count * referenceBytes);
    const words = new DataView(shortened.buffer, shortened.byteOffset + frame.length, count * referenceBytes);
    const references: Reference[] = [];
    let referredBytes = 0;
    for (let word = 0; word < words.byteLength; word += referenceBytes) {
      const number = this.#latest + ((words.getUint32(word + wordBytes, true) - this.#latest) | 0);
      while (this.#latest < number) if (!receive()) return undefined;
      const buffer = this.#buffers.get(number);
      if (buffer === undefined) return undefined;
      this.#forgetThrough(number - rememberedBuffers);
      const bytes = new Uint8Array(
        buffer,
        words.getUint32(word + 2 * wordBytes, true),
        words.getUint32(word + 3 * wordBytes, true),
      );
      references.push({ at: words.getUint32(word, true), bytes });
      referredBytes += bytes.length;
    }
    const sizes = { referredBytes, sizeBytes: frame.length + referredBytes };
    const [whole] = references;
    if (whole?.bytes.length === sizes.sizeBytes) return { frame: whole.bytes, references: [], ...sizes };
    return { frame, references, ...sizes };
  }

  #forgetThrough(last: number): void {
    for (const number of this.#buffers.keys()) {
      if (number > last) return;
      this.#buffers.delete(number);
    }
  }
}
