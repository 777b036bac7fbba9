/**
 * The leases as a snapshot stores them, in the order of their ids. There can be too
 * many to sort and encode in one step. The records are in blocks of limited size, so a change moves only a few of them.
 *
 *     record    id | seconds to live | renewal: 8 bytes each
 */
import { setIntegerAt } from "@synod/wire/internal";

const recordBytes = 24;

interface Block {
  readonly bytes: Uint8Array;
  readonly numbers: DataView;
  usedBytes: number;
}

export class LeaseRecords {
  readonly #blockBytes: number;
  readonly #blocks: Block[];
  /** The lowest id that belongs in each block. */
  readonly #starts = [0n];

  constructor(maxPerBlock = 256) {
    this.#blockBytes = maxPerBlock * recordBytes;
    this.#blocks = [this.#newBlock()];
  }

  /** Adds a record, or replaces the one with this id. */
  set(id: bigint, ttlSeconds: number, renewal: number): void {
    const { index, block, at, exists } = this.#find(id);
    if (!exists) {
      block.bytes.copyWithin(at + recordBytes, at, block.usedBytes);
      block.usedBytes += recordBytes;
    }
    block.numbers.setBigUint64(at, id, true);
    setIntegerAt(block.numbers, at + 8, ttlSeconds);
    setIntegerAt(block.numbers, at + 16, renewal);
    if (block.usedBytes === this.#blockBytes) this.#split(index, block);
  }

  delete(id: bigint): void {
    const { index, block, at, exists } = this.#find(id);
    if (!exists) return;
    block.bytes.copyWithin(at, at + recordBytes, block.usedBytes);
    block.usedBytes -= recordBytes;
    this.#joinIfSmall(index);
    if (index > 0) this.#joinIfSmall(index - 1);
  }

  /** Visits the first `max` ids above `after`, in order, and returns their number. */
  visit(after: bigint, max: number, take: (id: bigint) => void): number {
    const first = this.#find(after + 1n);
    let count = 0;
    for (const block of this.#blocks.slice(first.index)) {
      for (let at = block === first.block ? first.at : 0; at < block.usedBytes && count < max; at += recordBytes) {
        take(idAt(block, at));
        count += 1;
      }
    }
    return count;
  }

  /** All ids, in order. */
  *ids(): Generator<bigint, undefined> {
    for (const block of this.#blocks) for (let at = 0; at < block.usedBytes; at += recordBytes) yield idAt(block, at);
    return undefined;
  }

  /** A copy of all records, block by block. */
  copy(): readonly Uint8Array[] {
    return this.#blocks.map(({ bytes, usedBytes }) => bytes.slice(0, usedBytes));
  }

  /** Where the record with this id is, or would be. */
  #find(id: bigint) {
    const index = countLeading(this.#starts.length, (each) => (this.#starts[each] ?? 0n) <= id) - 1;
    const block = this.#blocks[index];
    if (block === undefined) throw new RangeError(`lease: expected an id from 0, got ${id}`);
    const at =
      recordBytes * countLeading(block.usedBytes / recordBytes, (each) => idAt(block, each * recordBytes) < id);
    return { index, block, at, exists: at < block.usedBytes && idAt(block, at) === id };
  }

  #split(index: number, block: Block): void {
    const next = this.#newBlock();
    moveRecords(block, this.#blockBytes / 2, next);
    this.#blocks.splice(index + 1, 0, next);
    this.#starts.splice(index + 1, 0, idAt(next, 0));
  }

  /** Joins a block with the next one. */
  #joinIfSmall(index: number): void {
    const block = this.#blocks[index];
    const next = this.#blocks[index + 1];
    if (block === undefined || next === undefined || block.usedBytes + next.usedBytes > this.#blockBytes / 2) return;
    moveRecords(next, 0, block);
    this.#blocks.splice(index + 1, 1);
    this.#starts.splice(index + 1, 1);
  }

  #newBlock(): Block {
    const bytes = new Uint8Array(this.#blockBytes);
    return { bytes, numbers: new DataView(bytes.buffer), usedBytes: 0 };
  }
}

function idAt({ numbers }: Block, at: number): bigint {
  return numbers.getBigUint64(at, true);
}

/** Moves the bytes of a block from `start` on to the end of another one. */
function moveRecords(from: Block, start: number, to: Block): void {
  to.bytes.set(from.bytes.subarray(start, from.usedBytes), to.usedBytes);
  to.usedBytes += from.usedBytes - start;
  from.usedBytes = start;
}

/** A binary search. The indexes that match must come before all others. */
function countLeading(length: number, matches: (index: number) => boolean): number {
  let low = 0;
  let high = length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (matches(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
