/**
 * The bytes of a version of a key in the arena. Reading or writing a version creates no garbage.
 *
 *     version    the header of its piece | key bytes u32 | value bytes u32 | stamp | key | value | unused space
 *     stamp      created, modified, version, lease: 2 words each | change u32
 *
 * A key that was created before the store had revisions begins with a stamp of zeroes: see `completeStamp`.
 */
import { copyBytes, joined, type ByteWriter } from "@synod/wire/internal";
import { headWords, noChunk, wordMask, type Arena, type Chunks } from "./arena.ts";
import { placeBits, type Chunk } from "./chunk-pool.ts";

const twoTo32 = 2 ** 32;
export const stampAt = headWords + 2;
const stampWords = 9;
/** Words before the key. */
export const startWords = stampAt + stampWords;

/** The properties of a version in addition to its value. */
export interface Stamp {
  /** The revision in which the key was created. */
  created: number;
  /** The revision in which this version was written. */
  modified: number;
  /** How often the key was written since it was created. */
  version: number;
  /** The two halves of the id of its lease; 0 for none. */
  leaseLow: number;
  leaseHigh: number;
  /** The number of the change that wrote it, in its lower 32 bits. */
  change: number;
}

export function newStamp(): Stamp {
  return { created: 0, modified: 0, version: 0, leaseLow: 0, leaseHigh: 0, change: 0 };
}

/** A key from before the `first` revision counts as created in it. Its stored stamp has only the later writes. */
export function completeStamp(stamp: Stamp, first: number): void {
  if (stamp.created !== 0) return;
  stamp.created = first;
  stamp.modified ||= first;
  stamp.version += 1;
}

/** A version that is not in the arena yet. */
export interface VersionElsewhere {
  /** The key, and the value behind it. */
  readonly bytes: Uint8Array;
  readonly keyBytes: number;
  readonly stamp: Stamp;
}

/** Where a version lies: its first word in a chunk, and the first bytes of its key and its value. */
export class Version {
  chunk: Chunk = noChunk;
  word = 0;
  key = 0;
  keyBytes = 0;
  value = 0;
  valueBytes = 0;
}

const found = new Version();

/**
 * Finds the version at a place. There is one object for all results: use it before the next call. The piece must contain a version,
 * because other bytes can be such large numbers that V8 compiles all code again that uses a size.
 */
export function versionAt(chunks: Chunks, place: number): Version {
  const chunk = chunks[place >>> placeBits] ?? noChunk;
  const word = place & wordMask;
  found.chunk = chunk;
  found.word = word;
  found.key = 4 * (word + startWords);
  found.keyBytes = chunk.words[word + headWords] ?? 0;
  found.value = found.key + found.keyBytes;
  found.valueBytes = chunk.words[word + headWords + 1] ?? 0;
  return found;
}

/** The number of the piece at a place. */
export function markAt(chunks: Chunks, place: number): number {
  return chunks[place >>> placeBits]?.words[place & wordMask] ?? 0;
}

/** Whether the piece at a place contains a version, and not only a number. */
export function isVersionAt(chunks: Chunks, place: number): boolean {
  return (chunks[place >>> placeBits]?.words[(place & wordMask) + 1] ?? 0) > headWords;
}

/** Writes the key and the value of a version, each after its length. */
export function writeEntry(chunks: Chunks, place: number, writer: ByteWriter): void {
  const { chunk, key, keyBytes, value, valueBytes } = versionAt(chunks, place);
  const at = writer.reserve(8 + keyBytes + valueBytes);
  const { memory, numbers } = writer;
  numbers.setUint32(at, keyBytes, true);
  copyBytes(chunk.bytes, key, value, memory, at + 4);
  numbers.setUint32(at + 4 + keyBytes, valueBytes, true);
  copyBytes(chunk.bytes, value, value + valueBytes, memory, at + 8 + keyBytes);
}

/** Reads the stamp of the version at a place. */
export function readStampAt(chunks: Chunks, place: number, stamp: Stamp): void {
  const { chunk, word } = versionAt(chunks, place);
  const { words } = chunk;
  const at = word + stampAt;
  stamp.created = pair(words, at);
  stamp.modified = pair(words, at + 2);
  stamp.version = pair(words, at + 4);
  stamp.leaseLow = words[at + 6] ?? 0;
  stamp.leaseHigh = words[at + 7] ?? 0;
  stamp.change = words[at + 8] ?? 0;
}

