/**
 * The rows of a replay, in a temporary file.
 *
 * The log of survivors may lack a block, or have one that was not chosen. Within an epoch, the numbers of the parts show that, but the
 * next executor has built on the chosen blocks. So its first block is checked against the rows. If it does not fit, they stay as they are.
 */
import { Journal, Rows, type MachineData } from "@synod/executor/internal";
import { isSamePosition, positionOf, readWrites, ReplicaRows, requireRows, rowParts } from "@synod/rows/internal";
import { RowsDamaged, RowsReader, RowSum, sizeOfRow, type CheckedImport, type Position } from "@synod/rows/internal";
import { copyRowFiles, SqliteRows } from "@synod/rows/internal/sqlite";
import { newTemporaryFolder, type TemporaryFolder } from "./temporary-folder.ts";

export interface RowsPlace {
  /** The folder in which the file is made. */
  readonly temporary: string;
  /** The folder of a stopped node's rows, if the snapshot relies on those. It is only read. */
  readonly stored?: string | undefined;
}

export class ReplayedRows extends ReplicaRows {
  /** Whether the next block is the first of an executor. */
  isNewEpoch = false;
  /** Whether a block did not fit, so that it and all later ones were left out. */
  isCutOff = false;
  readonly #folder: TemporaryFolder;
  readonly #reader = new RowsReader();
  readonly #hasStored: boolean;
  #import: CheckedImport | undefined;
  #failure: Error | undefined;

  /** @throws StorageError, RowsDamaged */
  constructor({ temporary, stored }: RowsPlace) {
    const folder = newTemporaryFolder(temporary);
    super(openIn(folder, stored));
    this.#folder = folder;
    this.#hasStored = stored !== undefined;
    this.onFailure = (failure) => (this.#failure = failure);
  }

  /** Takes the next part of a snapshot, and returns what that has beside rows. @throws DecodeError, RowsDamaged, StorageError */
  read(part: Uint8Array): Uint8Array | undefined {
    if (this.#reader.isDone) return part;
    const { blocks, rest } = this.#reader.take(part);
    const { start } = this.#reader;
    if (start === undefined || start.position.number === 0) return rest;
    if (this.#hasStored) {
      this.#continueStored(start.position);
      return rest;
    }
    requireRows(start);
    this.#import ??= this.beginImport(start.position);
    for (const block of blocks) this.#import.add(block);
    if (rest === undefined) return undefined;
    this.restored(this.#import);
    this.#import = undefined;
    return rest;
  }

  override add(block: Uint8Array): void {
    this.isCutOff ||= !this.#fits(block);
    if (!this.isCutOff) super.add(block);
  }

  /** Called between slots. @throws RowsDamaged, StorageError */
  keepUp(): void {
    this.commitIfDue();
    this.store.finish();
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Ends a replay that has left blocks out, or has not reached the stored rows. The rows are right, and say what machines there are. */
  correct(data: MachineData): void {
    if (this.isAhead) this.restored(this.store.position);
    this.#commitAll();
    const rows = new Rows(() => this.store);
    rows.follow(this.feed[0] ?? new Uint8Array(0));
    rows.begin(this.store.place);
    try {
      data.position = this.position;
      data.summaries.clear();
      for (const { name, summary } of Journal.all(rows)) data.summaries.set(name, summary);
    } finally {
      rows.end();
    }
  }

  /** The beginning of a snapshot with all rows. @throws RowsDamaged, StorageError */
  *parts(): Generator<Uint8Array, undefined> {
    this.keepUp();
    const { blocks, close } = this.copy();
    try {
      return yield* rowParts(this.position, blocks);
    } finally {
      close();
    }
  }

  override close(): void {
    try {
      this.#import?.abandon();
      super.close();
    } finally {
      this.#folder.remove();
    }
  }

  /** All rows are read once, while another survivor can still be chosen. */
  #continueStored(position: Position): void {
    if (!this.continues(position)) throw new RowsDamaged("they are missing, or older than the snapshot");
    this.restored(this.store.position);
    for (const _ of this.parts());
    this.restored(position);
  }

  #fits(block: Uint8Array): boolean {
    const next = positionOf(block);
    const stored = this.store.position;
    // The node has committed only chosen blocks.
    if (this.isAhead && next.number <= stored.number)
      return next.number < stored.number || isSamePosition(next, stored);
    const last = this.isAhead ? stored : this.position;
    if (next.number !== last.number + 1) return false;
    if (!this.isNewEpoch) return true;
    this.isNewEpoch = false;
    if (!this.isAhead) this.#commitAll();
    return isSamePosition(this.#after(last, block), next);
  }

  /** The position that a block gives to the committed rows. */
  #after({ number, checksum, sizeBytes }: Position, block: Uint8Array): Position {
    const sum = new RowSum();
    sum.add(checksum, sizeBytes);
    const view = this.store.view();
    try {
      readWrites(block, (key, row) => {
        const old = view.get(key);
        if (old !== undefined) sum.add(old.checksum, sizeOfRow(key.length, old.value.length), -1);
        if (row !== undefined) sum.add(row.checksum, sizeOfRow(key.length, row.value.length));
      });
    } finally {
      view.close();
    }
    return sum.at(number + 1);
  }

  #commitAll(): void {
    for (this.sync(() => undefined); this.store.position.number < this.position.number;) this.keepUp();
    this.keepUp();
  }
}

function openIn(folder: TemporaryFolder, stored: string | undefined): SqliteRows {
  try {
    if (stored !== undefined) copyRowFiles(stored, folder.path);
    const store = new SqliteRows(folder.path);
    if (store.damageAtStart !== undefined) throw store.damageAtStart;
    return store;
  } catch (failure) {
    folder.remove();
    throw failure;
  }
}
