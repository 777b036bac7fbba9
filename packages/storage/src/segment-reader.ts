/**
 * Reads a log segment: visits its whole records, and distinguishes a torn end, which a crash leaves, from damage to
 * durable data.
 */
import { StorageError } from "./error.ts";
import { readWhole, type OpenFile } from "./files.ts";
import { crc32c, integer, lengthened, u32 } from "@synod/wire/internal";
import {
  decodeHeader,
  headerBytes,
  maxRecordBytes,
  recordChecksum,
  recordHeaderBytes,
  recordSeed,
  sealPosition,
  type SegmentHeader,
} from "./segment.ts";

/** How many bytes are read at a time, unless a record is longer. */
const chunkBytes = 1024 * 1024;

export class SegmentReader {
  readonly header: SegmentHeader;
  records = 0;
  recordBytes = 0;
  /** The highest position of the records in this segment; 0 when none has a position. */
  maxPosition = 0;
  /** The bytes of the file that are known to be on stable storage, not only in the system's cache. */
  durableBytes: number;
  /** The offset behind the last whole record. */
  end = headerBytes;
  /** Whether the last record is a seal. */
  sealed = false;
  /**
   * The size of the torn record behind the last whole one. Zeroes at the end of the file do not count: they are space
   * reserved in advance.
   */
  tornBytes = 0;
  /** The size of the file. */
  readonly sizeBytes: number;

  readonly #file: OpenFile;
  /**
   * The part of the file that is in memory. This array is never overwritten, because the visited records are views of
   * it.
   */
  #chunk = new Uint8Array(0);
  #chunkAt = 0;
  /** The checksums of the file from the first damage on. */
  #tail: { readonly at: number; readonly sums: Uint32Array } | undefined;

  constructor(file: OpenFile, owner: string, number: number) {
    this.#file = file;
    this.sizeBytes = file.size();
    const bytes = new Uint8Array(Math.min(headerBytes, this.sizeBytes));
    readWhole(file, bytes, 0);
    this.header = decodeHeader(bytes, file.path, owner, number);
    this.durableBytes = this.header.bornBytes;
    if (this.sizeBytes < this.durableBytes) throw this.cutOff();
  }

