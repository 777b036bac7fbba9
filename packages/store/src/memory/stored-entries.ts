/**
 * Stores the versions of keys in an arena. The present version of a key is an entry, which has a number. Earlier versions have
 * only a place.
 */
import { copyBytes, type ByteWriter } from "@synod/wire/internal";
import { Arena, headWords, noChunk, wordMask, type Captured, type Chunks } from "./arena.ts";
import { placeBits } from "./chunk-pool.ts";
import type { KeyHash } from "./key-table.ts";
import { headOf, type Keys } from "./sorted-keys.ts";
import { beginVersion, pair, setPair, stampAt, startWords, versionAt, Versions } from "./versions.ts";
import { wordsFor, writeStamp, writeValue, type Stamp, type Version, type VersionElsewhere } from "./versions.ts";

/** The memory that an entry needs in addition to its key and value, rounded up. */
export const entryBytes = 64;

export class StoredEntries implements Keys {
  readonly #arena = new Arena();
  /** Reads entries and earlier versions by their places. */
  readonly versions = new Versions(this.#arena);

  /** The size of all entries. It does not depend on where they lie, so it is equal on all replicas. */
  sizeBytes = 0;

  get chunks(): Chunks {
    return this.#arena.chunks;
  }

  /** The place of an entry. It is valid until the next write. */
  place(number: number): number {
    return this.#arena.place(number);
  }

  /** Returns the number of the entry, by which it is known until it is deleted. */
  add(
    bytes: Uint8Array,
    keyStart: number,
    keyEnd: number,
    value: Uint8Array,
    valueStart: number,
    valueEnd: number,
  ): number {
    const number = this.#arena.add(wordsFor(keyEnd - keyStart + valueEnd - valueStart));
    this.sizeBytes += entryBytes + keyEnd - keyStart + valueEnd - valueStart;
    const version = beginVersion(this.#arena.chunks, this.#arena.place(number), bytes, keyStart, keyEnd);
    for (let word = stampAt; word < startWords; word++) version.chunk.words[version.word + word] = 0;
    writeValue(version, 0, value, valueStart, valueEnd);
    return number;
  }

  /** Replaces the value of an entry. */
  replace(number: number, bytes: Uint8Array, start: number, end: number): void {
    let version = this.#present(number);
    const words = wordsFor(version.keyBytes + end - start);
    const room = roomOf(version);
    this.sizeBytes += end - start - version.valueBytes;
    // If the entry has become much shorter, its memory is freed.
    if (words > room || 2 * words < room) {
      this.#arena.move(number, words, wordsFor(version.keyBytes));
      version = this.#present(number);
    }
    writeValue(version, 0, bytes, start, end);
  }

  /** Adds to the end of an entry's value. */
  append(number: number, bytes: Uint8Array, start: number, end: number): void {
    let version = this.#present(number);
    const { keyBytes, valueBytes } = version;
    this.sizeBytes += end - start;
    const words = wordsFor(keyBytes + valueBytes + end - start);
    if (words > roomOf(version)) {
      // Reserves half as much again, so that a value that grows byte by byte is not copied each time.
      this.#arena.move(number, words + 2 * (words >>> 2), wordsFor(keyBytes + valueBytes));
      version = this.#present(number);
    }
    writeValue(version, valueBytes, bytes, start, end);
  }

  delete(number: number): void {
    this.sizeBytes -= this.bytesOf(number);
    this.#arena.delete(number);
  }

  /** Writes the stamp of an entry that was just added or changed, and so does not belong to a capture. */
  stamp(number: number, stamp: Stamp): void {
    writeStamp(this.#present(number), stamp);
  }

  /**
   * Stores a copy of the present entry, and returns its place. The copy stays until `forget`.
   *
   * @param mark the number of the copy
   */
  keep(number: number, mark: number): number {
    const { chunk, word, keyBytes, valueBytes } = this.#present(number);
    return this.#arena.addLasting(mark, wordsFor(keyBytes + valueBytes), chunk, word);
  }

  /**
   * Writes the next version of an entry, and returns the place of a copy of the previous one. This does the work of `keep`,
   * `replace` and `stamp`, but finds the entry only once, because most commands are such puts.
   *
   * @param stamp its `created` and `version` are ignored, because they follow from the previous version
   */
  supersede(number: number, bytes: Uint8Array, start: number, end: number, stamp: Stamp): number {
    const arena = this.#arena;
    const place = arena.places[number] ?? 0;
    let chunk = arena.chunks[place >>> placeBits] ?? noChunk;
    let word = place & wordMask;
    const keyBytes = chunk.words[word + headWords] ?? 0;
    const valueBytes = chunk.words[word + headWords + 1] ?? 0;
    const kept = arena.addLasting(number, wordsFor(keyBytes + valueBytes), chunk, word);
    if (end - start === valueBytes && word >= chunk.captured) {
      copyBytes(bytes, start, end, chunk.bytes, 4 * (word + startWords) + keyBytes);
    } else {
      this.replace(number, bytes, start, end);
      ({ chunk, word } = this.#present(number));
    }
    const { words } = chunk;
    const at = word + stampAt;
    setPair(words, at + 2, stamp.modified);
    setPair(words, at + 4, pair(words, at + 4) + 1);
    words[at + 6] = stamp.leaseLow;
    words[at + 7] = stamp.leaseHigh;
    words[at + 8] = stamp.change;
    return kept;
  }

  /** Stores a version that was never an entry here. */
  keepVersion(mark: number, { bytes, keyBytes, stamp }: VersionElsewhere): number {
    const place = this.#arena.addLasting(mark, wordsFor(bytes.length));
    const version = beginVersion(this.#arena.chunks, place, bytes, 0, keyBytes);
    writeValue(version, 0, bytes, keyBytes, bytes.length);
    writeStamp(version, stamp);
    return place;
  }

  /** Stores only the mark, in order with the others. */
  keepNothing(mark: number): number {
    return this.#arena.addLasting(mark, headWords);
  }

  /** Forgets everything that was stored before the version at a place. */
  forget(place: number): void {
    this.#arena.dropLasting(place);
  }

  valueBytes(number: number): number {
    return this.#present(number).valueBytes;
  }

  /** The share of an entry in `sizeBytes`. */
  bytesOf(number: number): number {
    const { keyBytes, valueBytes } = this.#present(number);
    return entryBytes + keyBytes + valueBytes;
  }

  /** Whether an entry has this key. */
  hasKey(number: number, bytes: Uint8Array, start: number, end: number): boolean {
    const { chunks, places } = this.#arena;
    const place = places[number] ?? 0;
    const { words, bytes: held } = chunks[place >>> placeBits] ?? noChunk;
    const word = place & wordMask;
    return words[word + headWords] === end - start && isSame(held, 4 * (word + startWords), bytes, start, end);
  }

  /** Whether an entry has this value. */
  hasValue(number: number, bytes: Uint8Array, start: number, end: number): boolean {
    const { chunk, value, valueBytes } = this.#present(number);
    return valueBytes === end - start && isSame(chunk.bytes, value, bytes, start, end);
  }

  /** Below 0 when an entry's key comes before these bytes, above 0 when it comes behind them. */
  compareKey(number: number, bytes: Uint8Array, start: number, end: number): number {
    return this.versions.compareKey(this.#arena.place(number), bytes, start, end);
  }

  /** The first position from `start` on at which two keys differ or one of them ends; at most `end`. */
  firstDifference(one: number, other: number, start: number, end: number): number {
    const { chunk, key, keyBytes } = this.#present(one);
    const { chunk: otherChunk, key: otherKey, keyBytes: otherBytes } = this.#present(other);
    const last = Math.min(end, keyBytes, otherBytes);
    let at = start;
    while (at < last && chunk.bytes[key + at] === otherChunk.bytes[otherKey + at]) at += 1;
    return at;
  }

  /** A copy of an entry's key. */
  key(number: number): Uint8Array {
    return this.versions.key(this.#arena.place(number));
  }

  /** A copy of an entry's value. */
  value(number: number): Uint8Array {
    return this.versions.value(this.#arena.place(number));
  }

  /** The four bytes of an entry's key after the first `skipped` ones, as `headOf` returns them. */
  keyHead(number: number, skipped: number): number {
    const { chunk, key, value } = this.#present(number);
    return headOf(chunk.bytes, key + skipped, value);
  }

  keyHash(number: number, hash: KeyHash): number {
    const { chunk, key, value } = this.#present(number);
    return hash(chunk.bytes, key, value);
  }

  keyBytes(number: number): number {
    return this.#present(number).keyBytes;
  }

  writeKey(number: number, writer: ByteWriter): void {
    this.versions.writeKey(this.#arena.place(number), writer);
  }

  writeValue(number: number, writer: ByteWriter): void {
    this.versions.writeValue(this.#arena.place(number), writer);
  }

  /** Returns the present places of all entries. They stay valid and unchanged until `release`. */
  capture(): Captured {
    return this.#arena.capture();
  }

  /** Called when no capture is needed any more. */
  release(): void {
    this.#arena.release();
  }

  /** One short step of returning unused memory. Places stay valid, but views do not. */
  defragment(): void {
    this.#arena.defragment();
  }

  /** Frees all slabs but one. Only captures may be read afterwards. */
  close(): void {
    this.#arena.close();
  }

  /** The present version of an entry, as `versionAt` returns it. */
  #present(number: number): Version {
    const { chunks, places } = this.#arena;
    return versionAt(chunks, places[number] ?? 0);
  }
}

/** How many words an entry may use at its present place; 0 when it belongs to a capture. */
function roomOf({ chunk, word }: Version): number {
  return word < chunk.captured ? 0 : (chunk.words[word + 1] ?? 0);
}

function isSame(held: Uint8Array, at: number, bytes: Uint8Array, start: number, end: number): boolean {
  for (let i = start, j = at; i < end; i++, j++) if (held[j] !== bytes[i]) return false;
  return true;
}
