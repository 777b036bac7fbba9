/**
 * Bytes in memory that all threads of the process see. A message to another thread says where they lie, so that all who
 * need them refer to one copy. Nothing is ever written over them.
 */
import { ByteWriter, referredBytes } from "./bytes.ts";
import { copyBytes } from "./copying.ts";

const isThere = typeof SharedArrayBuffer !== "undefined";

/** Many pieces lie in one buffer, which stays until none of them is needed. */
const bufferBytes = 1024 * 1024;
/** A longer piece has a buffer of its own: it would waste the end of a common one. */
const aloneBytes = bufferBytes / 4;
/** The engine copies whole words faster. */
const wordBytes = 8;

/** The buffers that stand for shared ones, each for `togetherBytes` of them. */
const counted = new WeakMap<SharedArrayBuffer, ArrayBuffer>();
/** With less, V8 would spend more time on marking than the nodes spend on long values. */
const togetherBytes = 64 * 1024 * 1024;
let uncountedBytes = 0;

/**
 * V8 does not count shared memory when it decides whether to collect garbage, so a thread would keep buffers that it no longer
 * needs. Another buffer of half their size is counted instead. It takes no memory, because nothing is written to it.
 */
export function countShared(buffer: SharedArrayBuffer): void {
  uncountedBytes += buffer.byteLength;
  if (uncountedBytes < togetherBytes) return;
  const sizeBytes = Math.ceil(uncountedBytes / 2);
  // The engine reserves a resizable buffer without clearing it.
  counted.set(buffer, new ArrayBuffer(sizeBytes, { maxByteLength: sizeBytes }));
  uncountedBytes = 0;
}

/** Whether other threads can see the bytes where they lie. */
export function isShared(bytes: Uint8Array): bytes is Uint8Array<SharedArrayBuffer> {
  return isThere && bytes.buffer instanceof SharedArrayBuffer;
}

/** Copies bytes into shared buffers; where the host has none, into others. */
export class SharedSlab {
  #bytes: Uint8Array = new Uint8Array(0);
  #used = 0;

  /** Copies parts, which have so many bytes together, to one place. */
  join(parts: readonly Uint8Array[], sizeBytes: number): Uint8Array {
    const joined = this.#take(sizeBytes);
    let at = 0;
    for (const part of parts) {
      copyBytes(part, 0, part.length, joined, at);
      at += part.length;
    }
    return joined;
  }

  #take(sizeBytes: number): Uint8Array {
    if (sizeBytes > aloneBytes) return newSharedBytes(sizeBytes);
    if (sizeBytes > this.#bytes.length - this.#used) {
      this.#bytes = newSharedBytes(bufferBytes);
      this.#used = 0;
    }
    const at = this.#used;
    this.#used += Math.ceil(sizeBytes / wordBytes) * wordBytes;
    return this.#bytes.subarray(at, at + sizeBytes);
  }
}

/** Ordinary bytes where the host has no shared memory. */
export function newSharedBytes(sizeBytes: number): Uint8Array {
  if (!isThere) return new Uint8Array(sizeBytes);
  // A growable buffer returns its pages to the system when it is freed. Otherwise glibc would keep them.
  const buffer = new SharedArrayBuffer(sizeBytes, { maxByteLength: sizeBytes });
  countShared(buffer);
  // Without a length, the view would follow the buffer's size, and be slower.
  return new Uint8Array(buffer, 0, sizeBytes);
}

/** A buffer for short pieces. */
const shortBufferBytes = 4 * 1024;
/** The largest buffer for several long pieces. A piece that does not fit into the rest of it is copied to the next buffer. */
const mostBufferBytes = 4 * 1024 * 1024;

/**
 * Writes one piece after the other, and never over a piece that was taken. Long pieces lie in shared buffers, so that they are
 * sent from where they were written.
 */
export class PieceWriter extends ByteWriter {
  /** Of the last shared buffer. The next one is twice as large. */
  #sharedBytes = 0;

  protected override larger(sizeBytes: number): Uint8Array<ArrayBuffer> {
    if (sizeBytes < referredBytes) return new Uint8Array(shortBufferBytes);
    this.#sharedBytes = Math.max(sizeBytes, Math.min(2 * this.#sharedBytes, mostBufferBytes));
    // Nothing that a writer does to its memory depends on who else sees it.
    return newSharedBytes(this.#sharedBytes) as Uint8Array<ArrayBuffer>;
  }
}