  /**
   * Visits the whole records up to the end or the first damage.
   *
   * @throws StorageError "corrupt" when the damaged part had been durable
   */
  read(visit: (record: Uint8Array) => void): void {
    while (this.end < this.sizeBytes) {
      const offset = this.end;
      const index = this.#recordAt(offset);
      if (index === undefined) break;
      const start = index + recordHeaderBytes;
      const length = u32(this.#chunk, index + 4);
      const position = integer(this.#chunk, index + 12);
      this.durableBytes = Math.max(this.durableBytes, offset - u32(this.#chunk, index + 8));
      this.end = offset + recordHeaderBytes + length;
      this.sealed = position === sealPosition;
      if (this.sealed) continue;
      this.records += 1;
      this.recordBytes += length;
      this.maxPosition = Math.max(this.maxPosition, position);
      visit(this.#chunk.subarray(start, start + length));
    }
    if (this.end < this.sizeBytes) this.#checkTail();
  }

  /**
   * The highest position in the segments before this one, according to the checkpoint of this one; undefined when it
   * does not contain that.
   */
  get positionBefore(): number | undefined {
    const index = this.header.bornBytes > headerBytes ? this.#recordAt(headerBytes) : undefined;
    return index === undefined ? undefined : integer(this.#chunk, index + 12) || undefined;
  }

  /** Throws if part of this segment is damaged. It is not the last segment, so all of it had been durable. */
  requireWhole(): void {
    if (this.end < this.sizeBytes) throw this.#corrupt(this.end, "a record is damaged, and later segments follow");
  }

  cutOff(): StorageError {
    return this.#corrupt(this.sizeBytes, "the segment is cut off");
  }

  /** Lets the next `read` continue behind the damage. Returns false if no whole record follows. */
  skipDamage(): boolean {
    const next = this.#nextRecord(0, this.sizeBytes);
    this.end = next ?? this.end;
    return next !== undefined;
  }

  /** Throws when the damaged rest is more than the torn tail of a crash. */
  #checkTail(): void {
    if (this.end < this.durableBytes) throw this.#corrupt(this.end, "a record of the checkpoint is damaged");
    const start = this.#load(this.end, this.sizeBytes - this.end);
    const tail = this.#chunk.subarray(start, start + this.sizeBytes - this.end);
    this.tornBytes = tail.findLastIndex((byte) => byte !== 0) + 1;
    const proof = this.#nextRecord(this.end + 1, this.end + this.tornBytes);
    if (proof !== undefined)
      throw this.#corrupt(this.end, `a record is damaged that was durable before the one at byte ${proof}`);
  }

  /** The offset of the first whole record behind `end` and before `limit`, among those that were appended when `durableBytes` were durable. */
  #nextRecord(durableBytes: number, limit: number): number | undefined {
    const last = Math.min(limit, this.sizeBytes - recordHeaderBytes + 1);
    if (last <= this.end) return undefined;
    const start = this.#load(this.end, this.sizeBytes - this.end);
    this.#tail ??= { at: this.end, sums: checksumsOf(this.#chunk.subarray(start)) };
    const { at, sums } = this.#tail;
    for (let offset = this.end + 1; offset < last; offset++) {
      const index = start + offset - this.end;
      const length = this.#lengthAt(offset, index);
      if (length === undefined || offset - u32(this.#chunk, index + 8) < durableBytes) continue;
      const from = offset - at + 4;
      const until = from - 4 + recordHeaderBytes + length;
      const before = (sums[from] ?? 0) ^ recordSeed(this.header.checksum, offset);
      const checksum = ((sums[until] ?? 0) ^ lengthened(before, until - from)) >>> 0;
      if (checksum === u32(this.#chunk, index)) return offset;
    }
    return undefined;
  }

  /**
   * The index in `#chunk` at which the record at `offset` of the file begins; undefined when there is no whole record.
   */
  #recordAt(offset: number): number | undefined {
    if (offset + recordHeaderBytes > this.sizeBytes) return undefined;
    const length = this.#lengthAt(offset, this.#load(offset, recordHeaderBytes));
    if (length === undefined) return undefined;
    const index = this.#load(offset, recordHeaderBytes + length);
    const checksum = recordChecksum(this.#chunk, index, length, recordSeed(this.header.checksum, offset));
    return u32(this.#chunk, index) === checksum ? index : undefined;
  }

  /**
   * The length of the record at `offset` of the file and `index` of the chunk; undefined when its header cannot be
   * valid.
   */
  #lengthAt(offset: number, index: number): number | undefined {
    const length = u32(this.#chunk, index + 4);
    const isPlausible =
      length <= Math.min(this.sizeBytes - offset - recordHeaderBytes, maxRecordBytes) &&
      u32(this.#chunk, index + 8) <= offset - headerBytes &&
      Number.isSafeInteger(integer(this.#chunk, index + 12));
    return isPlausible ? length : undefined;
  }

  /** Loads `count` bytes of the file from `offset` on, and returns the index in `#chunk` at which they begin. */
  #load(offset: number, count: number): number {
    if (offset < this.#chunkAt || offset + count > this.#chunkAt + this.#chunk.length) {
      const chunk = new Uint8Array(Math.min(Math.max(count, chunkBytes), this.sizeBytes - offset));
      readWhole(this.#file, chunk, offset);
      this.#chunk = chunk;
      this.#chunkAt = offset;
    }
    return offset - this.#chunkAt;
  }

  #corrupt(offset: number, detail: string): StorageError {
    return new StorageError("corrupt", `${this.#file.path} at byte ${offset}`, detail);
  }
}

/**
 * The checksums of all prefixes of `bytes`. The checksum of any part can be calculated from two of them. Without this,
 * a search for valid records could take extremely long: values stored by clients may look like the header of a long
 * record at every fourth byte.
 */
function checksumsOf(bytes: Uint8Array): Uint32Array {
  const sums = new Uint32Array(bytes.length + 1);
  for (let at = 0; at < bytes.length; at++) sums[at + 1] = crc32c(bytes, at, at + 1, sums[at]);
  return sums;
}
