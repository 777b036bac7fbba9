/**
 * Reads and writes bytes, and checks that each access is within bounds. All numbers are little-endian.
 *
 * Text is represented as byte strings: each code unit of such a string is one byte (0 to 255). `utf8Bytes` and
 * `utf8Text` convert between these and ordinary strings, where text enters and leaves the system. Everything in between
 * compares, joins and stores byte strings as they are.
 */
import { byteString, writeByteString } from "./byte-string.ts";
import { copyBytes } from "./copying.ts";
import { DecodeError } from "./decode-error.ts";

/** The smallest capacity of a writer that has to grow. */
const leastBytes = 64;

/** The engine copies whole words faster. */
const wordBytes = 8;

/** A field of at least this size becomes a part of its own, without a copy. Copying a shorter one is faster. */
export const referredBytes = 1024;

/** A field that belongs into other bytes at `at`, but was not copied there. */
export interface Reference {
  readonly at: number;
  readonly bytes: Uint8Array;
}

/** Writes bytes one after the other, and grows as needed. */
export class ByteWriter {
  /**
   * The written bytes with free space behind them, and a view of the same memory for numbers. A caller that has
   * reserved space can write there directly. When the writer grows, it replaces both.
   */
  memory: Uint8Array<ArrayBuffer>;
  numbers: DataView<ArrayBuffer>;
  /** The number of written bytes. */
  length = 0;
  /** Fields of at least this size are referred to instead of copied. */
  refersFrom = Infinity;
  readonly #references: Reference[] = [];
  /** The number of bytes that were referred to. `length` does not include them. */
  referredBytes = 0;

  constructor(capacityBytes = 256) {
    this.memory = new Uint8Array(capacityBytes);
    this.numbers = new DataView(this.memory.buffer);
  }

  /** Reserves space for `count` bytes, which the caller must then write. Returns the offset of the space. */
  reserve(count: number): number {
    const at = this.length;
    const length = at + count;
    if (length > this.memory.length) {
      const written = this.memory;
      this.use(this.larger(length));
      copyBytes(written, 0, at, this.memory, 0);
    }
    this.length = length;
    return at;
  }

  u8(value: number): void {
    const at = this.reserve(1);
    this.memory[at] = value;
  }

  u32(value: number): void {
    const at = this.reserve(4);
    this.numbers.setUint32(at, value, true);
  }

  /** A safe integer from 0, in 8 bytes. */
  integer(value: number): void {
    const at = this.reserve(8);
    setIntegerAt(this.numbers, at, value);
  }

  /** Appends bytes without their length. */
  raw(bytes: Uint8Array): void {
    const at = this.reserve(bytes.length);
    copyBytes(bytes, 0, bytes.length, this.memory, at);
  }

  /** Appends the bytes from `start` to `end` without their length. This is faster than `raw` with a view. */
  rawPart(bytes: Uint8Array, start: number, end: number): void {
    const at = this.reserve(end - start);
    copyBytes(bytes, start, end, this.memory, at);
  }

  /** Inserts bytes at `at` without copying them. The caller must not change them before it has called `parts`. */
  refer(bytes: Uint8Array, at: number): void {
    this.#references.push({ at, bytes });
    this.referredBytes += bytes.length;
  }

  /** All bytes in order: views of the written bytes, and between them the bytes that were referred to. */
  parts(): readonly Uint8Array[] {
    if (this.referredBytes === 0 && this.length > 0) return [this.memory.subarray(0, this.length)];
    const parts: Uint8Array[] = [];
    let end = 0;
    for (const { at, bytes } of this.#references) {
      parts.push(this.memory.subarray(end, at), bytes);
      end = at;
    }
    if (end < this.length) parts.push(this.memory.subarray(end, this.length));
    return parts;
  }

  /** A length of 4 bytes, then the bytes. */
  bytes(bytes: Uint8Array): void {
    this.u32(bytes.length);
    this.raw(bytes);
  }

  /** A length of 4 bytes, then a byte string. */
  text(text: string): void {
    this.u32(text.length);
    this.rawText(text);
  }

  /** Appends a byte string without its length. */
  rawText(text: string): void {
    const at = this.reserve(text.length);
    writeByteString(text, this.memory, at);
  }

