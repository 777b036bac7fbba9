/**
 * Allocates the chunks of an arena, and returns unused memory to the operating system.
 *
 * Leaving that to the garbage collector fails twice: an idle thread rarely collects, and glibc keeps freed blocks below 32 MiB for
 * the process (`M_MMAP_THRESHOLD` in mallopt(3)). So chunks of the full size are cut from slabs of 32 MiB, which the pool frees itself.
 * Resizable buffers would need no slabs, but V8 reads and writes them more slowly.
 */

declare const crypto: { getRandomValues(words: Uint32Array): Uint32Array };

/** A chunk of the full size has 2 ** 20 words of 4 bytes. */
export const placeBits = 20;
export const maxWords = 1 << placeBits;
const minWords = 256;
const slabChunks = 8;
/**
 * The spare slab is allocated when the newest has this many free chunks. It is random for each thread, because all replicas would otherwise
 * collect their garbage in the same slot. Untouched pages take no memory.
 */
const spareAt = (crypto.getRandomValues(new Uint32Array(1))[0] ?? 0) % slabChunks;
/** Above this many free chunks, a slab is emptied. The limit is above one slab, so that small changes of size move nothing. */
const maxFreeChunks = 12;

/** The number of free chunks below the full size that are kept for later use. */
const maxSmallChunks = 8;

/** A block of memory, which can be read as words and as bytes. */
export class Chunk {
  readonly words: Uint32Array<ArrayBuffer>;
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** Two words at a time, for copying. */
  readonly pairs: BigInt64Array<ArrayBuffer>;
  /** The number of used words, and how many of them belong to removed pieces. */
  taken = 0;
  gone = 0;
  /** Pieces below this word belong to a capture. */
  captured = 0;

  constructor(words: number, buffer = new ArrayBuffer(4 * words), offsetBytes = 0) {
    this.words = new Uint32Array(buffer, offsetBytes, words);
    this.bytes = new Uint8Array(buffer, offsetBytes, 4 * words);
    this.pairs = new BigInt64Array(buffer, offsetBytes, words / 2);
  }

  /** Removes all pieces. Their words stay as they were. */
  empty(): void {
    this.taken = 0;
    this.gone = 0;
    this.captured = 0;
  }
}

class Slab {
  readonly buffer = new ArrayBuffer(4 * maxWords * slabChunks);
  /** The last one is taken first, so the pages of chunks that were never used stay untouched. */
  readonly free = Array.from({ length: slabChunks }, (_, at) => new Chunk(maxWords, this.buffer, 4 * maxWords * at));
}

export class ChunkPool {
  /** The memory of the newest slab, if the older ones have plenty of room for its chunks. It is stored, because idle replicas read it. */
  surplus: ArrayBuffer | undefined;
  /** The slabs with chunks in use, oldest first. */
  readonly #slabs: Slab[] = [];
  /** One empty slab is kept, because new memory makes V8 collect the garbage of the whole thread. */
  #spare: Slab | undefined;
  readonly #small: Chunk[] = [];

  /** An empty chunk of at least this many words, up to the full size. */
  take(words: number): Chunk {
    const chunk = words > maxWords / 2 ? this.#takeFull() : this.#takeSmall(words);
    this.#findSurplus();
    return chunk;
  }

  /** Nobody may read the chunk afterwards. */
  release(chunk: Chunk): void {
    chunk.empty();
    const slab = this.#slabs.find(({ buffer }) => buffer === chunk.words.buffer);
    if (slab !== undefined) this.#releaseFull(chunk, slab);
    // The latest small ones are kept, because a state that grows no longer needs the smallest.
    else if (this.#small.push(chunk) > maxSmallChunks) this.#small.shift();
    this.#findSurplus();
  }

  /** Releases a full chunk that belongs to no capture, and returns a copy in the oldest slab with room. */
  move(chunk: Chunk): Chunk {
    const copy = this.#takeFull();
    copy.words.set(chunk.words.subarray(0, chunk.taken));
    copy.taken = chunk.taken;
    copy.gone = chunk.gone;
    this.release(chunk);
    return copy;
  }

  #findSurplus(): void {
    const freeChunks = this.#slabs.reduce((sum, { free }) => sum + free.length, 0);
    this.surplus = freeChunks > maxFreeChunks ? this.#slabs.at(-1)?.buffer : undefined;
  }

  #takeSmall(words: number): Chunk {
    // The sizes are powers of two, so that a free chunk often fits.
    const size = Math.max(minWords, 2 ** Math.ceil(Math.log2(words)));
    const index = this.#small.findIndex((chunk) => chunk.words.length === size);
    const [chunk = new Chunk(size)] = index === -1 ? [] : this.#small.splice(index, 1);
    return chunk;
  }

  /** Fills the oldest slabs first, so that the newest becomes empty when the state shrinks. */
  #takeFull(): Chunk {
    for (const { free } of this.#slabs) {
      const chunk = free.pop();
      if (chunk === undefined) continue;
      if (free.length === spareAt && free === this.#slabs.at(-1)?.free) this.#spare ??= new Slab();
      return chunk;
    }
    this.#slabs.push(this.#spare ?? new Slab());
    this.#spare = undefined;
    return this.#takeFull();
  }

  #releaseFull(chunk: Chunk, slab: Slab): void {
    if (slab.free.push(chunk) < slabChunks) return;
    this.#slabs.splice(this.#slabs.indexOf(slab), 1);
    if (this.#spare === undefined) return void (this.#spare = slab);
    // The state shrinks, so an untouched slab replaces both. A transfer to the length 0 frees the memory.
    for (const { buffer } of [this.#spare, slab]) buffer.transfer(0);
    this.#spare = new Slab();
  }
}
