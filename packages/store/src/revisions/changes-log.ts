/**
 * The changes that the store remembers, in the order of their revisions. Each refers to the previous version of its
 * key. Reads of earlier revisions and watches use them.
 *
 *     key now ──> the change that wrote it ──> the version before ──> the change that wrote that ──> ...
 *
 * A put only adds to the end of the log. The opposite references, from a change to the version that it wrote, are
 * created only when a query needs them.
 *
 * A compaction forgets changes on all replicas alike. Each replica frees their memory later, when its readers are done.
 */
import type { Chunks } from "../memory/arena.ts";
import { isVersionAt, markAt, type StoredEntries, type VersionElsewhere } from "../memory/stored-entries.ts";

/** Means "no version" or "no entry". */
export const none = -1;

/** Marks a change that deleted its key. Every other change is marked with the number of the entry that it wrote. */
const deletion = 0xffffffff;
/** Marks a change whose entry is unknown, because the key was written again later. */
const superseded = 0xfffffffe;

/** The memory that a change needs in addition to the key and value that it replaced. */
const changeBytes = 64;

const blockChanges = 1024;

/** The result of a change that was not made by this log. */
export interface WrittenElsewhere {
  readonly isDeletion: boolean;
  /** The entry that still has the version written; undefined when the key was changed again. */
  readonly entry: number | undefined;
}

class Block {
  readonly revisions = new Float64Array(blockChanges);
  /** The place of the previous version. The version has the mark of the change. */
  readonly places = new Uint32Array(blockChanges);
  readonly sizes = new Uint32Array(blockChanges);
  /** The distance to the next change of the same key; 0 if there is none, or it has not been determined. */
  readonly steps = new Uint32Array(blockChanges);
}

export class ChangesLog {
  readonly #entries: StoredEntries;
  #blocks: Block[] = [];
  /** The last block. */
  #open = new Block();
  /** The number of the first change of the first block. */
  #start = 0;
  #next = 0;
  #kept = 0;
  #sizeBytes = 0;
  /** The first change that is still in memory, and the size of those from there up to `#kept`. */
  #oldest = 0;
  #heldBytes = 0;
  /** The steps of all changes before this one are known. */
  #linked = 0;
  readonly #captured: Chunks | undefined;

  /** @param captured the memory with the versions, for a log that is read later */
  constructor(entries: StoredEntries, captured?: Chunks) {
    this.#entries = entries;
    this.#captured = captured;
  }

  /** The number of the first remembered change, or of the next one when there is none. */
  get kept(): number {
    return this.#kept;
  }

  /** The number that the next change gets. */
  get next(): number {
    return this.#next;
  }

  /** The memory for the remembered changes, as reported by the caller. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** The first change that is still in memory. */
  get oldest(): number {
    return this.#oldest;
  }

  /** The memory for changes that are forgotten, but not freed. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** The number of a change that is in memory, from its lower 32 bits. */
  numberOf(lowBits: number): number {
    return this.#oldest + ((lowBits - this.#oldest) >>> 0);
  }

  revision(change: number): number {
    return this.#blockOf(change).revisions[change % blockChanges] ?? 0;
  }

  isDeletion(change: number): boolean {
    return this.#mark(change) === deletion;
  }

