/**
 * Keys in the order of their bytes: the numbers of their entries, in sorted blocks of limited size. So adding or
 * removing a key moves only a few others, and the keys of a range are counted by blocks. Changes of values do not
 * affect it.
 *
 * Keys are scattered in memory, and reading one costs more than comparing it. So a block stores its first key and, for
 * each key, a head: the four bytes after the common beginning of all its keys (as in a prefix B-tree: Bayer and
 * Unterauer, *Prefix B-trees*, 1977).
 */

/** A block that has grown to this many keys becomes two. */
const mostKeys = 512;
/** If two adjacent blocks together have at most this many keys, they are joined. */
const fewKeys = mostKeys / 4;
/** The blocks of a restored state begin with this many keys. */
const firstKeys = mostKeys - fewKeys;

/** Reads keys by the numbers of their entries. */
export interface Keys {
  /** Below 0 when the key comes before these bytes, above 0 when it comes behind them. */
  compareKey(number: number, bytes: Uint8Array, start: number, end: number): number;
  /** A copy of the key. */
  key(number: number): Uint8Array;
  /** The four bytes of the key behind the first `skipped`. */
  keyHead(number: number, skipped: number): number;
}

interface Block {
  /** All keys of the block are at or above this one, and all keys of earlier blocks are below it. */
  first: Uint8Array;
  /** The number of bytes with which `first` and all keys of the block begin in the same way. */
  shared: number;
  size: number;
  readonly numbers: Int32Array;
  readonly heads: Uint32Array;
}

export class SortedKeys {
  readonly #keys: Keys;
  /** No block is empty. */
  readonly #blocks: Block[] = [];

  constructor(keys: Keys) {
    this.#keys = keys;
  }

  /** Adds the first entries, in the order of their keys. */
  fill(sorted: Int32Array): void {
    for (let at = 0; at < sorted.length; at += firstKeys) {
      const numbers = sorted.subarray(at, at + firstKeys);
      const block = this.#newBlock(this.#blocks.length, this.#keys.key(numbers[0] ?? 0));
      block.numbers.set(numbers);
      block.size = numbers.length;
      this.#readHeads(block);
    }
  }

  /** Adds the entry of a key that does not exist yet. */
  add(number: number, bytes: Uint8Array, start: number, end: number): void {
    const index = Math.max(0, this.#blockOf(bytes, start, end));
    const block = this.#blocks[index] ?? this.#newBlock(0, copyOf(bytes, start, end));
    const place = this.#placeIn(block, bytes, start, end);
    block.numbers.copyWithin(place + 1, place, block.size);
    block.heads.copyWithin(place + 1, place, block.size);
    block.numbers[place] = number;
    block.size += 1;
    const shared = sharedBytes(block.first, bytes, start, end);
    if (place === 0 && compareBytes(block.first, bytes, start, end) > 0) block.first = copyOf(bytes, start, end);
    if (shared >= block.shared) block.heads[place] = headOf(bytes, start + block.shared, end);
    else this.#readHeads(block);
    if (block.size === mostKeys) this.#split(index, block);
  }

  /** Removes the entry of an existing key. */
  delete(bytes: Uint8Array, start: number, end: number): void {
    const index = this.#blockOf(bytes, start, end);
    const block = this.#blocks[index];
    if (block !== undefined) this.#remove(index, block, this.#placeIn(block, bytes, start, end), 1);
  }

  /** Removes distinct, existing entries. If they follow each other in a block, only the first needs a search. */
  deleteAll(numbers: readonly number[]): void {
    for (let at = 0; at < numbers.length;) {
      const key = this.#keys.key(numbers[at] ?? 0);
      const index = this.#blockOf(key, 0, key.length);
      const block = this.#blocks[index];
      if (block === undefined) return;
      const place = this.#placeIn(block, key, 0, key.length);
      let count = 1;
      while (place + count < block.size && block.numbers[place + count] === numbers[at + count]) count += 1;
      this.#remove(index, block, place, count);
      at += count;
    }
  }

  #remove(index: number, block: Block, place: number, count: number): void {
    block.numbers.copyWithin(place, place + count, block.size);
    block.heads.copyWithin(place, place + count, block.size);
    block.size -= count;
    const next = this.#blocks[index + 1];
    if (block.size === 0) this.#blocks.splice(index, 1);
    else if (next !== undefined && block.size + next.size <= fewKeys) {
      moveKeys(next, 0, block);
      this.#blocks.splice(index + 1, 1);
      this.#readHeads(block);
    }
  }

