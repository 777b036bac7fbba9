/**
 * The only connection that writes to a file of rows, or checkpoints it. With two of them, SQLite before 3.51.3 could damage the file
 * (https://sqlite.org/wal.html#walresetbug).
 */
import { byteString } from "@synod/wire/internal";
import { statSync } from "node:fs";
import type { DatabaseSync } from "node:sqlite";
import { positionOf, RowSum, sizeOfRow, visitWrites } from "../block.ts";
import { isSamePosition, RowsDamaged, type Position } from "../row-store.ts";
import { Changes } from "./changes.ts";
import { connect } from "./database.ts";
import { Queries } from "./queries.ts";

const cacheKibibytes = 16 * 1024;
/** A checkpoint is due when the write-ahead log has this size. It waits this long for older views to end. */
const walBytes = 32 * 1024 * 1024;
const patienceMs = 100;
const scrubRows = 500;

/** The last write of a key in a commit, as places in its block. */
interface Write {
  readonly block: Uint8Array;
  readonly keyStart: number;
  readonly valueStart: number;
  readonly end: number | undefined;
  readonly checksum: number;
}

export class LiveFile {
  readonly #path: string;
  readonly #database: DatabaseSync;
  readonly #queries: Queries;
  readonly #changes: Changes;
  readonly #identity: string;
  #position: Position;
  /** The sum of the rows before a key. Commits keep it current, so that a scrub needs no view, which would stop checkpoints. */
  #scrub = { before: "", sum: new RowSum() };

  constructor(path: string) {
    this.#path = path;
    this.#database = connect(path, cacheKibibytes);
    try {
      this.#database.exec(`PRAGMA synchronous = NORMAL; PRAGMA wal_autocheckpoint = 0; PRAGMA temp_store = MEMORY;
        PRAGMA journal_size_limit = ${walBytes}`);
      this.#queries = new Queries(this.#database, path);
      this.#changes = new Changes(this.#database);
      this.#position = this.#queries.position();
      this.#identity = identityOf(path);
    } catch (failure) {
      this.#database.close();
      throw failure;
    }
  }

  commit(blocks: readonly Uint8Array[]): void {
    const position = blocks.map(positionOf).reduce(requireNext, this.#position);
    const writes = merged(blocks);
    this.#checkpointIfDue();
    this.#database.exec("BEGIN IMMEDIATE");
    // In the order of keys, each page is read and written once.
    for (const key of [...writes.keys()].sort()) this.#write(key, writes.get(key) as Write);
    this.#changes.setPosition(position);
    this.#database.exec("COMMIT");
    this.#position = position;
    this.#requireInPlace();
  }

  /** With FULL, a commit syncs the write-ahead log, which has all that no checkpoint has synced. */
  sync(): void {
    this.#database.exec("PRAGMA synchronous = FULL; UPDATE head SET syncs = syncs + 1; PRAGMA synchronous = NORMAL");
    this.#requireInPlace();
  }

  /** Checks the next few rows. After the last one, it compares their sum with the position, and returns true. */
  scrub(): boolean {
    const { before, sum } = this.#scrub;
    this.#requireInPlace();
    // The cache may have pages that are damaged on the disk.
    if (before === "") this.#database.exec("PRAGMA shrink_memory");
    const rows = this.#queries.range(before, undefined, scrubRows, false);
    for (const { key, value, checksum } of rows) sum.add(checksum, sizeOfRow(key.length, value.length));
    const last = rows.at(-1);
    if (last !== undefined && last.key < before) throw new RowsDamaged("its keys are out of order");
    this.#scrub = last === undefined ? { before: "", sum: new RowSum() } : { before: `${last.key}\0`, sum };
    if (last === undefined && !isSamePosition(sum.at(this.#position.number), this.#position))
      throw new RowsDamaged("its rows do not add up to their checksum");
    return last === undefined;
  }

  close(): void {
    this.#database.close();
  }

  #write(key: string, { block, keyStart, valueStart, end, checksum }: Write): void {
    const { before, sum } = this.#scrub;
    const bytes = block.subarray(keyStart, valueStart);
    if (key < before) {
      const old = this.#queries.find(key, bytes);
      if (old !== undefined) sum.add(old.checksum, sizeOfRow(key.length, old.value.length), -1);
      if (end !== undefined) sum.add(checksum, sizeOfRow(key.length, end - valueStart));
    }
    if (end === undefined) this.#changes.delete(bytes);
    else this.#changes.set(bytes, block.subarray(valueStart, end), checksum);
  }

  /** SQLite's own checkpoints do not wait. A busy executor always has a view, so they would never reach the end of the log. */
  #checkpointIfDue(): void {
    if ((statSync(`${this.#path}-wal`, { throwIfNoEntry: false })?.size ?? 0) <= walBytes) return;
    this.#database.exec(
      `PRAGMA busy_timeout = ${patienceMs}; PRAGMA wal_checkpoint(RESTART); PRAGMA busy_timeout = 5000`,
    );
  }

  /** SQLite goes on with files that have lost their names, but a restart would not find them. */
  #requireInPlace(): void {
    if (identityOf(this.#path) !== this.#identity) throw new RowsDamaged("the file was deleted or replaced");
  }
}

function identityOf(path: string): string {
  return [path, `${path}-wal`].map((each) => statSync(each, { bigint: true, throwIfNoEntry: false })?.ino).join();
}

function requireNext(last: Position, next: Position): Position {
  if (next.number === last.number + 1) return next;
  throw new RowsDamaged(`the rows end with block ${last.number}, but the next one is ${next.number}`);
}

function merged(blocks: readonly Uint8Array[]): Map<string, Write> {
  const writes = new Map<string, Write>();
  for (const block of blocks) {
    visitWrites(block, (keyStart, valueStart, end, checksum) => {
      writes.set(byteString(block, keyStart, valueStart), { block, keyStart, valueStart, end, checksum });
    });
  }
  return writes;
}
