/** A snapshot of etcd is its database, followed by the SHA-256 of the database. */
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import { damaged, NoBoltFile } from "./bolt-reader.ts";
import type { BoltFile } from "./bolt-writer.ts";

const checksumBytes = 32;
/** The size of a database is a multiple of this, so the size of a file tells whether a checksum follows. */
const sectorBytes = 512;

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
export async function verifyChecksum(path: string): Promise<boolean> {
  const { size } = await stat(path);
  if (size % sectorBytes === 0) return false;
  if (size % sectorBytes !== checksumBytes || size === checksumBytes) throw damaged();
  const read = (start: number, end: number): AsyncIterable<Buffer> => createReadStream(path, { start, end: end - 1 });
  const hash = createHash("sha256");
  for await (const chunk of read(0, size - checksumBytes)) hash.update(chunk);
  const stored = await buffer(read(size - checksumBytes, size));
  if (!hash.digest().equals(stored)) throw new NoBoltFile("it is damaged: its SHA-256 does not match its content");
  return true;
}
