/**
 * A block is what one turn of an executor has written. It sets and deletes whole rows, each key at most once.
 *
 *     block      position | writes
 *     position   number integer | checksum u32 | size integer
 *     write      length of the key u32 | length of the value u32, or 0xffffffff to delete | checksum u32 | key | value
 */
import { byteString, ByteReader, ByteWriter, crc32c } from "@synod/wire/internal";
import { RowsDamaged, type Position, type Row } from "./row-store.ts";

export const positionBytes = 20;
const deleted = 0xffff_ffff;
/** About what a file needs for a row beside its key and value. */
const overheadBytes = 16;

/** A write, as places in its block. The value follows the key. A deletion has no `end`. */
export type WriteVisitor = (keyStart: number, valueStart: number, end: number | undefined, checksum: number) => void;

export function sizeOfRow(keyBytes: number, valueBytes: number): number {
  return keyBytes + valueBytes + overheadBytes;
}

export function checksumOfRow(key: Uint8Array, value: Uint8Array): number {
  return crc32c(value, 0, value.length, crc32c(key, 0, key.length, key.length));
}

export function writePosition(writer: ByteWriter, { number, checksum, sizeBytes }: Position): void {
  writer.integer(number);
  writer.u32(checksum);
  writer.integer(sizeBytes);
}

/** Reads the beginning of a block. @throws DecodeError */
export function positionOf(block: Uint8Array): Position {
  const reader = new ByteReader(block);
  return { number: reader.integer("block"), checksum: reader.u32("checksum"), sizeBytes: reader.integer("size") };
}

export class BlockWriter {
  readonly #writer = new ByteWriter();

  constructor() {
    this.#writer.reserve(positionBytes);
  }

  /** The bytes of its writes. */
  get sizeBytes(): number {
    return this.#writer.length - positionBytes;
  }

  /** Returns the checksum of the row. @param checksum that, if it is known */
  set(key: string, value: string, checksum?: number): number {
    const writer = this.#writer;
    const start = this.#begin(key, value.length);
    writer.rawText(value);
    const sum = checksum ?? crc32c(writer.memory, start, writer.length, key.length);
    writer.setU32(start - 4, sum);
    return sum;
  }

  delete(key: string): void {
    this.#begin(key, deleted);
  }

  /** Returns the block, and begins the next one. */
  take({ number, checksum, sizeBytes }: Position): Uint8Array {
    const writer = this.#writer;
    writer.setInteger(0, number);
    writer.setU32(8, checksum);
    writer.setInteger(12, sizeBytes);
    const block = writer.take(Math.min(writer.length, 256 * 1024));
    writer.reserve(positionBytes);
    return block;
  }

  /** Returns where the key begins. */
  #begin(key: string, valueLength: number): number {
    const writer = this.#writer;
    writer.u32(key.length);
    writer.u32(valueLength);
    writer.u32(0);
    writer.rawText(key);
    return writer.length - key.length;
  }
}

/** @throws DecodeError */
export function visitWrites(block: Uint8Array, visit: WriteVisitor): void {
  const reader = new ByteReader(block);
  reader.skip(positionBytes, "position");
  while (reader.remaining > 0) {
    const keyBytes = reader.u32("length of a key");
    const valueBytes = reader.u32("length of a value");
    const checksum = reader.u32("checksum of a row");
    const start = reader.offset;
    reader.skip(valueBytes === deleted ? keyBytes : keyBytes + valueBytes, "row");
    visit(start, start + keyBytes, valueBytes === deleted ? undefined : reader.offset, checksum);
  }
}

/** Gives each key with its row, or with undefined if that is deleted. @throws DecodeError */
export function readWrites(block: Uint8Array, write: (key: string, row: Row | undefined) => void): void {
  visitWrites(block, (keyStart, valueStart, end, checksum) => {
    const key = byteString(block, keyStart, valueStart);
    write(key, end === undefined ? undefined : { key, value: byteString(block, valueStart, end), checksum });
  });
}

/** Adds up rows, to compare them with a position. */
export class RowSum {
  #checksum = 0;
  #sizeBytes = 0;

  /** @param sign -1 takes the row out again */
  add(checksum: number, sizeBytes: number, sign: 1 | -1 = 1): void {
    this.#checksum = (this.#checksum + sign * checksum) >>> 0;
    this.#sizeBytes += sign * sizeBytes;
  }

  /** @throws RowsDamaged if a row does not have its checksum; DecodeError */
  addBlock(block: Uint8Array): void {
    visitWrites(block, (keyStart, valueStart, end, checksum) => {
      if (end === undefined || crc32c(block, keyStart, end, valueStart - keyStart) !== checksum)
        throw new RowsDamaged("a row does not have its checksum");
      this.add(checksum, sizeOfRow(valueStart - keyStart, end - valueStart));
    });
  }

  at(number: number): Position {
    return { number, checksum: this.#checksum, sizeBytes: this.#sizeBytes };
  }
}