  /** The entries from `start` up to `end`, or up to the last key. Neither key need exist. The keys must not change meanwhile. */
  *range(start: Uint8Array, end: Uint8Array | undefined): Generator<number, undefined> {
    const first = Math.max(0, this.#blockOf(start, 0, start.length));
    const last = end === undefined ? this.#blocks.length - 1 : this.#blockOf(end, 0, end.length);
    for (let index = first; index <= last; index++) {
      const block = this.#blocks[index];
      if (block === undefined) return undefined;
      const from = index === first ? this.#placeIn(block, start, 0, start.length) : 0;
      const to = index === last && end !== undefined ? this.#placeIn(block, end, 0, end.length) : block.size;
      for (let place = from; place < to; place++) yield block.numbers[place] ?? 0;
    }
    return undefined;
  }

  /** The number of keys from `start` up to `end`. It reads only their blocks, so a short range is cheap in a store of any size. */
  count(start: Uint8Array, end: Uint8Array): number {
    const first = Math.max(0, this.#blockOf(start, 0, start.length));
    const last = this.#blockOf(end, 0, end.length);
    let count = 0;
    for (let index = first; index <= last; index++) {
      const block = this.#blocks[index];
      if (block === undefined) break;
      count += index === last ? this.#placeIn(block, end, 0, end.length) : block.size;
      if (index === first) count -= this.#placeIn(block, start, 0, start.length);
    }
    return Math.max(0, count);
  }

  /** The first `count` entries from `start` on. They must exist. */
  numbersFrom(start: Uint8Array, count: number): Int32Array {
    const all = new Int32Array(count);
    const first = Math.max(0, this.#blockOf(start, 0, start.length));
    for (let index = first, at = 0; at < count; index++) {
      const block = this.#blocks[index];
      if (block === undefined) break;
      const from = index === first ? this.#placeIn(block, start, 0, start.length) : 0;
      const part = block.numbers.subarray(from, Math.min(block.size, from + count - at));
      all.set(part, at);
      at += part.length;
    }
    return all;
  }

  /** The last block that begins at or before a key; -1 when there is none. */
  #blockOf(bytes: Uint8Array, start: number, end: number): number {
    let low = 0;
    let high = this.#blocks.length;
    // If the key shares a beginning with both bounds of the search, so do all blocks between them.
    let lowShared = 0;
    let highShared = 0;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const first = this.#blocks[middle]?.first ?? bytes;
      const shared = sharedBytes(first, bytes, start, end, Math.min(lowShared, highShared));
      if (compareAfter(shared, first, bytes, start, end) <= 0) {
        low = middle + 1;
        lowShared = shared;
      } else {
        high = middle;
        highShared = shared;
      }
    }
    return low - 1;
  }

  /** The number of keys of a block that are below a key. */
  #placeIn(block: Block, bytes: Uint8Array, start: number, end: number): number {
    const { first, shared, numbers, heads, size } = block;
    let low = 0;
    let high = size;
    if (sharedBytes(first, bytes, start, end) < shared) return compareBytes(first, bytes, start, end) < 0 ? size : 0;
    const head = headOf(bytes, start + shared, end);
    while (low < high) {
      const middle = (low + high) >>> 1;
      const other = heads[middle] ?? 0;
      if (other < head || (other === head && this.#keys.compareKey(numbers[middle] ?? 0, bytes, start, end) < 0)) {
        low = middle + 1;
      } else high = middle;
    }
    return low;
  }

  #newBlock(index: number, first: Uint8Array): Block {
    const numbers = new Int32Array(mostKeys);
    const heads = new Uint32Array(mostKeys);
    const block = { first, shared: first.length, size: 0, numbers, heads };
    this.#blocks.splice(index, 0, block);
    return block;
  }

  #split(index: number, block: Block): void {
    const middle = this.#keys.key(block.numbers[mostKeys / 2] ?? 0);
    const next = this.#newBlock(index + 1, middle);
    moveKeys(block, mostKeys / 2, next);
    next.heads.set(block.heads.subarray(mostKeys / 2));
    next.shared = block.shared;
    for (const half of [block, next]) if (this.#sharedIn(half) !== half.shared) this.#readHeads(half);
  }

  /** The common beginning of a block's keys is that of the first and the last key. */
  #sharedIn({ first, numbers, size }: Block): number {
    const last = this.#keys.key(numbers[size - 1] ?? 0);
    return sharedBytes(first, last, 0, last.length);
  }

  #readHeads(block: Block): void {
    const { numbers, heads, size } = block;
    block.shared = this.#sharedIn(block);
    for (let place = 0; place < size; place++) heads[place] = this.#keys.keyHead(numbers[place] ?? 0, block.shared);
  }
}

/** Moves the entries of a block from `start` on to the end of another one. */
function moveKeys(from: Block, start: number, to: Block): void {
  to.numbers.set(from.numbers.subarray(start, from.size), to.size);
  to.size += from.size - start;
  from.size = start;
}

/** A copy. This also works for a `Buffer`, whose own `slice` does not copy. */
export function copyOf(bytes: Uint8Array, start: number, end: number): Uint8Array<ArrayBuffer> {
  return new Uint8Array(bytes.subarray(start, end));
}

/** Four bytes as a number. Numbers have the same order as the bytes. Missing bytes count as zeros. */
export function headOf(bytes: Uint8Array, start: number, end: number): number {
  let head = 0;
  for (let at = start; at < start + 4; at++) head = (head << 8) | (at < end ? (bytes[at] ?? 0) : 0);
  return head >>> 0;
}

/** The number of these bytes with which a key begins. The first `known` ones are equal. */
function sharedBytes(key: Uint8Array, bytes: Uint8Array, start: number, end: number, known = 0): number {
  const most = Math.min(key.length, end - start);
  let shared = known;
  while (shared < most && key[shared] === bytes[start + shared]) shared += 1;
  return shared;
}

/** Below 0 when a key comes before these bytes, above 0 when it comes behind them. */
export function compareBytes(key: Uint8Array, bytes: Uint8Array, start: number, end: number): number {
  return compareAfter(sharedBytes(key, bytes, start, end), key, bytes, start, end);
}

/** The same for a key that begins with exactly `shared` of these bytes. */
function compareAfter(shared: number, key: Uint8Array, bytes: Uint8Array, start: number, end: number): number {
  if (shared === key.length || shared === end - start) return key.length - (end - start);
  return (key[shared] ?? 0) - (bytes[start + shared] ?? 0);
}