  /** The place of the key's version before a change, or `none`. */
  before(change: number): number {
    const place = this.#place(change);
    return isVersionAt(this.#captured ?? this.#entries.chunks, place) ? place : none;
  }

  /** The place of the version that a change wrote; `none` for a deletion. */
  written(change: number): number {
    this.#link();
    const steps = this.#blockOf(change).steps[change % blockChanges] ?? 0;
    if (steps > 0) return this.before(change + steps);
    const mark = this.#mark(change);
    return mark === deletion ? none : this.#entries.place(mark);
  }

  /** The place of a version that has the key of a change. */
  keyOf(change: number): number {
    const before = this.before(change);
    return before === none ? this.written(change) : before;
  }

  /** Adds a put. The entry must still contain the previous version. */
  addPut(revision: number, entry: number): void {
    this.#addOver(revision, this.#entries.keep(entry, entry));
  }

  /** Adds the creation of a key. */
  addCreation(revision: number, entry: number): void {
    this.#add(revision, this.#entries.keepNothing(entry), changeBytes);
  }

  /** Adds the deletion of an entry, which must still exist. */
  addDeletion(revision: number, entry: number): void {
    this.#addOver(revision, this.#entries.keep(entry, deletion));
  }

  /** Adds a change that was made elsewhere. */
  addRead(revision: number, { isDeletion, entry = superseded }: WrittenElsewhere, before?: VersionElsewhere): void {
    const mark = isDeletion ? deletion : entry;
    if (before === undefined) this.#add(revision, this.#entries.keepNothing(mark), changeBytes);
    else this.#addOver(revision, this.#entries.keepVersion(mark, before));
  }

  /** Whether the versions that the changes wrote are all known. */
  get isWhole(): boolean {
    this.#link();
    for (let change = this.#kept; change < this.#next; change++) {
      const isOpen = (this.#blockOf(change).steps[change % blockChanges] ?? 0) === 0;
      if (isOpen && this.#mark(change) === superseded) return false;
    }
    return true;
  }

  /** Forgets all changes before a revision. They can be read until `freeBefore`. */
  forgetBefore(revision: number): void {
    for (; this.#kept < this.#next; this.#kept++) {
      const block = this.#blockOf(this.#kept);
      const at = this.#kept % blockChanges;
      if ((block.revisions[at] ?? 0) >= revision) return;
      this.#sizeBytes -= block.sizes[at] ?? 0;
      this.#heldBytes += block.sizes[at] ?? 0;
    }
  }

  /** Frees the memory of the forgotten changes before a revision. */
  freeBefore(revision: number): void {
    let block = this.#blocks[0];
    let at = this.#oldest % blockChanges;
    while (block !== undefined && this.#oldest < this.#next) {
      if (this.#oldest === this.#kept || (block.revisions[at] ?? 0) >= revision) {
        return this.#entries.forget(block.places[at] ?? 0);
      }
      this.#heldBytes -= block.sizes[at] ?? 0;
      this.#oldest += 1;
      at += 1;
      if (at < blockChanges) continue;
      this.#blocks.shift();
      this.#start += blockChanges;
      block = this.#blocks[0];
      at = 0;
    }
  }

  /** The first change in memory after a revision. */
  after(revision: number): number {
    let [low, high] = [this.#oldest, this.#next];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.revision(middle) <= revision) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /**
   * Returns a copy of the present log for later reading. The versions that its changes wrote cannot be read from it.
   */
  capture(chunks: Chunks): ChangesLog {
    const captured = new ChangesLog(this.#entries, chunks);
    captured.#blocks = [...this.#blocks];
    captured.#start = this.#start;
    captured.#next = this.#next;
    captured.#kept = this.#kept;
    captured.#oldest = this.#oldest;
    return captured;
  }

  /** Adds a change that has replaced or deleted the version at a place. */
  #addOver(revision: number, place: number): void {
    const { versions } = this.#entries;
    this.#add(revision, place, changeBytes + versions.keyBytes(place) + versions.valueBytes(place));
  }

  #add(revision: number, place: number, sizeBytes: number): void {
    const at = this.#next % blockChanges;
    if (at === 0) this.#blocks.push((this.#open = new Block()));
    const block = this.#open;
    block.revisions[at] = revision;
    block.places[at] = place;
    block.sizes[at] = sizeBytes;
    this.#next += 1;
    this.#sizeBytes += sizeBytes;
  }

  /** Finds out for each version that was replaced since the last time which change had written it. */
  #link(): void {
    const { versions } = this.#entries;
    for (let change = Math.max(this.#linked, this.#oldest); change < this.#next; change++) {
      const before = this.before(change);
      if (before === none) continue;
      const writer = this.numberOf(versions.change(before));
      // The store may have forgotten the change with this number.
      if (writer >= change || this.revision(writer) !== versions.modified(before)) continue;
      this.#blockOf(writer).steps[writer % blockChanges] = change - writer;
    }
    this.#linked = this.#next;
  }

  #mark(change: number): number {
    return markAt(this.#captured ?? this.#entries.chunks, this.#place(change));
  }

  #place(change: number): number {
    return this.#blockOf(change).places[change % blockChanges] ?? 0;
  }

  #blockOf(change: number): Block {
    const block = this.#blocks[Math.floor((change - this.#start) / blockChanges)];
    if (block === undefined) throw new RangeError(`change ${change} is not remembered`);
    return block;
  }
}
