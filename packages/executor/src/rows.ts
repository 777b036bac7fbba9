/**
 * The rows as an executor sees them. It runs ahead of the log, and its node's store lags behind the log. So it lays what the store
 * does not have yet over a view of the store, and keeps some of the other rows in a cache.
 */
import { BlockWriter, MemoryRows, newSortedMap, noRows, positionOf, readWrites } from "@synod/rows/internal";
import { RowsDamaged, sizeOfRow } from "@synod/rows/internal";
import type { Position, Row, RowSource, RowView } from "@synod/rows/internal";
import { Gaps } from "./gaps.ts";

/** A key with its present value. Keys and values are byte strings. */
export interface Cell {
  readonly key: string;
  readonly value: string | undefined;
  /** What a reader has made of the value. A write removes it. */
  decoded: unknown;
}

interface Entry extends Cell {
  value: string | undefined;
  /** The checksum of the row after the last block; 0 if there was none. */
  checksum: number;
  /** The last block that has written it; 0 once the store has that. */
  block: number;
  /** Whether it is among the changed ones, which the store may lack. */
  isChanged: boolean;
  /** Whether it was written since the last block, and its value before that. */
  isDirty: boolean;
  before: string | undefined;
  /** The half of the cache in which it was last used; 0 if it is in neither. */
  half: number;
}

const defaultCacheBytes = 32 * 1024 * 1024;
/** The memory of a cache entry, without its key and value. */
const entryBytes = 200;
/** A value and its decoded row take this many times the stored size. */
const valueFactor = 4;
/** A scan reads this many rows of the store at first, and twice as many each time, up to the second number. */
const firstChunk = 16;
const maxChunk = 512;
/** A scan that passes this many deleted rows at once remembers them as a gap. */
const minGapRows = 4;

export class Rows {
  /** Grows with each write of this executor. */
  writeCount = 0;
  /** What a read of the store has thrown. The user's code may catch that, but the turn must not count. */
  fault: Error | undefined;
  /** Gets each cell just before it is written, here or by another executor. */
  onWrite: ((cell: Cell) => void) | undefined;
  readonly #open: (place: string) => RowSource;
  readonly #cacheBytes: number;
  /** Stands in for a store that is in the memory of another thread. */
  #own: MemoryRows | undefined;
  #view: RowView | undefined;
  /** After the last block. */
  #position: Position = noRows;
  #sizeBytes = 0;
  /** The store has at least this many blocks. Undefined until the feed has said that. */
  #stored: number | undefined;
  /** The changed entries, and those in the cache. */
  #entries = new Map<string, Entry>();
  /** The changed ones, which are sorted only when a scan needs that. */
  #sorted = newSortedMap<Entry>();
  #unsorted: Entry[] = [];
  readonly #gaps = new Gaps();
  /** The entries of each block that the store lacks, beginning with the oldest. */
  #blocks: { readonly number: number; readonly entries: readonly Entry[] }[] = [];
  /** The cache forgets its older half when the newer one is full. */
  #recent: Entry[] = [];
  #older: Entry[] = [];
  #half = 1;
  #recentBytes = 0;
  /** A write usually follows a read of its row. */
  #last: Entry | undefined;
  #dirty: Entry[] = [];
  #dirtyBytes = 0;
  /** The writes that can still be undone, with the values before them. */
  readonly #undo: { readonly entry: Entry; readonly value: string | undefined }[] = [];
  #depth = 0;
  readonly #writer = new BlockWriter();

  constructor(open: (place: string) => RowSource, cacheBytes = defaultCacheBytes) {
    this.#open = open;
    this.#cacheBytes = cacheBytes;
  }

  /** The size of all rows, with the latest writes. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** About the size of the next block. */
  get dirtyBytes(): number {
    return this.#dirtyBytes;
  }