  /**
   * Appends a text as UTF-8 if it is ASCII and not longer than `mostLength`. Otherwise it appends nothing and returns
   * false. For short texts.
   */
  ascii(text: string, mostLength = Infinity): boolean {
    const length = text.length;
    if (length > mostLength) return false;
    const at = this.reserve(length);
    const bytes = this.memory;
    for (let i = 0; i < length; i++) {
      const code = text.charCodeAt(i);
      if (code > 0x7f) {
        this.length = at;
        return false;
      }
      bytes[at + i] = code;
    }
    return true;
  }

  /** Overwrites a byte that was written before. */
  setU8(at: number, value: number): void {
    if (at >= this.length) throw new RangeError(`offset ${at} is past the ${this.length} bytes written`);
    this.memory[at] = value;
  }

  /** Overwrites 4 bytes that were written before, for example with a length that is known only now. */
  setU32(at: number, value: number): void {
    if (at + 4 > this.length) throw new RangeError(`offset ${at} is past the ${this.length} bytes written`);
    this.numbers.setUint32(at, value, true);
  }

  /** Overwrites 8 bytes with an integer. */
  setInteger(at: number, value: number): void {
    if (at + 8 > this.length) throw new RangeError(`offset ${at} is past the ${this.length} bytes written`);
    setIntegerAt(this.numbers, at, value);
  }

  /** A view of the bytes from `start` to `end`. It is valid only until the next write. */
  view(start = 0, end = this.length): Uint8Array<ArrayBuffer> {
    return this.memory.subarray(start, end);
  }

  /** The written bytes in a new buffer of exactly their size. */
  copy(): Uint8Array<ArrayBuffer> {
    return this.memory.slice(0, this.length);
  }

  /** Returns the written bytes. The writer continues behind them, in the same buffer. */
  takePiece(): Uint8Array {
    const piece = this.memory.subarray(0, this.length);
    this.use(this.memory.subarray(Math.ceil(this.length / wordBytes) * wordBytes));
    this.length = 0;
    return piece;
  }

  /**
   * Returns the written bytes together with their buffer. The writer continues with a new buffer of `capacityBytes`.
   */
  take(capacityBytes = 0): Uint8Array<ArrayBuffer> {
    const taken = this.memory.subarray(0, this.length);
    this.use(new Uint8Array(capacityBytes));
    this.length = 0;
    return taken;
  }

  /** Removes everything written from `length` on. */
  truncate(length: number): void {
    if (length < this.length) this.length = length;
    for (let last = this.#references.at(-1); last !== undefined && last.at > length; last = this.#references.at(-1)) {
      this.#references.pop();
      this.referredBytes -= last.bytes.length;
    }
  }

  /** Removes everything written, but keeps the buffer. */
  clear(): void {
    this.length = 0;
    if (this.referredBytes > 0) this.truncate(0);
  }

  /** Memory for so many bytes, which the present memory has no room for. */
  protected larger(sizeBytes: number): Uint8Array<ArrayBuffer> {
    return new Uint8Array(Math.max(sizeBytes, this.memory.length * 2, leastBytes));
  }

  protected use(memory: Uint8Array<ArrayBuffer>): void {
    this.memory = memory;
    this.numbers = new DataView(memory.buffer, memory.byteOffset, memory.length);
  }
}

/** Reads bytes one after the other, and checks each access. Each method says whether it returns a view or a copy. */
export class ByteReader {
  /** The bytes and a view of the same memory for numbers, for callers that read between two offsets directly. */
  source: Uint8Array;
  numbers: DataView;
  /** The offset of the next byte, and the offset behind the last one. */
  offset: number;
  endOffset: number;
  /** Fields that lie elsewhere, in order, and how many were not read yet. The end counts these as if they were here. */
  #references: readonly Reference[] = [];
  referencesLeft = 0;

  constructor(bytes: Uint8Array, start = 0, end = bytes.length) {
    this.source = bytes;
    this.numbers = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.offset = start;
    this.endOffset = end;
  }

  /** Continues with other bytes, so that one reader can be used many times. */
  reset(bytes: Uint8Array, start = 0, end = bytes.length): void {
    if (bytes !== this.source) this.numbers = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.source = bytes;
    this.offset = start;
    this.endOffset = end;
  }

  /** Continues with a part of the bytes of another reader. This is faster than `reset` with these bytes. */
  resetWithin({ source, numbers }: ByteReader, start: number, end: number): void {
    this.source = source;
    this.numbers = numbers;
    this.offset = start;
    this.endOffset = end;
  }