/** Reads versions by their places, which are valid until the next write. */
export class Versions {
  readonly #arena: Arena;

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  readStamp(place: number, stamp: Stamp): void {
    readStampAt(this.#arena.chunks, place, stamp);
  }

  /** The revision in which a version was written. */
  modified(place: number): number {
    const { chunk, word } = versionAt(this.#arena.chunks, place);
    return pair(chunk.words, word + stampAt + 2);
  }

  /** The change that wrote a version, as in its stamp. */
  change(place: number): number {
    const { chunk, word } = versionAt(this.#arena.chunks, place);
    return chunk.words[word + stampAt + 8] ?? 0;
  }

  keyBytes(place: number): number {
    return versionAt(this.#arena.chunks, place).keyBytes;
  }

  valueBytes(place: number): number {
    return versionAt(this.#arena.chunks, place).valueBytes;
  }

  /** The size of the key and the value together. */
  sizeBytes(place: number): number {
    const { words } = this.#arena.chunks[place >>> placeBits] ?? noChunk;
    const at = (place & wordMask) + headWords;
    return (words[at] ?? 0) + (words[at + 1] ?? 0);
  }

  /** A copy of the key. */
  key(place: number): Uint8Array {
    const { chunk, key, value } = versionAt(this.#arena.chunks, place);
    return chunk.bytes.slice(key, value);
  }

  /** A copy of the value. */
  value(place: number): Uint8Array {
    const { chunk, value, valueBytes } = versionAt(this.#arena.chunks, place);
    return chunk.bytes.slice(value, value + valueBytes);
  }

  writeKey(place: number, writer: ByteWriter): void {
    const { chunk, key, value } = versionAt(this.#arena.chunks, place);
    writer.rawPart(chunk.bytes, key, value);
  }

  writeValue(place: number, writer: ByteWriter): void {
    const { chunk, value, valueBytes } = versionAt(this.#arena.chunks, place);
    writer.rawPart(chunk.bytes, value, value + valueBytes);
  }

  /** Below 0 when the key comes before these bytes, above 0 when it comes behind them. */
  compareKey(place: number, bytes: Uint8Array, start: number, end: number): number {
    const { chunk, key, keyBytes } = versionAt(this.#arena.chunks, place);
    return compareParts(chunk.bytes, key, keyBytes, bytes, start, end);
  }

  /** Compares the keys of two versions. */
  readonly byKey = (one: number, other: number): number => {
    const { chunk, key, value } = versionAt(this.#arena.chunks, other);
    return this.compareKey(one, chunk.bytes, key, value);
  };

  /** Compares the value with these bytes. */
  compareValue(place: number, bytes: Uint8Array, start = 0, end = bytes.length): number {
    const { chunk, value, valueBytes } = versionAt(this.#arena.chunks, place);
    return compareParts(chunk.bytes, value, valueBytes, bytes, start, end);
  }

  /** Compares the values of two versions. */
  readonly byValue = (one: number, other: number): number => {
    const { chunk, value, valueBytes } = versionAt(this.#arena.chunks, other);
    return this.compareValue(one, chunk.bytes, value, value + valueBytes);
  };
}

function compareParts(
  own: Uint8Array,
  at: number,
  length: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): number {
  const shared = Math.min(length, end - start);
  for (let i = 0; i < shared; i++) {
    const difference = (own[at + i] ?? 0) - (bytes[start + i] ?? 0);
    if (difference !== 0) return difference;
  }
  return length - (end - start);
}

/** The even number of words for a version whose key and value have `sizeBytes` bytes together. */
export function wordsFor(sizeBytes: number): number {
  return 2 * ((4 * startWords + sizeBytes + 7) >>> 3);
}

/** Turns a new piece, which may contain any bytes, into a version with this key and an empty value. */
export function beginVersion(chunks: Chunks, place: number, bytes: Uint8Array, start: number, end: number): Version {
  const { words } = chunks[place >>> placeBits] ?? noChunk;
  const at = (place & wordMask) + headWords;
  words[at] = end - start;
  words[at + 1] = 0;
  const version = versionAt(chunks, place);
  copyBytes(bytes, start, end, version.chunk.bytes, version.key);
  return version;
}

/** Writes the value after its first `kept` bytes. */
export function writeValue(
  { chunk, word, value }: Version,
  kept: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): void {
  chunk.words[word + headWords + 1] = kept + end - start;
  copyBytes(bytes, start, end, chunk.bytes, value + kept);
}

export function writeStamp({ chunk, word }: Version, stamp: Stamp): void {
  const { words } = chunk;
  const at = word + stampAt;
  setPair(words, at, stamp.created);
  setPair(words, at + 2, stamp.modified);
  setPair(words, at + 4, stamp.version);
  words[at + 6] = stamp.leaseLow;
  words[at + 7] = stamp.leaseHigh;
  words[at + 8] = stamp.change;
}

export function pair(words: Uint32Array, at: number): number {
  return joined(words[at] ?? 0, words[at + 1] ?? 0);
}

export function setPair(words: Uint32Array, at: number, value: number): void {
  words[at] = value;
  words[at + 1] = value < twoTo32 ? 0 : Math.floor(value / twoTo32);
}
