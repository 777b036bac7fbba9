/**
 * Appends records to a log segment. They are collected in one buffer, and `flush` writes them to the file with one
 * call.
 */
import { copyBytes } from "@synod/wire/internal";
import { StorageError } from "./error.ts";
import { writeWhole, type OpenFile } from "./files.ts";
import {
  encodeHeader,
  encodeRecordHeader,
  headerBytes,
  recordHeaderBytes,
  recordSeed,
  sealPosition,
  type SegmentHeader,
} from "./segment.ts";

const firstStagingBytes = 4 * 1024;
/** When the buffer is larger than this, it is written before the next sync. */
const mostStagingBytes = 4 * 1024 * 1024;
/** A longer part of a record is not copied to the buffer, but written directly. */
const gatheredBytes = 32 * 1024;
/** A flush of at most this many bytes is small, and reserves space in advance. */
const littleBytes = 4 * 1024;
/** The largest number of unsynced bytes that a record can report. */
const mostUnsyncedBytes = 2 ** 32 - 1;

/** The buffer for records that are not written yet. All segments of a log share it. */
export class Staging {
  bytes = new Uint8Array(firstStagingBytes);
  length = 0;

  /** Makes room for `count` more bytes. */
  reserve(count: number): void {
    const needed = this.length + count;
    if (needed <= this.bytes.length) return;
    const bytes = new Uint8Array(Math.max(needed, this.bytes.length * 2));
    bytes.set(this.bytes.subarray(0, this.length));
    this.bytes = bytes;
  }
}

export class SegmentWriter {
  readonly file: OpenFile;
  readonly header: SegmentHeader;
  maxPosition: number;
  /** The number of bytes that are known to be durable. */
  durableBytes: number;
  /** Whether the last record is a seal. */
  sealed: boolean;
  /** The offset of the last record that was appended. */
  lastRecordAt = 0;
  readonly #staging: Staging;
  #written: number;
  /** The size of the file, including the zeroes behind the written part. */
  #fileBytes: number;
  #room: Uint8Array;

  /** @param room zeroes that a small write adds at the end of the file to reserve space; empty to reserve nothing */
  constructor(file: OpenFile, header: SegmentHeader, staging: Staging, found: SegmentEnd, room: Uint8Array) {
    this.file = file;
    this.header = header;
    this.#staging = staging;
    this.#written = found.end;
    this.#fileBytes = found.end;
    this.#room = room;
    this.durableBytes = found.end;
    this.maxPosition = found.maxPosition;
    this.sealed = found.sealed;
  }

  /** The size of the segment, including the records in the buffer. */
  get sizeBytes(): number {
    return this.#written + this.#staging.length;
  }

  /** The number of bytes that were written to the file. */
  get writtenBytes(): number {
    return this.#written;
  }

  /** @param parts the parts of the record, which have `sizeBytes` bytes together */
  append(parts: readonly Uint8Array[], sizeBytes: number, position: number): void {
    const staging = this.#staging;
    if (staging.length > 0 && staging.length + recordHeaderBytes + sizeBytes > mostStagingBytes) this.flush();
    staging.reserve(recordHeaderBytes + Math.min(sizeBytes, parts.length * gatheredBytes));
    const at = staging.length;
    const offset = this.#written + at;
    const unsyncedBytes = offset - this.durableBytes;
    if (unsyncedBytes > mostUnsyncedBytes) {
      throw new StorageError("full", this.file.path, `more than ${mostUnsyncedBytes} bytes wait for a sync`);
    }
    const seed = recordSeed(this.header.checksum, offset);
    encodeRecordHeader(staging.bytes, at, parts, sizeBytes, unsyncedBytes, position, seed);
    staging.length += recordHeaderBytes;
    for (const part of parts) this.#add(part);
    this.lastRecordAt = offset;
    this.sealed = position === sealPosition;
    if (!this.sealed && position > this.maxPosition) this.maxPosition = position;
  }

  #add(part: Uint8Array): void {
    if (part.length <= gatheredBytes) {
      copyBytes(part, 0, part.length, this.#staging.bytes, this.#staging.length);
      this.#staging.length += part.length;
    } else {
      this.#writeGathered();
      this.#write(part, part.length);
    }
  }

  /** Writes the buffered records to the file. */
  flush(): void {
    const { length } = this.#staging;
    if (length === 0) return;
    const isLonger = this.#written + length > this.#fileBytes;
    this.#writeGathered();
    if (isLonger && this.#room.length > 0 && length <= littleBytes) this.#takeRoom(this.#room);
  }

  #writeGathered(): void {
    const { bytes, length } = this.#staging;
    this.#staging.length = 0;
    this.#write(bytes, length);
  }

  #write(bytes: Uint8Array, length: number): void {
    writeWhole(this.file, bytes, 0, length, this.#written);
    this.#written += length;
    this.#fileBytes = Math.max(this.#fileBytes, this.#written);
  }

  /** Cuts off the space that was reserved in advance. @returns whether there was any */
  cut(): boolean {
    if (this.#fileBytes === this.#written) return false;
    this.file.truncate(this.#written);
    this.#fileBytes = this.#written;
    return true;
  }

  /**
   * Reserves space by writing zeroes. A sync of a file that has not grown waits only for the data; otherwise it also
   * waits for the journal of the file system.
   */
  #takeRoom(room: Uint8Array): void {
    try {
      writeWhole(this.file, room, 0, room.length, this.#written);
      this.#fileBytes = this.#written + room.length;
    } catch (failure) {
      // The records themselves are written, so a disk that is almost full is not an error yet.
      if (!(failure instanceof StorageError) || failure.reason !== "full") throw failure;
      this.#room = new Uint8Array(0);
      this.file.truncate(this.#written);
    }
  }
}

/** Describes the end of a segment. */
export interface SegmentEnd {
  readonly end: number;
  readonly maxPosition: number;
  readonly sealed: boolean;
}

/**
 * Writes a whole new segment, which contains `checkpoint`, to an empty file. Each of its records contains
 * `positionBefore`, the highest position in all earlier segments. If one of those is damaged, this limits what it can
 * have contained.
 */
export function writeNewSegment(
  file: OpenFile,
  owner: string,
  number: number,
  checkpoint: readonly Uint8Array[],
  positionBefore: number,
): void {
  const size = checkpoint.reduce((sum, record) => sum + recordHeaderBytes + record.length, headerBytes);
  const bytes = new Uint8Array(size);
  const header = encodeHeader(bytes, owner, number, size);
  let at = headerBytes;
  for (const record of checkpoint) {
    const seed = recordSeed(header.checksum, at);
    encodeRecordHeader(bytes, at, [record], record.length, at - headerBytes, positionBefore, seed);
    bytes.set(record, at + recordHeaderBytes);
    at += recordHeaderBytes + record.length;
  }
  writeWhole(file, bytes, 0, size, 0);
}
