/**
 * Keys in the format of etcd, sorted by the revision of their last change. A store may have millions of keys, so their
 * bytes are collected in large buffers.
 */
import { inSteps } from "../scheduler.ts";
import { free } from "../protobuf/answer-parts.ts";
import type { Entries } from "./bolt-writer.ts";
import type { EncodedKeys } from "./encoded-keys.ts";
import { revisionBytes, writeRevision } from "./schema.ts";

/** The position of a record. */
interface Place {
  readonly chunk: Buffer;
  readonly start: number;
  readonly end: number;
}

/** glibc returns a freed buffer of this size to the system, but keeps smaller ones for the process (`M_MMAP_THRESHOLD` in mallopt(3)). */
const slabBytes = 32 * 1024 * 1024;

export class KeyEntries {
  readonly #slabs: Buffer[] = [];
  /** The unused part of the last slab. */
  #room: Buffer = Buffer.alloc(0);
  /** The records of each call of `add`. */
  readonly #chunks: Buffer[] = [];
  /** The chunk of each record, and its offset there. */
  readonly #chunkOf: number[] = [];
  readonly #starts: number[] = [];
  readonly #revisions: number[] = [];

  /** Copies the records. */
  add({ bytes, sizes, revisions }: EncodedKeys): void {
    let start = 0;
    for (const sizeBytes of sizes) {
      this.#chunkOf.push(this.#chunks.length);
      this.#starts.push(start);
      start += sizeBytes;
    }
    for (const revision of revisions) this.#revisions.push(revision);
    this.#chunks.push(this.#copyOf(bytes));
  }

  /** Frees the copy of the store at once, because an idle thread rarely collects garbage. No record may be read afterwards. */
  close(): void {
    free(this.#slabs.splice(0));
  }

  /** All records sorted by revision. Records of the same revision are numbered in the order of their keys. */
  async sorted(): Promise<Entries> {
    const order = await orderOf(this.#revisions);
    const revisions = new Float64Array(order.length);
    const changes = new Uint32Array(order.length);
    await inSteps(order.length, (index) => {
      revisions[index] = this.#revisions[order[index] ?? 0] ?? 0;
      if (revisions[index] === revisions[index - 1]) changes[index] = (changes[index - 1] ?? 0) + 1;
    });
    const placeOf = (index: number): Place => this.#place(order[index] ?? 0);
    const writeKey = (index: number, to: Buffer, at: number): void =>
      writeRevision(to, at, revisions[index] ?? 0, changes[index]);
    return {
      count: order.length,
      keyBytes: () => revisionBytes,
      valueBytes: (index) => {
        const { start, end } = placeOf(index);
        return end - start;
      },
      write: (index, to, at) => {
        writeKey(index, to, at);
        const { chunk, start, end } = placeOf(index);
        chunk.copy(to, at + revisionBytes, start, end);
      },
      writeKey,
    };
  }

  #copyOf(bytes: Buffer): Buffer {
    if (bytes.length > this.#room.length) {
      // A small store has one chunk, and needs no more memory than that.
      this.#room = Buffer.allocUnsafeSlow(Math.max(bytes.length, this.#slabs.length === 0 ? 0 : slabBytes));
      this.#slabs.push(this.#room);
    }
    const copy = this.#room.subarray(0, bytes.copy(this.#room));
    this.#room = this.#room.subarray(copy.length);
    return copy;
  }

  #place(record: number): Place {
    const number = this.#chunkOf[record] ?? 0;
    const chunk = this.#chunks[number] ?? Buffer.alloc(0);
    const isLast = this.#chunkOf[record + 1] !== number;
    return { chunk, start: this.#starts[record] ?? 0, end: isLast ? chunk.length : (this.#starts[record + 1] ?? 0) };
  }
}

const radix = 2 ** 12;

/** The indexes of integers in ascending order, and those of equal ones in their own order. A radix sort can run in steps. */
async function orderOf(integers: readonly number[]): Promise<Uint32Array> {
  const count = integers.length;
  let order = new Uint32Array(count);
  let max = 0;
  await inSteps(count, (index) => {
    order[index] = index;
    max = Math.max(max, integers[index] ?? 0);
  });
  for (let unit = 1; unit <= max; unit *= radix) {
    const digitAt = (at: number): number => Math.floor((integers[order[at] ?? 0] ?? 0) / unit) % radix;
    const starts = new Uint32Array(radix + 1);
    await inSteps(count, (at) => {
      const next = digitAt(at) + 1;
      starts[next] = (starts[next] ?? 0) + 1;
    });
    for (let digit = 1; digit < radix; digit++) starts[digit] = (starts[digit] ?? 0) + (starts[digit - 1] ?? 0);
    const sorted = new Uint32Array(count);
    await inSteps(count, (at) => {
      const digit = digitAt(at);
      sorted[starts[digit] ?? 0] = order[at] ?? 0;
      starts[digit] = (starts[digit] ?? 0) + 1;
    });
    order = sorted;
  }
  return order;
}
