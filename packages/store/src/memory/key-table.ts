/**
 * Finds the entry of a key by the hash of the key: open addressing with linear probing, in typed arrays.
 *
 *     slot    hash i32 | number of the entry + 1 i32, or 0 when the slot is free
 *
 * The hash is SipHash with words of 32 bits, one round per word and three at the end (Aumasson and Bernstein, *SipHash: a
 * fast short-input PRF*, 2012). Without its secret, nobody can choose keys that collide.
 */
import { u32 } from "@synod/wire";

export type KeyHash = (bytes: Uint8Array, start: number, end: number) => number;

declare const crypto: { getRandomValues(words: Uint32Array): Uint32Array };

export function newKeyHash([one = 0, other = 0]: Iterable<number>): KeyHash {
  return (bytes, start, end) => {
    const wholeWords = (end - start) >>> 2;
    let v0 = one | 0;
    let v1 = other | 0;
    let v2 = one ^ 0x6c796765;
    let v3 = other ^ 0x74656462;
    let at = start;
    // After the complete words follow the remaining bytes with the length, and then three rounds without input.
    for (let round = 0; round < wholeWords + 4; round++) {
      let word = 0;
      if (round < wholeWords) {
        word = u32(bytes, at);
        at += 4;
      } else if (round === wholeWords) {
        word = (end - start) << 24;
        for (let shift = 0; at < end; at++, shift += 8) word |= (bytes[at] ?? 0) << shift;
      } else if (round === wholeWords + 1) v2 ^= 0xff;
      v3 ^= word;
      v0 = (v0 + v1) | 0;
      v1 = ((v1 << 5) | (v1 >>> 27)) ^ v0;
      v0 = (v0 << 16) | (v0 >>> 16);
      v2 = (v2 + v3) | 0;
      v3 = ((v3 << 8) | (v3 >>> 24)) ^ v2;
      v0 = (v0 + v3) | 0;
      v3 = ((v3 << 7) | (v3 >>> 25)) ^ v0;
      v2 = (v2 + v1) | 0;
      v1 = ((v1 << 13) | (v1 >>> 19)) ^ v2;
      v2 = (v2 << 16) | (v2 >>> 16);
      v0 ^= word;
    }
    return v1 ^ v3;
  };
}

/**
 * Uses a random secret of this thread. Replies and snapshots do not depend on the secret, so replicas with different
 * secrets are equal, and a simulated run can be repeated.
 */
export const keyHash = newKeyHash(crypto.getRandomValues(new Uint32Array(2)));

/** Means that there is no entry. */
export const absent = -1;

/** Compares the keys of entries. */
export interface HashedKeys {
  /** Whether the entry with this number has this key. */
  hasKey(number: number, bytes: Uint8Array, start: number, end: number): boolean;
}

/** While a table grows, commands wait, and a large table takes longer. So a state has 64 tables. */
const tableBits = 6;
const leastSlots = 8;

/** The tables of one state. */
export function newKeyTables(): readonly KeyTable[] {
  return Array.from({ length: 1 << tableBits }, () => new KeyTable());
}

/** The table for entries with this hash, selected by its upper bits. */
export function tableOf(tables: readonly KeyTable[], hash: number): KeyTable {
  const table = tables[hash >>> (32 - tableBits)];
  if (table === undefined) throw new RangeError(`no table for the hash ${hash}`);
  return table;
}

export class KeyTable {
  #slots = new Int32Array(2 * leastSlots);
  #mask = leastSlots - 1;
  #size = 0;

  /** The number of the entry with this key, or `absent`. */
  find(hash: number, keys: HashedKeys, bytes: Uint8Array, start: number, end: number): number {
    const slots = this.#slots;
    for (let slot = hash & this.#mask; ; slot = (slot + 1) & this.#mask) {
      const number = (slots[2 * slot + 1] ?? 0) - 1;
      if (number === absent || (slots[2 * slot] === hash && keys.hasKey(number, bytes, start, end))) return number;
    }
  }

  /** Adds an entry, which must not exist yet. */
  add(hash: number, number: number): void {
    this.#size += 1;
    // At most three quarters of the slots are used.
    if (4 * this.#size > 3 * (this.#mask + 1)) this.#resize(2 * (this.#mask + 1));
    this.#put(hash, number + 1);
  }

  /** Removes an existing entry. */
  delete(hash: number, number: number): void {
    const slots = this.#slots;
    let free = hash & this.#mask;
    while (slots[2 * free + 1] !== number + 1) free = (free + 1) & this.#mask;
    // A search stops at a free slot. So later entries that would no longer be found move up.
    for (let slot = (free + 1) & this.#mask; slots[2 * slot + 1] !== 0; slot = (slot + 1) & this.#mask) {
      const wanted = (slots[2 * slot] ?? 0) & this.#mask;
      if (((slot - wanted) & this.#mask) < ((slot - free) & this.#mask)) continue;
      slots[2 * free] = slots[2 * slot] ?? 0;
      slots[2 * free + 1] = slots[2 * slot + 1] ?? 0;
      free = slot;
    }
    slots[2 * free + 1] = 0;
    this.#size -= 1;
    if (16 * this.#size < this.#mask && this.#mask >= 4 * leastSlots) this.#resize((this.#mask + 1) / 4);
  }

  #resize(count: number): void {
    const slots = this.#slots;
    this.#slots = new Int32Array(2 * count);
    this.#mask = count - 1;
    for (let at = 0; at < slots.length; at += 2) {
      const held = slots[at + 1] ?? 0;
      if (held !== 0) this.#put(slots[at] ?? 0, held);
    }
  }

  #put(hash: number, held: number): void {
    const slots = this.#slots;
    let slot = hash & this.#mask;
    while (slots[2 * slot + 1] !== 0) slot = (slot + 1) & this.#mask;
    slots[2 * slot] = hash;
    slots[2 * slot + 1] = held;
  }
}
