/**
 * Stores pieces of data outside the JavaScript heap. There are two kinds. A numbered piece has a fixed number, and
 * moves when it needs more room or when most of its chunk is free. So no pause is longer than copying a few chunks. A
 * lasting piece keeps its place and content, and lasting pieces are dropped in the order in which they were added.
 *
 *     piece    number u32 | its words u32, always an even number | the content
 *
 * Captured content is never overwritten: a capture keeps its chunks as they were, and a captured piece is moved before
 * it changes.
 */
import { Chunk, ChunkPool, maxWords, placeBits } from "./chunk-pool.ts";

/** A place is a word of 4 bytes: 20 bits for the position within a chunk, and 12 bits for the chunk. */
export const wordMask = maxWords - 1;
const mostChunks = 1 << (32 - placeBits);

/** The number of words before the content of a piece. */
export const headWords = 2;
/** Replaces the number of a removed piece. */
const gone = 0xffffffff;

/** One step of a defragmentation copies at most this many chunks. */
const maxMovedChunks = 4;

export const noChunk = new Chunk(0);

/** Chunks by the upper bits of a place. */
export type Chunks = readonly (Chunk | undefined)[];

/** The pieces at the time of a capture: their chunks, and their places by number. */
export interface Captured {
  readonly chunks: Chunks;
  readonly places: Uint32Array;
}

function chunkOf(chunks: Chunks, place: number): Chunk {
  return chunks[place >>> placeBits] ?? noChunk;
}

/** The first word of a place in its chunk. */
function wordOf(place: number): number {
  return place & wordMask;
}

