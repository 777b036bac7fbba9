/**
 * A ring of frames in shared memory. One thread writes, another reads, and neither waits for the other. If the writer
 * ends in the middle of a frame, the reader does not see that frame.
 */

import { copyBytes, joinedParts, Slab } from "@synod/wire/internal";

/**
 * The positions of the two counters (bytes read and bytes written) and of the data. Each counter has its own cache
 * line.
 */
const readWord = 0;
const writtenWord = 16;
const headerBytes = 128;
const wordBytes = Int32Array.BYTES_PER_ELEMENT;
/**
 * Each frame begins at a multiple of this, after its length and its mark. The engine copies whole words from and to shared
 * memory. If one side begins in the middle of a word, it copies single bytes, which is five times as slow.
 */
const stepBytes = 8;
/** Written in place of a length: the rest of the ring is empty, and the next frame is at its beginning. */
const skipped = -1;
/**
 * When the ring is empty and its position is above this, writing starts at the beginning again. So a large ring
 * normally uses only a few pages, which stay in the processor's cache.
 */
const nearBytes = 32 * 1024;

/** @param sizeBytes a power of two */
export function newRing(sizeBytes: number): SharedArrayBuffer {
  return new SharedArrayBuffer(headerBytes + sizeBytes);
}

/** The part that both ends share. The counters wrap around at 2^32, and their difference remains correct. */
class RingEnd {
  protected readonly words: Int32Array;
  protected readonly lengths: Int32Array;
  protected readonly bytes: Uint8Array;
  protected readonly sizeBytes: number;
  /** The number of bytes that this end has written, or read. */
  protected at: number;

  constructor(ring: SharedArrayBuffer, ownWord: number) {
    this.words = new Int32Array(ring, 0, headerBytes / wordBytes);
    this.lengths = new Int32Array(ring, headerBytes);
    this.bytes = new Uint8Array(ring, headerBytes);
    this.sizeBytes = this.bytes.length;
    this.at = Atomics.load(this.words, ownWord);
  }
}

export class RingWriter extends RingEnd {
  constructor(ring: SharedArrayBuffer) {
    super(ring, writtenWord);
  }

  /** The number of bytes that are not read yet. */
  get waitingBytes(): number {
    return (this.at - Atomics.load(this.words, readWord)) >>> 0;
  }

  /**
   * Writes a frame of `sizeBytes` bytes, given in parts.
   *
   * @param mark a number that the reader gets with the frame
   * @returns false when the frame does not fit now
   */
  write(parts: readonly Uint8Array[], sizeBytes: number, mark = 0): boolean {
    const takenBytes = spaceOf(sizeBytes);
    const waitingBytes = (this.at - Atomics.load(this.words, readWord)) >>> 0;
    let offset = this.at & (this.sizeBytes - 1);
    const isFar = waitingBytes === 0 && offset >= nearBytes && offset >= takenBytes;
    const skippedBytes = isFar || offset + takenBytes > this.sizeBytes ? this.sizeBytes - offset : 0;
    if (waitingBytes + skippedBytes + takenBytes > this.sizeBytes) return false;
    if (skippedBytes > 0) {
      this.lengths[offset / wordBytes] = skipped;
      offset = 0;
    }
    this.lengths[offset / wordBytes] = sizeBytes;
    this.lengths[offset / wordBytes + 1] = mark;
    offset += stepBytes;
    for (const part of parts) {
      copyBytes(part, 0, part.length, this.bytes, offset);
      offset += part.length;
    }
    this.at = (this.at + skippedBytes + takenBytes) | 0;
    Atomics.store(this.words, writtenWord, this.at);
    return true;
  }
}

/** Frames smaller than this share a buffer. */
const slabFrameBytes = 4096;

export class RingReader extends RingEnd {
  readonly #slab = new Slab();
  /** Of the frame that was read last. */
  mark = 0;

  constructor(ring: SharedArrayBuffer) {
    super(ring, readWord);
  }

  get isEmpty(): boolean {
    return this.at === Atomics.load(this.words, writtenWord);
  }

  /** The next frame, copied out of the ring. */
  read(): Uint8Array<ArrayBuffer> | undefined {
    if (this.at === Atomics.load(this.words, writtenWord)) return undefined;
    let offset = this.at & (this.sizeBytes - 1);
    let sizeBytes = this.lengths[offset / wordBytes] ?? 0;
    if (sizeBytes === skipped) {
      this.at = (this.at + this.sizeBytes - offset) | 0;
      offset = 0;
      sizeBytes = this.lengths[0] ?? 0;
    }
    this.mark = this.lengths[offset / wordBytes + 1] ?? 0;
    const start = offset + stepBytes;
    const written = this.bytes.subarray(start, start + sizeBytes);
    const frame = sizeBytes < slabFrameBytes ? this.#slab.copy(written) : joinedParts([written]);
    this.at = (this.at + spaceOf(sizeBytes)) | 0;
    Atomics.store(this.words, readWord, this.at);
    return frame;
  }
}

/** The space that a frame takes, including its length, up to the beginning of the next one. */
function spaceOf(frameBytes: number): number {
  return stepBytes + Math.ceil(frameBytes / stepBytes) * stepBytes;
}
