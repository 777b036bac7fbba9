/**
 * The rows of a replica: its store, and the blocks that the store does not have yet. The log has those, so they can wait for one
 * commit, which writes each page once. After a restart, the store may be ahead of the replica, which then skips these blocks.
 */
import { BlockWriter, positionOf } from "./block.ts";
import { blocksOf, CheckedImport } from "./copy.ts";
import { MemoryRows } from "./memory-rows.ts";
import { isSamePosition, noRows, RowsDamaged, type Position, type RowStore } from "./row-store.ts";

export interface RowLimits {
  /** A commit is due when blocks have waited this long, or have this size. */
  readonly commitMs: number;
  readonly commitBytes: number;
  /** Every snapshot has the rows up to this size. */
  readonly snapshotBytes: number;
}

const defaultLimits: RowLimits = { commitMs: 2000, commitBytes: 8 * 1024 * 1024, snapshotBytes: 4 * 1024 * 1024 };
/** With this many commits waiting, the node's executor pauses. */
const busyCommits = 3;
/** With this many, the replica itself waits for its disk. */
const maxCommits = 8;

export class ReplicaRows {
  readonly store: RowStore;
  /** After the last block that the replica has applied. */
  position: Position = noRows;
  /** Gets RowsDamaged or a StorageError, once. The replica must start again. */
  onFailure: (failure: Error) => void = (failure) => {
    throw failure;
  };
  readonly #limits: RowLimits;
  #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #waitsSinceMs: number | undefined;
  #isBusy = false;
  #hasEnded = false;
  #unsynced = true;
  /** A snapshot waits until the store has this block durably. */
  #sync: { readonly number: number; readonly done: () => void } | undefined;

  constructor(store: RowStore = new MemoryRows(), limits: Partial<RowLimits> = {}) {
    this.store = store;
    this.#limits = { ...defaultLimits, ...limits };
    store.onDamage = (damage) => this.fail(damage);
  }

  /** Whether the store has blocks that the replica has not applied yet. It cannot give the present rows then. */
  get isAhead(): boolean {
    return this.store.position.number > this.position.number;
  }

  /** Whether the disk does not keep up. */
  get isBehind(): boolean {
    return this.#waitingBytes > busyCommits * this.#limits.commitBytes;
  }

  /** Whether each snapshot has the rows, because they are few, or end with the replica. */
  get isInSnapshots(): boolean {
    return this.store.place === undefined || this.position.sizeBytes <= this.#limits.snapshotBytes;
  }

  /** Takes the next block. @throws DecodeError */
  add(block: Uint8Array): void {
    const stored = this.store.position;
    this.position = positionOf(block);
    // Also after a failure: until the replica has stopped, a copy or a feed must not lack blocks.
    if (this.position.number < stored.number) return;
    if (this.position.number === stored.number) {
      if (!isSamePosition(this.position, stored)) this.fail(new RowsDamaged("the stored rows belong to another log"));
      return;
    }
    this.#waiting.push(new Uint8Array(block));
    this.#waitingBytes += block.length;
  }

  /** Called between slots. Without a clock, only the size makes a commit due. */
  commitIfDue(nowMs = 0): void {
    if (this.#waiting.length === 0 || this.#hasEnded) return;
    const { commitMs, commitBytes } = this.#limits;
    this.#waitsSinceMs ??= nowMs;
    const isDue = this.store.place === undefined || nowMs >= this.#waitsSinceMs + commitMs;
    this.#goOn(isDue);
    if (this.#isBusy && this.#waitingBytes > maxCommits * commitBytes) this.store.finish();
  }

  /** Calls back when a restart would find the present rows, or later ones. Never after a failure, or if it is called again before. */
  sync(done: () => void): void {
    if (this.position.number === 0) return done();
    this.#sync = { number: this.position.number, done };
    this.#goOn(false);
  }

  /** The blocks that give the present rows, in parts that can be read while later blocks come. Read all, or call `close`. */
  copy(): { readonly blocks: Iterable<Uint8Array>; readonly close: () => void } {
    const view = this.store.view();
    return { blocks: blocksOf(view, [...this.#waiting], this.position), close: () => view.close() };
  }

  /** The blocks that a new executor needs beside what it finds at the store's `place`. The first names where they begin. */
  get feed(): readonly Uint8Array[] {
    if (this.store.place !== undefined) {
      return [new BlockWriter().take(this.isAhead ? this.position : this.store.position), ...this.#waiting];
    }
    const { blocks, close } = this.copy();
    const all = [...blocks].filter(({ length }) => length > 0);
    close();
    return all;
  }

  /** Whether the log after a snapshot at this position leads to the rows of the store, or continues them. */
  continues(position: Position): boolean {
    return this.store.position.number > position.number || isSamePosition(this.store.position, position);
  }

  beginImport(position: Position): CheckedImport {
    return new CheckedImport(this.store, position);
  }

  /** The replica has restored a snapshot: with the rows that it had, or at a position that the store `continues`. */
  restored(rows: CheckedImport | Position): void {
    if (rows instanceof CheckedImport) {
      rows.complete();
      this.#isBusy = false;
    }
    this.position = rows instanceof CheckedImport ? rows.position : rows;
    this.#waiting = [];
    this.#waitingBytes = 0;
    this.#waitsSinceMs = undefined;
    this.#sync = undefined;
  }

  fail(failure: Error): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    if (failure.name === "RowsDamaged") this.store.discard();
    else this.store.close();
    this.onFailure(failure);
  }

  close(): void {
    if (!this.#hasEnded) this.store.close();
    this.#hasEnded = true;
  }

  #goOn(isDue: boolean): void {
    if (this.#isBusy || this.#hasEnded) return;
    const sync = this.#sync;
    if (sync !== undefined && this.store.position.number >= sync.number) return this.#syncFor(sync);
    const isWanted = isDue || sync !== undefined || this.#waitingBytes >= this.#limits.commitBytes;
    if (isWanted && this.#waiting.length > 0) this.#commit();
  }

  #commit(): void {
    const blocks: Uint8Array[] = [];
    let sizeBytes = 0;
    for (const block of this.#waiting) {
      if (sizeBytes >= 2 * this.#limits.commitBytes) break;
      blocks.push(block);
      sizeBytes += block.length;
    }
    this.#waitsSinceMs = undefined;
    this.#unsynced = true;
    this.store.commit(
      blocks,
      this.#then(() => {
        this.#waiting.splice(0, blocks.length);
        this.#waitingBytes -= sizeBytes;
      }),
    );
  }

  #syncFor(sync: { readonly done: () => void }): void {
    const synced = (): void => {
      this.#unsynced = false;
      if (this.#sync !== sync) return;
      this.#sync = undefined;
      sync.done();
    };
    if (this.#unsynced) this.store.sync(this.#then(synced));
    else synced();
  }

  /** Returns the callback for a commit or sync that begins now. */
  #then(succeeded: () => void): (failure?: Error) => void {
    this.#isBusy = true;
    return (failure) => {
      if (this.#hasEnded) return;
      if (failure !== undefined) return this.fail(failure);
      this.#isBusy = false;
      succeeded();
      this.#goOn(false);
    };
  }
}
