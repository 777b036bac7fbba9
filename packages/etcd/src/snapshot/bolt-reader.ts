/** Reads a bbolt database page by page, because it may be larger than the memory. */
import { fstatSync, readSync } from "node:fs";
import {
  bucketBytes,
  elementBytes,
  isBucket,
  magic,
  metaBytes,
  metaChecksum,
  pageHeadBytes,
  pageKind,
  version,
} from "./bolt-format.ts";

/** The file is not a bbolt database, or it is damaged. */
export class NoBoltFile extends Error {
  override readonly name = "NoBoltFile";
}

export interface BoltEntry {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly isBucket: boolean;
}

/** The second meta page follows the first page, whose size depends on the machine that wrote the file. */
const pageSizes = [1024, 2048, 4096, 8192, 16384, 32768, 65536];
/** Only a damaged tree is deeper than this. */
const maxLevels = 64;
/** A page is read at once, with those that continue it. It contains only a few values if they are large. */
const maxPageBytes = 2 ** 30;

export class BoltFile {
  readonly #file: number;
  readonly #sizeBytes: number;
  readonly #pageBytes: number;
  readonly #buckets = new Map<string, Buffer>();

  /** @param file the descriptor of a file that stays open @throws NoBoltFile, or the system's error */
  constructor(file: number) {
    this.#file = file;
    this.#sizeBytes = fstatSync(file).size;
    const { pageBytes, root } = this.#meta();
    this.#pageBytes = pageBytes;
    for (const { key, value, isBucket: isOne } of this.#tree(root)) if (isOne) this.#buckets.set(key.toString(), value);
  }

  /** Whether the database has a bucket with this name. */
  has(bucket: string): boolean {
    return this.#buckets.has(bucket);
  }

  /** The entries of a bucket in the order of their keys; empty when there is no such bucket. @throws NoBoltFile */
  *entries(bucket: string): Generator<BoltEntry, void> {
    const value = this.#buckets.get(bucket);
    if (value === undefined) return;
    if (value.length < bucketBytes) throw damaged();
    const root = numberAt(value, 0);
    // The only page of a small bucket follows the bucket itself.
    if (root === 0) yield* this.#elements(value.subarray(bucketBytes), 0, new Set());
    else yield* this.#tree(root);
  }

  /** The newer valid meta page. */
  #meta(): { pageBytes: number; root: number } {
    const metas = [0, ...pageSizes]
      .map((at) => ({ at, meta: this.#read(at + pageHeadBytes, metaBytes) }))
      .filter(({ meta }) => meta.length === metaBytes && meta.readUInt32LE(0) === magic)
      .filter(({ meta }) => meta.readBigUInt64LE(metaBytes - 8) === metaChecksum(meta))
      .filter(({ at, meta }) => at === 0 || at === meta.readUInt32LE(8))
      .map(({ meta }) => meta);
    const [latest] = metas.sort((one, other) => numberAt(other, 48) - numberAt(one, 48));
    if (latest === undefined) throw new NoBoltFile("it does not begin like an etcd database");
    const found = latest.readUInt32LE(4);
    if (found !== version)
      throw new NoBoltFile(`its format has version ${found}, but only version ${version} is supported`);
    const pageBytes = latest.readUInt32LE(8);
    if (!pageSizes.includes(pageBytes) || numberAt(latest, 40) * pageBytes > this.#sizeBytes) throw damaged();
    return { pageBytes, root: numberAt(latest, 16) };
  }

  *#tree(number: number, level = 0, visited = new Set<number>()): Generator<BoltEntry, void> {
    const page = this.#page(number);
    // Pages or elements that overlap would let a small file contain any amount of data.
    for (let each = number; each < number + page.length / this.#pageBytes; each++) {
      if (visited.has(each)) throw damaged();
      visited.add(each);
    }
    yield* this.#elements(page, level, visited);
  }

  *#elements(page: Buffer, level: number, visited: Set<number>): Generator<BoltEntry, void> {
    if (page.length < pageHeadBytes || level > maxLevels) throw damaged();
    const kind = page.readUInt16LE(8);
    const count = page.readUInt16LE(10);
    if (kind !== pageKind.leaf && kind !== pageKind.branch) throw damaged();
    let lastEnd = 0;
    for (let index = 0; index < count; index++) {
      const at = pageHeadBytes + index * elementBytes;
      if (at + elementBytes > page.length) throw damaged();
      if (kind === pageKind.branch) {
        yield* this.#tree(numberAt(page, at + 8), level + 1, visited);
        continue;
      }
      const flags = page.readUInt32LE(at);
      const from = at + page.readUInt32LE(at + 4);
      const valueAt = from + page.readUInt32LE(at + 8);
      const end = valueAt + page.readUInt32LE(at + 12);
      if (from < lastEnd || end > page.length) throw damaged();
      lastEnd = end;
      yield { key: page.subarray(from, valueAt), value: page.subarray(valueAt, end), isBucket: flags === isBucket };
    }
  }

  /** A page, together with the pages that continue it. */
  #page(number: number): Buffer {
    const at = number * this.#pageBytes;
    if (at + this.#pageBytes > this.#sizeBytes) throw damaged();
    const head = this.#read(at, pageHeadBytes);
    if (numberAt(head, 0) !== number) throw damaged();
    const sizeBytes = (1 + head.readUInt32LE(12)) * this.#pageBytes;
    if (sizeBytes > maxPageBytes || at + sizeBytes > this.#sizeBytes) throw damaged();
    return this.#read(at, sizeBytes);
  }

  #read(at: number, length: number): Buffer {
    const bytes = Buffer.alloc(length);
    return bytes.subarray(0, readSync(this.#file, bytes, 0, length, at));
  }
}

function numberAt(bytes: Buffer, at: number): number {
  return Number(bytes.readBigUInt64LE(at));
}

export function damaged(): NoBoltFile {
  return new NoBoltFile("it is damaged or cut short");
}
