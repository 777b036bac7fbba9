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
import { newSharedBytes } from "@synod/wire/internal";
import type { Chunks } from "../memory/arena.ts";
import type { StoredEntries } from "../memory/stored-entries.ts";
import { isVersionAt, markAt, type VersionElsewhere } from "../memory/versions.ts";
import { Deletions } from "./deletions.ts";

/** Means "no version" or "no entry". */
export const none = -1;

/** Marks a change that deleted its key. Every other change is marked with the number of the entry that it wrote. */
const deletion = 0xffffffff;
/** Marks a change whose entry is unknown, because the key was written again later. */
const superseded = 0xfffffffe;

/** The memory that a change needs in addition to the key and value that it replaced. */
const changeBytes = 64;

const lastChanges = 8;

const blockBits = 10;
const blockChanges = 1 << blockBits;
const blockMask = blockChanges - 1;

/** The result of a change that was not made by this log. */
export interface WrittenElsewhere {
  readonly isDeletion: boolean;
  /** The entry that still has the version written; undefined when the key was changed again. */
  readonly entry: number | undefined;
}

class Block {
  /** The system gets such memory back after a compaction. */
  readonly #memory = newSharedBytes(24 * blockChanges).buffer;
  readonly revisions = new Float64Array(this.#memory, 0, blockChanges);
  /** The place of the previous version. The version has the mark of the change. */
  readonly places = new Uint32Array(this.#memory, 8 * blockChanges, blockChanges);
  /** The size of all earlier changes of the log, including the freed ones. */
  readonly offsets = new Float64Array(this.#memory, 12 * blockChanges, blockChanges);
  /** The distance to the next change of the same key; 0 if there is none, or it has not been determined. */
  readonly steps = new Uint32Array(this.#memory, 20 * blockChanges, blockChanges);
}

export class ChangesLog {
  readonly deletions: Deletions;
  readonly #entries: StoredEntries;
  #blocks: Block[] = [];
  /** A freed block for later use. No block with a change below `#capturedNext` is used again. */
  #spare: Block | undefined;
  #capturedNext = 0;
  /** The number of the first change of the first block. */
  #start = 0;
  #oldest = 0;
  #kept = 0;
  #next = 0;
  /** The offsets of these three changes. */
  #oldestOffset = 0;
  #keptOffset = 0;
  #nextOffset = 0;
  /** The range of changes that `#link` has processed; the end is exclusive. */
  #linkedStart = 0;
  #linkedEnd = 0;
  readonly #captured: Chunks | undefined;

  /** @param captured the memory with the versions, for a log that is read later */
  constructor(entries: StoredEntries, captured?: Chunks) {
    this.#entries = entries;
    this.#captured = captured;
    this.deletions = new Deletions(this, entries.versions);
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
    return this.#nextOffset - this.#keptOffset;
  }

  /** The first change that is still in memory. */
  get oldest(): number {
    return this.#oldest;
  }

  /** The memory for changes that are forgotten, but not freed. */
  get heldBytes(): number {
    return this.#keptOffset - this.#oldestOffset;
  }

  /** The size of all changes that were ever forgotten. */
  get forgottenBytes(): number {
    return this.#keptOffset;
  }

  /** The number of a change that is in memory, from its lower 32 bits. */
  numberOf(lowBits: number): number {
    return this.#oldest + ((lowBits - this.#oldest) >>> 0);
  }

  revision(change: number): number {
    return this.#blockOf(change).revisions[change & blockMask] ?? 0;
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
    this.#linkFrom(change);
    const steps = this.#blockOf(change).steps[change & blockMask] ?? 0;
    if (steps > 0) return this.before(change + steps);
    const mark = this.#mark(change);
    return mark === deletion ? none : this.#entries.place(mark);
  }

  /** The place of a version that has the key of a change. */
  keyOf(change: number): number {
    const before = this.before(change);
    return before === none ? this.written(change) : before;
  }

  /** Adds a put. `replaced` is the place of the previous version, as `supersede` has returned it. */
  addPut(revision: number, replaced: number): void {
    this.#addOver(revision, replaced);
  }

  /** Adds the creation of a key. */
  addCreation(revision: number, entry: number): void {
    this.#add(revision, this.#entries.keepNothing(entry), changeBytes);
  }

  /** Adds the deletion of an entry, which must still exist. */
  addDeletion(revision: number, entry: number): void {
    this.#addOver(revision, this.#entries.keep(entry, deletion));
    this.deletions.add(this.#next - 1);
  }

  /** Adds a change that was made elsewhere. */
  addRead(revision: number, { isDeletion, entry = superseded }: WrittenElsewhere, before?: VersionElsewhere): void {
    const mark = isDeletion ? deletion : entry;
    if (before === undefined) this.#add(revision, this.#entries.keepNothing(mark), changeBytes);
    else this.#addOver(revision, this.#entries.keepVersion(mark, before));
    if (isDeletion) this.deletions.add(this.#next - 1);
  }

  /** Whether the versions that the changes wrote are all known. */
  get isWhole(): boolean {
    this.#linkFrom(this.#oldest);
    for (let change = this.#kept; change < this.#next; change++) {
      const isOpen = (this.#blockOf(change).steps[change & blockMask] ?? 0) === 0;
      if (isOpen && this.#mark(change) === superseded) return false;
    }
    return true;
  }

  /** Forgets all changes before a revision. They can be read until `freeBefore`. */
  forgetBefore(revision: number): void {
    this.#kept = Math.max(this.#kept, this.after(revision - 1));
    this.#keptOffset = this.#offset(this.#kept);
  }

  /**
   * Forgets the oldest revisions until the rest is within the limits, but never the `newest` one, however large it is.
   *
   * @returns the last forgotten revision, or 0
   */
  fit(maxChanges: number, maxBytes: number, newest: number): number {
    const next = this.#next;
    let forgotten = 0;
    for (let kept = this.#kept; kept < next; kept++) {
      const block = this.#blockOf(kept);
      const revision = block.revisions[kept & blockMask] ?? 0;
      const offset = block.offsets[kept & blockMask] ?? 0;
      const fits = next - kept <= maxChanges && this.#nextOffset - offset <= maxBytes;
      if (revision > forgotten && (fits || revision === newest)) {
        this.#kept = kept;
        this.#keptOffset = offset;
        return forgotten;
      }
      forgotten = revision;
    }
    this.#kept = next;
    this.#keptOffset = this.#nextOffset;
    return forgotten;
  }

  /** Frees the memory of the forgotten changes before a revision. */
  freeBefore(revision: number): void {
    // A search is needed only while a reader holds forgotten changes.
    const isHeld = this.#oldest < this.#kept && this.revision(this.#kept - 1) >= revision;
    this.#oldest = isHeld ? this.after(revision - 1) : this.#kept;
    this.#oldestOffset = this.#offset(this.#oldest);
    for (; this.#oldest - this.#start >= blockChanges; this.#start += blockChanges) {
      const block = this.#blocks.shift();
      if (this.#start >= this.#capturedNext) this.#spare = block;
    }
    this.deletions.trim();
    if (this.#oldest < this.#next) this.#entries.forget(this.#place(this.#oldest));
  }

  /** The first change in memory after a revision. */
  after(revision: number): number {
    let low = this.#oldest;
    let high = this.#next;
    // Watches that keep up ask for the last few changes.
    if (high - low > lastChanges && this.revision(high - lastChanges) <= revision) low = high - lastChanges;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.revision(middle) <= revision) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /**
   * Returns a copy of the present log for later reading. It lacks the versions that its changes wrote, and the index of deletions.
   */
  capture(chunks: Chunks): ChangesLog {
    const captured = new ChangesLog(this.#entries, chunks);
    this.#capturedNext = this.#next;
    captured.#blocks = [...this.#blocks];
    captured.#start = this.#start;
    captured.#next = this.#next;
    captured.#kept = this.#kept;
    captured.#oldest = this.#oldest;
    return captured;
  }

  /** Adds a change that has replaced or deleted the version at a place. */
  #addOver(revision: number, place: number): void {
    this.#add(revision, place, changeBytes + this.#entries.versions.sizeBytes(place));
  }

  #add(revision: number, place: number, sizeBytes: number): void {
    const at = this.#next & blockMask;
    if (at === 0) this.#addBlock();
    const block = this.#blockOf(this.#next);
    block.revisions[at] = revision;
    block.places[at] = place;
    block.offsets[at] = this.#nextOffset;
    this.#next += 1;
    this.#nextOffset += sizeBytes;
  }

  #addBlock(): void {
    this.#spare?.steps.fill(0);
    this.#blocks.push(this.#spare ?? new Block());
    this.#spare = undefined;
  }

  /** Determines the steps of all changes from this one on. A watch of new changes does not wait for those of a long history. */
  #linkFrom(change: number): void {
    // A new range begins if linking the gap would cost more than linking the present range again later.
    if (change - this.#linkedEnd > this.#linkedEnd - this.#linkedStart) this.#linkedStart = this.#linkedEnd = change;
    if (change < this.#linkedStart) this.#link(change, this.#linkedStart);
    if (this.#linkedEnd < this.#next) this.#link(this.#linkedEnd, this.#next);
    this.#linkedStart = Math.min(this.#linkedStart, change);
    this.#linkedEnd = this.#next;
  }

  /** Finds out for each version that these changes have replaced which change had written it. */
  #link(start: number, end: number): void {
    const { versions } = this.#entries;
    for (let change = Math.max(start, this.#oldest); change < end; change++) {
      const before = this.before(change);
      if (before === none) continue;
      const writer = this.numberOf(versions.change(before));
      // The store may have forgotten the change with this number.
      if (writer >= change || this.revision(writer) !== versions.modified(before)) continue;
      this.#blockOf(writer).steps[writer & blockMask] = change - writer;
    }
  }

  #mark(change: number): number {
    return markAt(this.#captured ?? this.#entries.chunks, this.#place(change));
  }

  #place(change: number): number {
    return this.#blockOf(change).places[change & blockMask] ?? 0;
  }

  #offset(change: number): number {
    return change === this.#next ? this.#nextOffset : (this.#blockOf(change).offsets[change & blockMask] ?? 0);
  }

  #blockOf(change: number): Block {
    return this.#blocks[(change - this.#start) >> blockBits] ?? notRemembered(change);
  }
}

function notRemembered(change: number): never {
  throw new RangeError(`change ${change} is not remembered`);
}
