/**
 * Writes and reads the bytes of a snapshot in parts. The machine, the storage and the network may divide them differently.
 */
import { byteString, ByteWriter, DecodeError, joined, u32 } from "@synod/wire/internal";

/** A part of a snapshot ends when it has at least this many bytes. */
export const partBytes = 128 * 1024;

/** The writers of finished snapshots. A replica and its machine use one each, and several replicas may share a thread. */
const spareWriters: ByteWriter[] = [];
const mostSpareWriters = 6;
/** A machine may return much longer parts. The memory for those is not kept. */
const mostSpareBytes = 4 * partBytes;

/**
 * Writes parts with the memory of an earlier snapshot. A small state is saved many times a second under load, and new
 * memory for each snapshot would make V8 collect garbage three times as often.
 */
export function* withSpareWriter(
  write: (writer: ByteWriter) => Iterable<Uint8Array>,
): Generator<Uint8Array, undefined> {
  const writer = spareWriters.pop() ?? new ByteWriter();
  yield* write(writer);
  writer.clear();
  if (spareWriters.length < mostSpareWriters && writer.memory.length <= mostSpareBytes) spareWriters.push(writer);
  return undefined;
}

/** Returns the written bytes as a part of a snapshot. */
export type NextPart = (writer: ByteWriter) => Generator<Uint8Array, void>;

/** Returns a part that is never overwritten. */
export function* ownPart(writer: ByteWriter): Generator<Uint8Array, void> {
  yield writer.take();
}

/** Returns a part that the next one overwrites, so the caller must copy it before it asks for more. */
export function* overwrittenPart(writer: ByteWriter): Generator<Uint8Array, void> {
  yield writer.view();
  writer.clear();
}

/**
 * An iterator over parts that are produced on demand from the state captured at the call. A generator alone would not
 * release the capture when it is dropped before its first part, because its `finally` would not run.
 */
export function partsOf(produce: Iterator<Uint8Array>, release: () => void): IterableIterator<Uint8Array> {
  let ended = false;
  const end = (): IteratorReturnResult<undefined> => {
    if (!ended) release();
    ended = true;
    return { done: true, value: undefined };
  };
  return {
    [Symbol.iterator]() {
      return this;
    },
    next() {
      if (ended) return end();
      const part = produce.next();
      return part.done === true ? end() : part;
    },
    return: end,
  };
}

/** Reads values from parts. A value may extend over several parts. Every read is checked. */
export class PartsReader {
  readonly #parts: Iterator<Uint8Array>;
  #part: Uint8Array = new Uint8Array(0);
  #at = 0;
  /** The size of the parts before this one. */
  #before = 0;

  constructor(parts: Iterable<Uint8Array>) {
    this.#parts = parts[Symbol.iterator]();
  }

  /** The number of bytes that were read. */
  get offset(): number {
    return this.#before + this.#at;
  }

  u32(field: string): number {
    const inPart = this.#at + 4 <= this.#part.length;
    const bytes = inPart ? this.#part : this.raw(4, field);
    const at = inPart ? this.#at : 0;
    if (inPart) this.#at += 4;
    return u32(bytes, at);
  }

  /** A safe integer from 0, in 8 bytes. */
  integer(field: string): number {
    const value = joined(this.u32(field), this.u32(field));
    if (!Number.isSafeInteger(value)) throw this.error(field, "an integer below 2^53");
    return value;
  }

  /** A length of 4 bytes, then a byte string. */
  text(field: string): string {
    return this.rawText(this.u32(field), field);
  }

  /** The next `count` bytes as a byte string. */
  rawText(count: number, field: string): string {
    const start = this.#at;
    if (start + count > this.#part.length) return byteString(this.raw(count, field));
    this.#at = start + count;
    return byteString(this.#part, start, this.#at);
  }

  /** A length of 4 bytes, then the bytes. */
  bytes(field: string): Uint8Array {
    return this.raw(this.u32(field), field);
  }

  /** The next `count` bytes. The result is a view if they are in a single part. */
  raw(count: number, field: string): Uint8Array {
    if (this.#at + count <= this.#part.length) return this.#part.subarray(this.#at, (this.#at += count));
    // No memory is reserved for an announced size; only bytes that have arrived are kept.
    const pieces: Uint8Array[] = [];
    let missing = count;
    while (missing > 0) {
      if (this.#at === this.#part.length && !this.#nextPart()) throw this.error(field, `${missing} more bytes`);
      const piece = this.#part.subarray(this.#at, Math.min(this.#part.length, this.#at + missing));
      this.#at += piece.length;
      missing -= piece.length;
      pieces.push(piece);
    }
    return together(pieces, count);
  }

  /** The remaining bytes, in parts of any size. */
  *rest(): Generator<Uint8Array, undefined> {
    do {
      yield this.#part.subarray(this.#at);
      this.#at = this.#part.length;
    } while (this.#nextPart());
    return undefined;
  }

  /** Throws if any bytes remain. */
  end(field: string): void {
    while (this.#at === this.#part.length) if (!this.#nextPart()) return;
    throw this.error(field, "the end");
  }

  /** An error about the next field. */
  error(field: string, expected: string): DecodeError {
    return new DecodeError(field, this.offset, expected);
  }

  #nextPart(): boolean {
    const next = this.#parts.next();
    if (next.done === true) return false;
    this.#before += this.#part.length;
    this.#part = next.value;
    this.#at = 0;
    return true;
  }
}

/** Joins pieces with `sizeBytes` bytes in total. */
function together(pieces: readonly Uint8Array[], sizeBytes: number): Uint8Array {
  const bytes = new Uint8Array(sizeBytes);
  let at = 0;
  for (const piece of pieces) {
    bytes.set(piece, at);
    at += piece.length;
  }
  return bytes;
}