  /** From here on some fields lie elsewhere. */
  refer(references: readonly Reference[]): void {
    this.#references = references;
    this.referencesLeft = references.length;
  }

  /** The field of so many bytes that belongs at `at`, if it lies elsewhere. */
  takeReference(at: number, length: number): Uint8Array | undefined {
    const next = this.#references.at(-this.referencesLeft);
    if (next?.at !== at || next.bytes.length !== length) return undefined;
    this.referencesLeft -= 1;
    this.endOffset -= length;
    return next.bytes;
  }

  get remaining(): number {
    return this.endOffset - this.offset;
  }

  u8(field: string): number {
    return this.numbers.getUint8(this.#take(1, field));
  }

  u32(field: string): number {
    return this.numbers.getUint32(this.#take(4, field), true);
  }

  integer(field: string): number {
    const at = this.#take(8, field);
    const value = integerAt(this.numbers, at);
    if (!Number.isSafeInteger(value)) throw new DecodeError(field, at, "an integer below 2^53");
    return value;
  }

  flag(field: string): boolean {
    const at = this.#take(1, field);
    const value = this.numbers.getUint8(at);
    if (value > 1) throw new DecodeError(field, at, `0 or 1, got ${value}`);
    return value === 1;
  }

  /** The next `count` bytes, as a view. */
  raw(count: number, field: string): Uint8Array {
    const at = this.#take(count, field);
    return this.source.subarray(at, at + count);
  }

  /** A length of 4 bytes followed by the bytes, as a view. */
  bytes(field: string): Uint8Array {
    return this.raw(this.u32(field), field);
  }

  /** A length of 4 bytes, then a byte string. */
  text(field: string): string {
    return this.rawText(this.u32(field), field);
  }

  /** The next `count` bytes as a byte string. */
  rawText(count: number, field: string): string {
    const at = this.#take(count, field);
    return byteString(this.source, at, at + count);
  }

  /** Skips `count` bytes. */
  skip(count: number, field: string): void {
    this.#take(count, field);
  }

  /** Continues at `offset`, which must not be behind the present offset. */
  seek(offset: number, field: string): void {
    if (offset < this.offset || offset > this.endOffset) {
      throw new DecodeError(field, this.offset, `an offset from ${this.offset} to ${this.endOffset}, got ${offset}`);
    }
    this.offset = offset;
  }

  /** Throws if there are unread bytes. */
  end(field: string): void {
    const left = this.endOffset - this.offset;
    if (left > 0) throw new DecodeError(field, this.offset, `the end, got ${left} more bytes`);
  }

  #take(count: number, field: string): number {
    const at = this.offset;
    if (count > this.endOffset - at) {
      throw new DecodeError(field, at, `${count} bytes, got ${this.endOffset - at}`);
    }
    this.offset = at + count;
    return at;
  }
}

// The functions below read and write numbers at a given offset, for code that has checked a whole range of bytes before.

export const twoTo32 = 2 ** 32;

export function u32(bytes: Uint8Array, at: number): number {
  const low = (bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8);
  return (low | ((bytes[at + 2] ?? 0) << 16) | ((bytes[at + 3] ?? 0) << 24)) >>> 0;
}

/** 8 bytes as a number. It is not a safe integer if the bytes were not written as one. */
export function integer(bytes: Uint8Array, at: number): number {
  return joined(u32(bytes, at), u32(bytes, at + 4));
}

/**
 * Joins the two halves of an 8-byte number. Small numbers avoid the multiplication, because the engine would store its
 * result as a separate object.
 */
export function joined(low: number, high: number): number {
  return high === 0 ? low : high * twoTo32 + low;
}

/** The same for memory that is accessed through a DataView. */
export function integerAt(numbers: DataView, at: number): number {
  const low = numbers.getUint32(at, true);
  const high = numbers.getUint32(at + 4, true);
  return high === 0 ? low : high * twoTo32 + low;
}

export function setIntegerAt(numbers: DataView, at: number, value: number): void {
  numbers.setUint32(at, value, true);
  numbers.setUint32(at + 4, value / twoTo32, true);
}

export function setU32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
  bytes[at + 2] = value >>> 16;
  bytes[at + 3] = value >>> 24;
}

export function setInteger(bytes: Uint8Array, at: number, value: number): void {
  setU32(bytes, at, value);
  setU32(bytes, at + 4, Math.floor(value / twoTo32));
}