  /** Forgets everything, before a new feed. @param place that of the node's store */
  clear(place: string | undefined): void {
    this.#own = place === undefined ? new MemoryRows() : undefined;
    this.#position = noRows;
    this.#sizeBytes = 0;
    this.#stored = undefined;
    this.#entries = new Map();
    this.#sorted = newSortedMap();
    this.#unsorted = [];
    this.#gaps.clear();
    this.#blocks = [];
    this.#recent = [];
    this.#older = [];
    this.#last = undefined;
    this.#dirty = [];
    this.#dirtyBytes = 0;
    this.fault = undefined;
  }

  /** Takes a block of the feed. */
  follow(block: Uint8Array): void {
    this.#position = positionOf(block);
    this.#sizeBytes = this.#position.sizeBytes;
    const { number } = this.#position;
    this.#stored ??= number;
    this.#own?.commit([block]);
    // The first blocks of a feed are in the store already, so they need no entries.
    if (number <= this.#stored) return;
    const entries: Entry[] = [];
    readWrites(block, (key, row) => {
      const entry = this.#entries.get(key) ?? this.#added(key, undefined);
      this.#change(entry, row?.value);
      entry.checksum = row?.checksum ?? 0;
      entry.block = number;
      entries.push(entry);
    });
    this.#blocks.push({ number, entries });
  }

  /** Begins the reads of a turn. Returns false if the store has blocks that the feed has not brought yet. */
  begin(place: string | undefined): boolean {
    const view = this.#reading(() =>
      (place === undefined ? (this.#own ??= new MemoryRows()) : this.#open(place)).view(),
    );
    const { number } = view.position;
    this.#view = view;
    if (number < (this.#stored ?? 0)) this.#fail(new RowsDamaged("the stored rows are older than their last commit"));
    if (number > this.#position.number) return false;
    if (number !== this.#stored || this.#blocks[0]?.number === number) this.#release(number);
    return true;
  }

  end(): void {
    this.#view?.close();
    this.#view = undefined;
  }

  /** @throws the fault, if there is one */
  requireSound(): void {
    if (this.fault !== undefined) throw this.fault;
  }

  get(key: string): string | undefined {
    return this.cellOf(key).value;
  }

  cellOf(key: string): Cell {
    return this.#entryOf(key);
  }

  /** Undefined deletes the row. */
  set(key: string, value: string | undefined, decoded?: unknown): void {
    const entry = this.#entryOf(key);
    this.#write(entry, value);
    entry.decoded = decoded;
  }

  /** `set` for a key that has no row, without a read. */
  add(key: string, value: string): void {
    this.#write(this.#entries.get(key) ?? this.#added(key, undefined), value);
  }

  /**
   * The rows from `from` on and before `to`. It sees the writes that are made while it runs.
   *
   * @param isCached for a caller that is likely to write these rows. Other scans leave the cache as it is.
   */
  *scan(
    from: string,
    to: string,
    isReverse = false,
    isCached = false,
  ): Generator<Cell & { readonly value: string }, undefined> {
    /** The key that it has passed last, unless it has moved `from` or `to` since. */
    let last: string | undefined;
    /** Where the keys without a row have begun, and how many deleted rows it has met there. */
    let gapEdge = isReverse ? to : from;
    let deleted = 0;
    if (isReverse) to = this.#gaps.skip(to, true);
    else from = this.#gaps.skip(from, false);
    let stored = this.#storedRows(from, to, isReverse);
    let row = stored.next().value;
    for (;;) {
      const changed = this.#nextChanged(last, from, to, isReverse);
      const isStored =
        row !== undefined && (changed === undefined || (isReverse ? row.key > changed.key : row.key < changed.key));
      const next = isStored && row !== undefined ? this.#scanned(row, isCached) : changed;
      if (next === undefined || hasValue(next)) {
        if (deleted >= minGapRows) this.#gaps.add(isReverse ? to : gapEdge, isReverse ? gapEdge : from);
        if (next === undefined) return undefined;
        deleted = 0;
        last = next.key;
        yield next;
        if (row?.key === last) row = stored.next().value;
        continue;
      }
      if (last !== undefined) gapEdge = isReverse ? last : `${last}\0`;
      last = undefined;
      deleted += 1;
      if (isReverse) to = this.#gaps.skip(next.key, true);
      else from = this.#gaps.skip(`${next.key}\0`, false);
      if (row?.key === next.key) row = stored.next().value;
      if (row === undefined || (isReverse ? row.key < to : row.key >= from)) continue;
      stored = this.#storedRows(from, to, isReverse);
      row = stored.next().value;
    }
  }

  /** Undoes the writes of `work` if it throws. */
  atomically<Result>(work: () => Result): Result {
    const mark = this.#undo.length;
    this.#depth += 1;
    try {
      return work();
    } catch (failure) {
      for (const { entry, value } of this.#undo.splice(mark).toReversed()) this.#assign(entry, value);
      throw failure;
    } finally {
      this.#depth -= 1;
      if (this.#depth === 0 && this.#undo.length > 0) this.#undo.length = 0;
    }
  }

  /** Like `atomically`, but its writes stay if the work around it is undone. The two must not write the same keys. */
  lastingly<Result>(work: () => Result): Result {
    const mark = this.#undo.length;
    const result = this.atomically(work);
    this.#undo.length = Math.min(mark, this.#undo.length);
    return result;
  }

  /** The writes since the last block; undefined if they have changed nothing. */
  takeBlock(): Uint8Array | undefined {
    const entries = this.#dirty;
    if (entries.length === 0) return undefined;
    let { checksum } = this.#position;
    for (const entry of entries) {
      if (entry.value === entry.before) continue;
      checksum -= entry.checksum;
      if (entry.value === undefined) this.#writer.delete(entry.key);
      entry.checksum = entry.value === undefined ? 0 : this.#writer.set(entry.key, entry.value);
      checksum = (checksum + entry.checksum) >>> 0;
    }
    const hasWrites = this.#writer.sizeBytes > 0;
    const number = this.#position.number + Number(hasWrites);
    for (const entry of entries) {
      entry.isDirty = false;
      entry.before = undefined;
      entry.block = number;
    }
    this.#blocks.push({ number, entries });
    this.#dirty = [];
    this.#dirtyBytes = 0;
    if (!hasWrites) return undefined;
    this.#position = { number, checksum, sizeBytes: this.#sizeBytes };
    const block = this.#writer.take(this.#position);
    this.#own?.commit([block]);
    return block;
  }

  #write(entry: Entry, value: string | undefined): void {
    if (value === entry.value) return;
    this.writeCount += 1;
    if (this.#depth > 0) this.#undo.push({ entry, value: entry.value });
    this.#assign(entry, value);
  }

  #assign(entry: Entry, value: string | undefined): void {
    const { key, value: old } = entry;
    if (!entry.isDirty) {
      entry.isDirty = true;
      entry.before = old;
      this.#dirty.push(entry);
      this.#dirtyBytes += sizeOf(key, value ?? "");
    }
    this.#sizeBytes += sizeOf(key, value) - sizeOf(key, old);
    this.#change(entry, value);
  }

  #change(entry: Entry, value: string | undefined): void {
    const { key } = entry;
    this.onWrite?.(entry);
    if (entry.value === undefined && value !== undefined) this.#gaps.split(key);
    entry.value = value;
    entry.decoded = undefined;
    if (entry.isChanged) return;
    entry.isChanged = true;
    this.#unsorted.push(entry);
  }

  /** The store has the blocks up to this one, so their entries move to the cache. */
  #release(stored: number): void {
    const count = this.#blocks.findIndex(({ number }) => number > stored);
    const isSorted = this.#sorted.size > 0;
    for (const { entries } of this.#blocks.splice(0, count === -1 ? Infinity : count)) {
      for (const entry of entries) {
        if (entry.block > stored || !entry.isChanged) continue;
        entry.isChanged = false;
        if (isSorted) this.#sorted.delete(entry.key);
        entry.block = 0;
        // Few deleted rows are read again.
        if (entry.value === undefined) this.#forget(entry);
        else this.#cache(entry, true);
      }
    }
    this.#last = undefined;
    this.#unsorted = this.#unsorted.filter(({ block }) => block > stored);
    this.#stored = stored;
  }

  #known(key: string): Entry | undefined {
    const entry = this.#entries.get(key);
    return entry === undefined || entry.isChanged ? entry : this.#cache(entry);
  }

  #added(key: string, row: Row | undefined): Entry {
    const entry = newEntry(key, row);
    this.#entries.set(key, entry);
    return entry;
  }

  #forget(entry: Entry): void {
    entry.half = 0;
    this.#entries.delete(entry.key);
  }

  #entryOf(key: string): Entry {
    if (this.#last?.key === key) return this.#last;
    return (this.#last = this.#known(key) ?? this.#load(key));
  }

  #scanned(row: Row, isCached: boolean): Entry {
    if (isCached) return this.#known(row.key) ?? this.#cache(this.#added(row.key, row));
    return this.#entries.get(row.key) ?? newEntry(row.key, row);
  }

  #load(key: string): Entry {
    const row = this.#reading(() => this.#openView.get(key));
    return this.#cache(this.#added(key, row));
  }

  /** @param hasGrown whether its size may differ from that with which it was counted */
  #cache(entry: Entry, hasGrown = false): Entry {
    if (entry.half === this.#half && !hasGrown) return entry;
    entry.half = this.#half;
    this.#recent.push(entry);
    this.#recentBytes += entryBytes + entry.key.length + valueFactor * (entry.value?.length ?? 0);
    if (this.#recentBytes <= this.#cacheBytes / 2) return entry;
    this.#last = undefined;
    for (const old of this.#older) if (old.half === this.#half - 1 && !old.isChanged) this.#forget(old);
    this.#half += 1;
    this.#older = this.#recent;
    this.#recent = [];
    this.#recentBytes = 0;
    return entry;
  }

  #nextChanged(last: string | undefined, from: string, to: string, isReverse: boolean): Entry | undefined {
    if (this.#unsorted.length > 0) for (const entry of this.#unsorted.splice(0)) this.#sorted.set(entry.key, entry);
    const sorted = this.#sorted;
    let pair: readonly [string, Entry] | undefined;
    if (isReverse) pair = sorted.nextLowerPair(last ?? to);
    else pair = last === undefined ? sorted.getPairOrNextHigher(from) : sorted.nextHigherPair(last);
    return pair !== undefined && pair[0] >= from && pair[0] < to ? pair[1] : undefined;
  }

  *#storedRows(from: string, to: string, isReverse: boolean): Generator<Row, undefined> {
    const view = this.#openView;
    for (let limit = firstChunk; from < to; limit = Math.min(2 * limit, maxChunk)) {
      if (view !== this.#openView) throw new TypeError(outsideCall);
      const rows = this.#reading(() => view.range(from, to, limit, isReverse));
      const last = rows.at(-1);
      if (last === undefined) break;
      yield* rows;
      if (isReverse) to = last.key;
      else from = `${last.key}\0`;
    }
    return undefined;
  }

  get #openView(): RowView {
    if (this.#view === undefined) throw new TypeError(outsideCall);
    return this.#view;
  }

  #reading<Result>(read: () => Result): Result {
    try {
      return read();
    } catch (failure) {
      // A deep call of the user's code may run out of stack here.
      if (failure instanceof RangeError || failure instanceof TypeError) throw failure;
      return this.#fail(failure instanceof Error ? failure : new Error(String(failure)));
    }
  }

  #fail(fault: Error): never {
    this.fault ??= fault;
    throw fault;
  }
}

const outsideCall = "rows can be read only while their call runs; commands and queries are synchronous";

function newEntry(key: string, row: Row | undefined): Entry {
  const checksum = row?.checksum ?? 0;
  return {
    key,
    value: row?.value,
    decoded: undefined,
    checksum,
    block: 0,
    isChanged: false,
    isDirty: false,
    before: undefined,
    half: 0,
  };
}

function hasValue(cell: Cell): cell is Cell & { readonly value: string } {
  return cell.value !== undefined;
}

function sizeOf(key: string, value: string | undefined): number {
  return value === undefined ? 0 : sizeOfRow(key.length, value.length);
}
