/** A snapshot of etcd is its database, followed by the SHA-256 of the database. */
import { createHash } from "node:crypto";
import type { FileHandle } from "node:fs/promises";
import { damaged, NoBoltFile } from "./bolt-reader.ts";
import type { BoltFile } from "./bolt-writer.ts";

const checksumBytes = 32;
/** The size of a database is a multiple of this, so the size of a file tells whether a checksum follows. */
const sectorBytes = 512;
const readBytes = 256 * 1024;

export function withChecksum({ sizeBytes, pages }: BoltFile): { sizeBytes: number; parts: Iterable<Buffer> } {
  const hash = createHash("sha256");
  function* parts(): Generator<Buffer, void> {
    for (const page of pages) {
      hash.update(page);
      yield page;
    }
    yield hash.digest();
  }
  return { sizeBytes: sizeBytes + checksumBytes, parts: parts() };
}

/**
 * Resolves with whether the file has a checksum. The database in a data folder has none. Rejects with NoBoltFile if the
 * checksum is wrong or incomplete.
 */
export async function verifyChecksum(file: FileHandle): Promise<boolean> {
  const { size } = await file.stat();
  if (size % sectorBytes === 0) return false;
  if (size % sectorBytes !== checksumBytes || size === checksumBytes) throw damaged();
  const buffer = Buffer.alloc(readBytes);
  const read = async (at: number, length: number) =>
    buffer.subarray(0, (await file.read(buffer, 0, length, at)).bytesRead);
  const hash = createHash("sha256");
  const end = size - checksumBytes;
  for (let at = 0; at < end; at += readBytes) hash.update(await read(at, Math.min(readBytes, end - at)));
  const stored = await read(end, checksumBytes);
  if (!hash.digest().equals(stored)) throw new NoBoltFile("it is damaged: its SHA-256 does not match its content");
  return true;
}
