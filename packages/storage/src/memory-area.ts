/**
 * Shared memory for volatile storage. The main thread creates the memory and passes it to a worker thread. So the data
 * survives if the worker stops at any instruction, but not the end of the process.
 *
 * The memory has two halves. One is in use; the next content is prepared in the other. After the bytes are written, a
 * single atomic store makes the change visible: it sets the length of a half, or which half is in use.
 */
import { StorageError } from "./error.ts";

/** A handle to the memory, which can be posted to the thread that opens it. */
export interface MemoryArea {
  /** The first word says which half is in use. Two words for each half follow; the caller defines their meaning. */
  readonly control: SharedArrayBuffer;
  readonly halves: readonly [SharedArrayBuffer, SharedArrayBuffer];
}

const firstBytes = 64 * 1024;
const mostBytes = 1024 * 1024 * 1024;
const controlWords = 8;

/**
 * Replaces shared memory in web pages that may not use it, because their server does not send the isolation headers.
 * Only the thread that created the memory sees it.
 */
class OwnMemory extends ArrayBuffer {
  grow(sizeBytes: number): void {
    this.resize(sizeBytes);
  }
}

/** The memory can grow while it is in use, because its users read it through views. */
const Memory =
  typeof SharedArrayBuffer === "undefined" ? (OwnMemory as unknown as SharedArrayBufferConstructor) : SharedArrayBuffer;

/**
 * @param maxBytes the largest size of each half. Memory is allocated only as a half grows, and is freed with the area
 */
export function newMemoryArea(maxBytes: number): MemoryArea {
  if (!Number.isInteger(maxBytes) || maxBytes < 1 || maxBytes > mostBytes) {
    throw new RangeError(`maxBytes: expected 1 to ${mostBytes}, got ${maxBytes}`);
  }
  const half = (): SharedArrayBuffer => new Memory(Math.min(firstBytes, maxBytes), { maxByteLength: maxBytes });
  return {
    control: new Memory(controlWords * Float64Array.BYTES_PER_ELEMENT),
    halves: [half(), half()],
  };
}

/** One half of the memory. It grows up to a limit. */
export class MemoryHalf {
  readonly #buffer: SharedArrayBuffer;
  readonly #what: string;
  bytes: Uint8Array<SharedArrayBuffer>;
  view: DataView<SharedArrayBuffer>;

  constructor(buffer: SharedArrayBuffer, what: string) {
    this.#buffer = buffer;
    this.#what = what;
    this.bytes = new Uint8Array(buffer, 0, buffer.byteLength);
    this.view = new DataView(buffer, 0, buffer.byteLength);
  }

  /**
   * Grows the half to `sizeBytes` if it is smaller.
   *
   * @param elsewhereBytes bytes in other memory that count for the limit
   * @throws StorageError "full" above the limit
   */
  reserve(sizeBytes: number, elsewhereBytes = 0): void {
    const most = this.#buffer.maxByteLength;
    const wholeBytes = sizeBytes + elsewhereBytes;
    if (wholeBytes > most) throw new StorageError("full", this.#what, `needs ${wholeBytes} bytes, has ${most}`);
    if (sizeBytes <= this.bytes.length) return;
    const length = this.#buffer.byteLength;
    if (sizeBytes > length) this.#buffer.grow(Math.min(most, Math.max(sizeBytes, length * 2)));
    this.refresh();
  }

  /** Extends the views to the whole half, which another user of the area may have grown. */
  refresh(): void {
    this.bytes = new Uint8Array(this.#buffer, 0, this.#buffer.byteLength);
    this.view = new DataView(this.#buffer, 0, this.#buffer.byteLength);
  }
}
