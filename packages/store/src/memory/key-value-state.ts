/**
 * The keys and values of the key-value machine, all in typed arrays:
 *
 *     hash of a key ──> table ──┐
 *                               ├──> number of the entry ──> arena: key | value
 *     order of the keys ────────┘
 *
 * A snapshot captures the state without copying keys or values. It copies only their places, which are 10 bytes for
 * each key. Until the snapshot is released, changed entries move to another place.
 */
import { absent, keyHash, newKeyTables, tableOf } from "./key-table.ts";
import { shardCount, shardOf, type Captured } from "./snapshot-order.ts";
import { sortEntries } from "./sort-entries.ts";
import { compareBytes, copyOf, SortedKeys } from "./sorted-keys.ts";
import { StoredEntries } from "./stored-entries.ts";

const emptyKey = new Uint8Array(0);

export class KeyValueState {
  readonly entries = new StoredEntries();
  readonly #tables = newKeyTables();
  readonly #sorted = new SortedKeys(this.entries);
  #size = 0;
  readonly #hash: typeof keyHash;
  readonly #captures = new Set<Captured>();
  /** The shard of each entry, by the number of the entry, and the size of each shard. */
  #shards = new Uint16Array(16);
  readonly #shardSizes = new Uint32Array(shardCount);

  constructor(hash = keyHash) {
    this.#hash = hash;
  }

  get size(): number {
    return this.#size;
  }

  /** The number of the entry with this key, or `absent`. */
  find(bytes: Uint8Array, start: number, end: number): number {
    const hash = this.#hash(bytes, start, end);
    return tableOf(this.#tables, hash).find(hash, this.entries, bytes, start, end);
  }

  /** Changes the value of the entry that `find` has found, or adds an entry when it has found none. */
  put(found: number, bytes: Uint8Array, keyStart: number, keyEnd: number, valueStart: number, valueEnd: number): void {
    if (found === absent) this.add(bytes, keyStart, keyEnd, bytes, valueStart, valueEnd);
    else this.entries.replace(found, bytes, valueStart, valueEnd);
  }

  /** Removes the entry with this number and key. */
  delete(number: number, bytes: Uint8Array, start: number, end: number): void {
    this.#sorted.delete(bytes, start, end);
    this.#remove(number);
  }

  /**
   * Removes distinct entries, fastest in the order of their keys.
   *
   * @param beforeEach may read the entry, but no range, because all the entries have left the sorted index by then
   */
  deleteAll(numbers: readonly number[], beforeEach: (number: number) => void): void {
    this.#sorted.deleteAll(numbers);
    for (const number of numbers) {
      beforeEach(number);
      this.#remove(number);
    }
  }

  /**
   * The entries whose keys begin with `prefix`, in the order of their bytes. With `after`, only those with later keys.
   * The result must be read before the state changes.
   */
  *keys(prefix: Uint8Array, after?: Uint8Array): Generator<number, undefined> {
    const { entries } = this;
    const isFurther = after !== undefined && compareBytes(after, prefix, 0, prefix.length) >= 0;
    for (const number of this.range(isFurther ? after : prefix, behindAll(prefix))) {
      if (!isFurther || !entries.hasKey(number, after, 0, after.length)) yield number;
    }
    return undefined;
  }

  /**
   * The entries with keys from `start` up to `end`, or up to the last key. They must be read before the state changes.
   */
  range(start: Uint8Array, end: Uint8Array | undefined): Generator<number, undefined> {
    return this.#sorted.range(start, end);
  }

  /** The places of the first `count` keys from `start` on. They must exist. */
  placesFrom(start: Uint8Array, count: number): Uint32Array {
    const numbers = this.#sorted.numbersFrom(start, count);
    const places = new Uint32Array(count);
    for (let at = 0; at < count; at++) places[at] = this.entries.place(numbers[at] ?? 0);
    return places;
  }

  /** The number of keys from `start` up to `end`, or up to the last key. */
  countRange(start: Uint8Array, end: Uint8Array | undefined): number {
    return end === undefined ? this.size - this.#sorted.count(emptyKey, start) : this.#sorted.count(start, end);
  }

  /** The number of keys that begin with `prefix`. */
  count(prefix: Uint8Array): number {
    return this.countRange(prefix, behindAll(prefix));
  }

  /** Captures the present state. Call `release` when the capture is no longer needed. */
  capture(): Captured {
    const captured = {
      ...this.entries.capture(),
      numbers: this.#sorted.numbersFrom(emptyKey, this.size),
      shards: this.#shards.slice(),
      shardSizes: this.#shardSizes.slice(),
    };
    this.#captures.add(captured);
    return captured;
  }

  release(captured: Captured): void {
    this.#captures.delete(captured);
    if (this.#captures.size === 0) this.entries.release();
  }

  /** Adds an entry for a key that does not exist yet, and returns its number. */
  add(
    bytes: Uint8Array,
    keyStart: number,
    keyEnd: number,
    value: Uint8Array,
    valueStart: number,
    valueEnd: number,
  ): number {
    const number = this.entries.add(bytes, keyStart, keyEnd, value, valueStart, valueEnd);
    this.#sorted.add(number, bytes, keyStart, keyEnd);
    this.#index(number, bytes, keyStart, keyEnd);
    return number;
  }

  /**
   * Like `add`, for filling a new state: the key is in no range until `sort` has ended, and no key may be deleted before that.
   *
   * @param bytes the key, and the value behind it
   */
  addUnsorted(bytes: Uint8Array, keyBytes: number): number {
    const number = this.entries.add(bytes, 0, keyBytes, bytes, keyBytes, bytes.length);
    this.#index(number, bytes, 0, keyBytes);
    return number;
  }

  sort(): void {
    this.#sorted.fill(sortEntries(this.entries, this.#size));
  }

  /** Puts a new entry into its table and its shard. */
  #index(number: number, bytes: Uint8Array, keyStart: number, keyEnd: number): void {
    const hash = this.#hash(bytes, keyStart, keyEnd);
    tableOf(this.#tables, hash).add(hash, number);
    this.#size += 1;
    const shard = shardOf(bytes, keyStart, keyEnd);
    if (number === this.#shards.length) {
      const shards = new Uint16Array(2 * number);
      shards.set(this.#shards);
      this.#shards = shards;
    }
    this.#shards[number] = shard;
    this.#shardSizes[shard] = (this.#shardSizes[shard] ?? 0) + 1;
  }

  /** Removes an entry that has left the sorted index. */
  #remove(number: number): void {
    const hash = this.entries.keyHash(number, this.#hash);
    tableOf(this.#tables, hash).delete(hash, number);
    this.#size -= 1;
    const shard = this.#shards[number] ?? 0;
    this.#shardSizes[shard] = (this.#shardSizes[shard] ?? 0) - 1;
    this.entries.delete(number);
  }
}

/** The first key after all keys that begin with `prefix`; undefined when there is none. */
export function behindAll(prefix: Uint8Array): Uint8Array | undefined {
  const last = prefix.findLastIndex((byte) => byte < 0xff);
  if (last === -1) return undefined;
  const next = copyOf(prefix, 0, last + 1);
  next[last] = (next[last] ?? 0) + 1;
  return next;
}
