/**
 * Snapshots of the key-value machine contain the entries sorted by shard, and within a shard by key. All replicas use
 * the same hash for the shard, so equal states have equal snapshots.
 *
 * The captured entries are sorted in steps, so that commands can run in between.
 */
import type { Chunks } from "./arena.ts";

export const shardCount = 1024;

/** A captured state. */
export interface Captured {
  /** The memory with the entries. */
  readonly chunks: Chunks;
  /** The numbers of the entries, in the order of their keys. */
  readonly numbers: Int32Array;
  /** The place and the shard of each entry, by its number. */
  readonly places: Uint32Array;
  readonly shards: Uint16Array;
  /** The number of entries in each shard. */
  readonly shardSizes: Uint32Array;
}

export class SnapshotOrder {
  /** Places in the order of a snapshot, once `advance` has returned true. */
  readonly places: Uint32Array;
  readonly #captured: Captured;
  /** The index for the next entry of each shard. */
  readonly #next = new Uint32Array(shardCount);
  #done = 0;

  constructor(captured: Captured) {
    this.#captured = captured;
    this.places = new Uint32Array(captured.numbers.length);
    const next = this.#next;
    for (let shard = 1; shard < shardCount; shard++) {
      next[shard] = (next[shard - 1] ?? 0) + (captured.shardSizes[shard - 1] ?? 0);
    }
  }

  /** Sorts this many further entries, and returns whether all are sorted. */
  advance(count: number): boolean {
    const { numbers, places, shards } = this.#captured;
    const end = Math.min(numbers.length, this.#done + count);
    for (let i = this.#done; i < end; i++) {
      const number = numbers[i] ?? 0;
      const shard = shards[number] ?? 0;
      const at = this.#next[shard] ?? 0;
      this.places[at] = places[number] ?? 0;
      this.#next[shard] = at + 1;
    }
    this.#done = end;
    return end === numbers.length;
  }
}

/** FNV-1a over the bytes of the key, folded. */
export function shardOf(bytes: Uint8Array, start: number, end: number): number {
  let hash = 0x811c9dc5;
  for (let i = start; i < end; i++) hash = Math.imul(hash ^ (bytes[i] ?? 0), 0x01000193);
  return (hash ^ (hash >>> 15)) & (shardCount - 1);
}