export class Arena {
  readonly #pool = new ChunkPool();
  readonly chunks: (Chunk | undefined)[] = [this.#pool.take(headWords)];
  /** The chunk that pieces are added to. */
  #open = 0;
  /** The number of words of all existing pieces. */
  #words = 0;
  /** By number: the place of the piece; for a free number, the next free number. */
  places = new Uint32Array(16);
  #numbers = 0;
  #freeNumber = gone;
  /** The chunks of lasting pieces, oldest first, and the last one, to which pieces are added. */
  readonly #lasting: number[] = [];
  #lastingOpen = noChunk;
  /** The place of the first word of that chunk. */
  #lastingStart = 0;
  /** Dropped chunks that a capture still needs. */
  readonly #captured: Chunk[] = [];

  /** The place of the piece with this number. It is valid until the next write. */
  place(number: number): number {
    return this.places[number] ?? 0;
  }

  /**
   * Adds a piece of this many words, and returns its number. Numbers of removed pieces are used again. Other pieces may
   * move. The content of a new piece is undefined.
   */
  add(words: number): number {
    const number = this.#takeNumber();
    this.places[number] = this.#take(number, words);
    return number;
  }

  /** Changes the size of a piece, and keeps its first `kept` words. Other pieces may move. */
  move(number: number, words: number, kept: number): void {
    const to = this.#take(number, words);
    const from = this.place(number);
    copyWords(chunkOf(this.chunks, from), wordOf(from), chunkOf(this.chunks, to), wordOf(to), kept);
    this.places[number] = to;
    this.#leave(from);
  }

  /** Removes a piece. Other pieces may move. */
  delete(number: number): void {
    const place = this.place(number);
    this.places[number] = this.#freeNumber;
    this.#freeNumber = number;
    this.#leave(place);
  }

  /**
   * Adds a lasting piece of this many words, and returns its place. The number is for the owner of the piece.
   *
   * @param from the chunk with a piece whose content is copied, which begins at the word `start`
   */
  addLasting(number: number, words: number, from?: Chunk, start = 0): number {
    let chunk = this.#lastingOpen;
    if (chunk.taken + words > chunk.words.length) chunk = this.#openLasting(words);
    const word = chunk.taken;
    chunk.taken = word + words;
    chunk.words[word] = number;
    chunk.words[word + 1] = words;
    if (from !== undefined) copyWords(from, start, chunk, word, words);
    return this.#lastingStart + word;
  }

  /** Drops the chunks of lasting pieces that were all added before the one at a place. */
  dropLasting(place: number): void {
    const first = place >>> placeBits;
    while (this.#lasting.length > 1 && this.#lasting[0] !== first) {
      const index = this.#lasting.shift();
      if (index !== undefined) this.#drop(index);
    }
  }

  /** Returns the present places of all pieces. They stay valid and unchanged until `release`. */
  capture(): Captured {
    for (const chunk of this.chunks) if (chunk !== undefined) chunk.captured = chunk.taken;
    return { chunks: this.chunks.slice(), places: this.places.slice(0, this.#numbers) };
  }

  /** Called when no capture is needed any more. */
  release(): void {
    for (const chunk of this.chunks) if (chunk !== undefined) chunk.captured = 0;
    for (const chunk of this.#captured.splice(0)) this.#pool.release(chunk);
  }

  /** Moves a few chunks, so that the pool can free their slab. All places stay valid. */
  defragment(): void {
    for (let count = 0; count < maxMovedChunks; count++) {
      const { surplus } = this.#pool;
      const chunk = surplus && this.chunks.find((each) => each?.captured === 0 && each.words.buffer === surplus);
      if (chunk === undefined) return;
      const copy = this.#pool.move(chunk);
      this.chunks[this.chunks.indexOf(chunk)] = copy;
      if (chunk === this.#lastingOpen) this.#lastingOpen = copy;
    }
  }

  /** Returns all chunks to the pool; captured ones after `release`. Only captures may be read afterwards. */
  close(): void {
    for (const index of this.chunks.keys()) this.#drop(index);
  }

  #takeNumber(): number {
    const number = this.#freeNumber;
    if (number !== gone) {
      this.#freeNumber = this.place(number);
      return number;
    }
    if (this.#numbers === this.places.length) {
      const places = new Uint32Array(2 * this.#numbers);
      places.set(this.places);
      this.places = places;
    }
    return this.#numbers++;
  }

  #take(number: number, words: number): number {
    let chunk = this.chunks[this.#open] ?? noChunk;
    if (chunk.taken + words > chunk.words.length) chunk = this.#openNext(chunk, words);
    const word = chunk.taken;
    chunk.taken += words;
    chunk.words[word] = number;
    chunk.words[word + 1] = words;
    this.#words += words;
    return ((this.#open << placeBits) | word) >>> 0;
  }

  /**
   * Opens a new chunk with room for twice the existing content, up to the full size. If the last chunk is small, or
   * most of it is free, the rest of its pieces move to the new chunk.
   */
  #openNext(last: Chunk, words: number): Chunk {
    const chunk = this.#pool.take(2 * (this.#words + words));
    const index = this.#open;
    this.#open = this.#addChunk(chunk);
    const isMoved = last.words.length < maxWords || isWorn(last);
    if (isMoved && last.taken - last.gone + words <= chunk.words.length) this.#clear(index, last);
    return chunk;
  }

  #openLasting(words: number): Chunk {
    const chunk = this.#pool.take(2 * (this.#lastingOpen.words.length + words));
    const index = this.#addChunk(chunk);
    this.#lasting.push(index);
    this.#lastingOpen = chunk;
    this.#lastingStart = (index << placeBits) >>> 0;
    return chunk;
  }

  #addChunk(chunk: Chunk): number {
    const unused = this.chunks.indexOf(undefined);
    const index = unused === -1 ? this.chunks.length : unused;
    // A replica halts at an error with this cause.
    if (index === mostChunks)
      throw new RangeError("keys and values fill all of 16 GiB", { cause: new RangeError("Out of memory") });
    this.chunks[index] = chunk;
    return index;
  }

  /** Frees the space of the piece at this place. */
  #leave(place: number): void {
    const chunk = chunkOf(this.chunks, place);
    const word = wordOf(place);
    const words = chunk.words[word + 1] ?? 0;
    chunk.words[word] = gone;
    chunk.gone += words;
    this.#words -= words;
    const index = place >>> placeBits;
    if (index !== this.#open && isWorn(chunk)) this.#clear(index, chunk);
  }

  /** Moves the remaining pieces of a chunk to the open chunk, and drops the chunk. */
  #clear(index: number, chunk: Chunk): void {
    for (let word = 0, words = 0; word < chunk.taken; word += words) {
      const number = chunk.words[word] ?? gone;
      words = chunk.words[word + 1] ?? 0;
      if (number === gone) continue;
      const to = this.#take(number, words);
      copyWords(chunk, word, chunkOf(this.chunks, to), wordOf(to), words);
      this.places[number] = to;
      this.#words -= words;
    }
    this.#drop(index);
  }

  #drop(index: number): void {
    const chunk = this.chunks[index];
    this.chunks[index] = undefined;
    if (chunk === undefined) return;
    if (chunk.captured > 0) this.#captured.push(chunk);
    else this.#pool.release(chunk);
  }
}

/** Whether most of a chunk's used space is free again. */
function isWorn(chunk: Chunk): boolean {
  return 2 * chunk.gone > chunk.taken;
}

/** Copies a piece without its head. */
function copyWords(from: Chunk, start: number, to: Chunk, at: number, count: number): void {
  if (count > 96) return to.words.set(from.words.subarray(start + headWords, start + count), at + headWords);
  const source = from.pairs;
  const target = to.pairs;
  const end = (start + count) >> 1;
  for (let i = (start >> 1) + 1, j = (at >> 1) + 1; i < end; i++, j++) target[j] = source[i] ?? 0n;
}
