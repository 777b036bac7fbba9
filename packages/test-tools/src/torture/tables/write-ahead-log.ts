/** Looks into SQLite's write-ahead log from outside. See https://sqlite.org/walformat.html. */
import { closeSync, openSync, readSync } from "node:fs";
import { endianness } from "node:os";

const headerBytes = 32;
const frameHeaderBytes = 24;

/** Whether the log has a page after its last commit. Pages from before the log began anew have another salt. */
export function isInCommit(file: string): boolean {
  const index = bytesAt(`${file}-shm`, 16, 4);
  const header = bytesAt(`${file}-wal`, 0, headerBytes);
  if (index === undefined || header === undefined) return false;
  const committed = endianness() === "LE" ? index.readUInt32LE() : index.readUInt32BE();
  const next = headerBytes + committed * (frameHeaderBytes + header.readUInt32BE(8));
  return bytesAt(`${file}-wal`, next + 8, 8)?.equals(header.subarray(16, 24)) === true;
}

/** Undefined if the file is missing or shorter. */
function bytesAt(path: string, position: number, length: number): Buffer | undefined {
  let descriptor: number | undefined;
  try {
    descriptor = openSync(path, "r");
    const bytes = Buffer.alloc(length);
    return readSync(descriptor, bytes, { position }) === length ? bytes : undefined;
  } catch (failure) {
    if (Object(failure).code === "ENOENT") return undefined;
    throw failure;
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}
