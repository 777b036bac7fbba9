/** The format of a file of rows, the connections to it, and the meaning of SQLite's errors. */
import { errorMessage, isFull, loadSqlite, StorageError } from "@synod/storage/internal";
import { ByteWriter, crc32c } from "@synod/wire/internal";
import type { DatabaseSync } from "node:sqlite";
import { isUint8Array } from "node:util/types";
import { positionBytes, positionOf, writePosition } from "../block.ts";
import { RowsDamaged, type Position } from "../row-store.ts";

/**
 * SQLite reads a whole row to compare its key. So a large value is in `large`, and its row has that id in its place.
 * `syncs` changes with each sync, because SQLite writes nothing for a transaction that changes nothing.
 */
export const schema = `
  CREATE TABLE rows (key BLOB PRIMARY KEY, keySum INTEGER, checksum INTEGER, value BLOB) WITHOUT ROWID;
  CREATE TABLE large (id INTEGER PRIMARY KEY, value BLOB);
  CREATE TABLE head (position BLOB, syncs INTEGER);
  INSERT INTO head VALUES (NULL, 0);
`;
/** A page holds about this much of a row. */
export const maxInlineBytes = 960;
const format = 1;

/** SQLite's primary result codes. It gives ERROR if the schema is not the one above, and CONSTRAINT if keys are out of order. */
const damageCodes = Object.values({ error: 1, corrupt: 11, tooBig: 18, constraint: 19, notADatabase: 26 });
const fullCode = 13;

export function connect(path: string, cacheKibibytes: number, readOnly = false): DatabaseSync {
  const { DatabaseSync } = loadSqlite();
  // A connection waits only while another one recovers the write-ahead log after a crash, or closes it.
  const database = new DatabaseSync(path, { readOnly, timeout: 5000 });
  try {
    database.exec(`PRAGMA cache_size = -${cacheKibibytes}; PRAGMA fullfsync = ON; PRAGMA cell_size_check = ON`);
    return database;
  } catch (failure) {
    database.close();
    throw failure;
  }
}

/** Checksums are stored with a sign, which takes four bytes in place of six. */
export function keySumOf(key: Uint8Array): number {
  return crc32c(key, 0, key.length) | 0;
}

/** position | format u32 | checksum u32 */
export function headOf(position: Position): Uint8Array {
  const writer = new ByteWriter(32);
  writePosition(writer, position);
  writer.u32(format);
  writer.u32(crc32c(writer.memory, 0, writer.length));
  return writer.take();
}

export function positionIn(head: unknown, path: string): Position {
  if (!isUint8Array(head) || head.length !== positionBytes + 8) throw new RowsDamaged("it has no position");
  const numbers = new DataView(head.buffer, head.byteOffset + positionBytes);
  if (numbers.getUint32(4, true) !== crc32c(head, 0, positionBytes + 4))
    throw new RowsDamaged("its position does not have its checksum");
  if (numbers.getUint32(0, true) !== format)
    throw new StorageError("version", path, "a later release of Synod has written these rows; run that release");
  return positionOf(head);
}

export type RowsFailure = RowsDamaged | StorageError;

/** What an error of SQLite or of the system means for the rows. */
export function failureOf(cause: unknown, path: string): RowsFailure {
  if (cause instanceof RowsDamaged || cause instanceof StorageError) return cause;
  const { errcode, code }: { errcode?: number; code?: string } = Object(cause);
  const result = (errcode ?? 0) & 0xff;
  // No number that Synod stores is out of range.
  if (damageCodes.includes(result) || code === "ERR_OUT_OF_RANGE")
    return new RowsDamaged(`SQLite cannot read the rows: ${errorMessage(cause)}`, { cause });
  const reason = result === fullCode || isFull(cause) ? "full" : "io";
  return new StorageError(reason, path, `cannot read or write it: ${errorMessage(cause)}`, { cause });
}

/** @throws RowsDamaged, StorageError */
export function guarded<Result>(path: string, run: () => Result): Result {
  try {
    return run();
  } catch (cause) {
    throw failureOf(cause, path);
  }
}
