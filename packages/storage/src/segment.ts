/**
 * The bytes of a log segment. All numbers are little-endian.
 *
 *     header   magic 8 | version 4 | number 8 | born 8 | owner 64 | checksum 4
 *     record   checksum 4 | length 4 | unsynced 4 | position 8 | body
 *
 * `born` counts the bytes that were durable when the file got its name: the header and the checkpoint. `owner` names
 * the log's owner, in UTF-8, padded with zeros. `unsynced` counts the bytes directly before the record that were not
 * known to be durable when it was appended. A damaged record counts as a torn end only if no later record proves that
 * it had been durable. Unsynced pages reach the disk in any order, so a whole record after a torn one proves nothing by
 * itself. A record's checksum starts from that of the header and the record's own offset, so bytes of another place or
 * another log, or a value that looks like a record, are not mistaken for one.
 */
import { crc32c, integer, setInteger, setU32, u32 } from "@synod/wire";
import { StorageError } from "./error.ts";
import { isOfOtherVersion } from "./header-version.ts";

export const formatVersion = 2;
export const headerBytes = 96;
export const recordHeaderBytes = 20;

/** The longest record; a longer one found in a file is damage. */
export const maxRecordBytes = 64 * 1024 * 1024;

/**
 * The position that marks a seal: an empty record that the log itself adds, to say that everything before it is
 * durable.
 */
export const sealPosition = Number.MAX_SAFE_INTEGER;

const magic = new TextEncoder().encode("synodlog");
const nameDigits = 16;
const ownerAt = 28;
const checksumAt = headerBytes - 4;

export interface SegmentHeader {
  readonly number: number;
  readonly bornBytes: number;
  /** The start value for the checksums of all records. */
  readonly checksum: number;
}

export function segmentName(number: number): string {
  return `${String(number).padStart(nameDigits, "0")}.log`;
}

/**
 * The name of a segment that is being created; a crash may leave such a file behind. The marker files at both ends of a
 * log have such names, too: see `SegmentFolder`.
 */
export function unfinishedName(number: number): string {
  return `${segmentName(number)}.new`;
}

/** The number in the name of an unfinished segment; undefined for any other file. */
export function unfinishedNumber(name: string): number | undefined {
  return /^\d{16}\.log\.new$/.test(name) ? Number.parseInt(name, 10) : undefined;
}

/** The number in a segment's name; undefined for any other file. */
export function segmentNumber(name: string): number | undefined {
  return /^\d{16}\.log$/.test(name) ? Number.parseInt(name, 10) : undefined;
}

/**
 * Writes a header to the beginning of `into`, which contains only zeroes. @throws RangeError when the owner's name is
 * too long
 */
export function encodeHeader(into: Uint8Array, owner: string, number: number, bornBytes: number): SegmentHeader {
  into.set(magic);
  setU32(into, 8, formatVersion);
  setInteger(into, 12, number);
  setInteger(into, 20, bornBytes);
  const { read } = new TextEncoder().encodeInto(owner, into.subarray(ownerAt, checksumAt));
  if (read < owner.length) {
    throw new RangeError(`owner: expected at most ${checksumAt - ownerAt} bytes of UTF-8, got "${owner}"`);
  }
  const checksum = crc32c(into, 0, checksumAt);
  setU32(into, checksumAt, checksum);
  return { number, bornBytes, checksum };
}

/** @throws StorageError "version" for another version, "corrupt" when this is not the expected header */
export function decodeHeader(bytes: Uint8Array, path: string, owner: string, number: number): SegmentHeader {
  if (
    bytes.length >= 12 &&
    magic.every((byte, i) => bytes[i] === byte) &&
    isOfOtherVersion(bytes, formatVersion, checksumAt)
  ) {
    const detail = `log format version ${u32(bytes, 8)}, expected ${formatVersion}`;
    throw new StorageError("version", `${path} at byte 8`, detail);
  }
  if (bytes.length < headerBytes || headerChecksum(bytes) !== crc32c(bytes, 0, checksumAt)) {
    throw new StorageError("corrupt", `${path} at byte 0`, "the header of the log segment is damaged");
  }
  if (!magic.every((byte, i) => bytes[i] === byte)) {
    throw new StorageError("corrupt", `${path} at byte 0`, "expected a log segment");
  }
  const found = new TextDecoder().decode(bytes.subarray(ownerAt, checksumAt)).replace(/\0+$/, "");
  if (found !== owner) {
    const detail = `the log of "${found}", expected that of "${owner}": put the right log back, because a role must not continue with the log of another`;
    throw new StorageError("corrupt", `${path} at byte ${ownerAt}`, detail);
  }
  if (integer(bytes, 12) !== number) {
    throw new StorageError(
      "corrupt",
      `${path} at byte 12`,
      `contains the number of segment ${integer(bytes, 12)}, expected ${number}`,
    );
  }
  return { number, bornBytes: integer(bytes, 20), checksum: headerChecksum(bytes) };
}

export function headerChecksum(segment: Uint8Array): number {
  return u32(segment, checksumAt);
}

/** Writes the header of a record at `at`. The parts of the record, with `length` bytes together, must follow. */
export function encodeRecordHeader(
  bytes: Uint8Array,
  at: number,
  parts: readonly Uint8Array[],
  sizeBytes: number,
  unsyncedBytes: number,
  position: number,
  seed: number,
): void {
  setU32(bytes, at + 4, sizeBytes);
  setU32(bytes, at + 8, unsyncedBytes);
  setInteger(bytes, at + 12, position);
  let checksum = crc32c(bytes, at + 4, at + recordHeaderBytes, seed);
  for (const part of parts) checksum = crc32c(part, 0, part.length, checksum);
  setU32(bytes, at, checksum);
}

/** The checksum of the record at `at`, which covers everything except the checksum itself. */
export function recordChecksum(bytes: Uint8Array, at: number, length: number, seed: number): number {
  return crc32c(bytes, at + 4, at + recordHeaderBytes + length, seed);
}

/** The start value for the checksum of the record at `offset`. */
export function recordSeed(headerChecksum: number, offset: number): number {
  return (headerChecksum + offset) >>> 0;
}
