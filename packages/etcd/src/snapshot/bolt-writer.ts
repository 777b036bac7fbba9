/**
 * Writes a bbolt database from its beginning to its end. The layout of all pages is planned first, because the first
 * pages refer to the last ones.
 */
import { inSteps } from "../scheduler.ts";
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

const pageBytes = 4096;
/** Pages share a buffer until it has this size. */
const partBytes = 256 * 1024;
/** Two meta pages, and the list of free pages. */
const firstPages = 3;
/** bbolt panics when it rebalances the only child of a branch page. */
const minChildren = 2;
/** bbolt stores no longer key. */
const maxKeyBytes = 32_768;

/** Keys with their values, in the order of the keys. */
export interface Entries {
  readonly count: number;
  keyBytes(index: number): number;
  valueBytes(index: number): number;
  /** Writes the key and then the value. */
  write(index: number, to: Buffer, at: number): void;
  writeKey(index: number, to: Buffer, at: number): void;
}

/** For a small number of entries. @throws RangeError for a key that bbolt does not allow */
export function entriesOf(all: Iterable<readonly [key: Uint8Array, value: Uint8Array]>): Entries {
  const sorted = [...all].sort(([one], [other]) => Buffer.compare(one, other));
  for (const [key] of sorted) {
    if (key.length > 0 && key.length <= maxKeyBytes) continue;
    const start = Buffer.from(key.subarray(0, 20)).toString();
    throw new RangeError(
      `etcd cannot store the name "${start}...": it has ${key.length} bytes, not 1 to ${maxKeyBytes}`,
    );
  }
  const entry = (index: number): readonly [key: Uint8Array, value: Uint8Array] =>
    sorted[index] ?? [new Uint8Array(0), new Uint8Array(0)];
  const writeKey = (index: number, to: Buffer, at: number): void => to.set(entry(index)[0], at);
  return {
    count: sorted.length,
    keyBytes: (index) => entry(index)[0].length,
    valueBytes: (index) => entry(index)[1].length,
    write: (index, to, at) => {
      writeKey(index, to, at);
      to.set(entry(index)[1], at + entry(index)[0].length);
    },
    writeKey,
  };
}

/** The keys of `second` must come after those of `first`. */
export function joined(first: Entries, second: Entries): Entries {
  const at = <Result>(index: number, of: (entries: Entries, index: number) => Result): Result =>
    index < first.count ? of(first, index) : of(second, index - first.count);
  return {
    count: first.count + second.count,
    keyBytes: (index) => at(index, (entries, own) => entries.keyBytes(own)),
    valueBytes: (index) => at(index, (entries, own) => entries.valueBytes(own)),
    write: (index, to, offset) => at(index, (entries, own) => entries.write(own, to, offset)),
    writeKey: (index, to, offset) => at(index, (entries, own) => entries.writeKey(own, to, offset)),
  };
}

export interface BoltFile {
  readonly sizeBytes: number;
  readonly pages: Iterable<Buffer>;
}

export async function boltFile(buckets: ReadonlyMap<string, Entries>): Promise<BoltFile> {
  let next = firstPages;
  const trees: { readonly name: string; readonly tree: Tree }[] = [];
  for (const [name, entries] of buckets) {
    const tree = new Tree(entries, await levelsOf(entries, next));
    next = tree.end;
    trees.push({ name, tree });
  }
  const names = entriesOf(trees.map(({ name, tree }) => [Buffer.from(name), bucketValue(tree.root)]));
  const root = new Tree(names, await levelsOf(names, next), isBucket);
  return { sizeBytes: root.end * pageBytes, pages: pagesOf([...trees.map(({ tree }) => tree), root], root) };
}

function* pagesOf(trees: readonly Tree[], root: Tree): Generator<Buffer, void> {
  yield metaPage(0, root);
  yield metaPage(1, root);
  yield withHead(Buffer.alloc(pageBytes), 2, pageKind.free, 0);
  for (const tree of trees) yield* tree.pages();
}

function bucketValue(root: number): Buffer {
  const value = Buffer.alloc(bucketBytes);
  value.writeBigUInt64LE(BigInt(root));
  return value;
}

/** Both meta pages have the same content, except for the transaction number. */
function metaPage(number: number, root: Tree): Buffer {
  const page = withHead(Buffer.alloc(pageBytes), number, pageKind.meta, 0);
  const meta = page.subarray(pageHeadBytes, pageHeadBytes + metaBytes);
  meta.writeUInt32LE(magic, 0);
  meta.writeUInt32LE(version, 4);
  meta.writeUInt32LE(pageBytes, 8);
  for (const [at, value] of [
    [16, root.root],
    [32, firstPages - 1],
    [40, root.end],
    [48, number],
  ] as const) {
    meta.writeBigUInt64LE(BigInt(value), at);
  }
  meta.writeBigUInt64LE(metaChecksum(meta), metaBytes - 8);
  return page;
}

/** @param page includes the pages into which it overflows */
function withHead(page: Buffer, number: number, kind: number, count: number): Buffer {
  page.writeBigUInt64LE(BigInt(number));
  page.writeUInt16LE(kind, 8);
  page.writeUInt16LE(count, 10);
  page.writeUInt32LE(page.length / pageBytes - 1, 12);
  return page;
}

/** The pages of a tree that have the same distance from its root. */
interface Level {
  /** For each page: its number, its length in pages, its first element, and the first entry below it. */
  readonly numbers: number[];
  readonly lengths: number[];
  readonly elements: number[];
  readonly entries: number[];
  /** The number of all pages. */
  readonly count: number;
}

class Tree {
  /** The levels from the leaves to the root. */
  readonly #levels: readonly Level[];
  readonly #entries: Entries;
  readonly #flags: number;
  /** The number of the first page behind the tree. */
  readonly end: number;

  constructor(entries: Entries, levels: readonly Level[], flags = 0) {
    this.#entries = entries;
    this.#levels = levels;
    this.#flags = flags;
    this.end = Math.max(...levels.map(endOf));
  }

  get root(): number {
    return this.#levels.at(-1)?.numbers[0] ?? 0;
  }

  *pages(): Generator<Buffer, void> {
    for (const [height, level] of this.#levels.entries()) {
      const below = this.#levels[height - 1];
      const offsetOf = (index: number): number => (level.numbers[index] ?? endOf(level)) * pageBytes;
      for (let first = 0, end = 0; first < level.numbers.length; first = end) {
        const start = offsetOf(first);
        while (end < level.numbers.length && offsetOf(end) - start < partBytes) end += 1;
        const part = Buffer.alloc(offsetOf(end) - start);
        for (let index = first; index < end; index++)
          this.#write(part.subarray(offsetOf(index) - start, offsetOf(index + 1) - start), level, index, below);
        yield part;
      }
    }
  }

  #write(page: Buffer, { numbers, elements, count }: Level, index: number, below: Level | undefined): void {
    const [first = 0, end = count] = elements.slice(index, index + 2);
    const kind = below === undefined ? pageKind.leaf : pageKind.branch;
    withHead(page, numbers[index] ?? 0, kind, end - first);
    let at = pageHeadBytes + (end - first) * elementBytes;
    for (let element = first; element < end; element++) {
      const head = pageHeadBytes + (element - first) * elementBytes;
      at += below === undefined ? this.#leaf(page, head, at, element) : this.#branch(page, head, at, element, below);
    }
  }

  /** Writes an element, and its key and value at `at`. Returns the size of key and value. */
  #leaf(page: Buffer, head: number, at: number, entry: number): number {
    const keyBytes = this.#entries.keyBytes(entry);
    const valueBytes = this.#entries.valueBytes(entry);
    page.writeUInt32LE(this.#flags, head);
    page.writeUInt32LE(at - head, head + 4);
    page.writeUInt32LE(keyBytes, head + 8);
    page.writeUInt32LE(valueBytes, head + 12);
    this.#entries.write(entry, page, at);
    return keyBytes + valueBytes;
  }

  #branch(page: Buffer, head: number, at: number, child: number, below: Level): number {
    const entry = below.entries[child] ?? 0;
    const keyBytes = this.#entries.keyBytes(entry);
    page.writeUInt32LE(at - head, head);
    page.writeUInt32LE(keyBytes, head + 4);
    page.writeBigUInt64LE(BigInt(below.numbers[child] ?? 0), head + 8);
    this.#entries.writeKey(entry, page, at);
    return keyBytes;
  }
}

async function levelsOf(entries: Entries, firstPage: number): Promise<readonly Level[]> {
  const sizeOf = (index: number): number => entries.keyBytes(index) + entries.valueBytes(index);
  let level = await levelOf(entries.count, sizeOf, (index) => index, firstPage, 1);
  const levels = [level];
  while (level.numbers.length > 1) {
    const below = level;
    const entryOf = (child: number): number => below.entries[child] ?? 0;
    const keyBytesOf = (child: number): number => entries.keyBytes(entryOf(child));
    level = await levelOf(below.numbers.length, keyBytesOf, entryOf, endOf(below), minChildren);
    levels.push(level);
  }
  return levels;
}

/**
 * Distributes elements over pages, with as many on each as fit. A page overflows into the following ones if it or the
 * last page would otherwise get fewer than `minElements`. An empty tree has one empty page.
 */
async function levelOf(
  count: number,
  sizeOf: (element: number) => number,
  entryOf: (element: number) => number,
  firstPage: number,
  minElements: number,
): Promise<Level> {
  const level = { numbers: [firstPage], lengths: [1], elements: [0], entries: [entryOf(0)], count };
  let used = pageHeadBytes;
  await inSteps(count, (element) => {
    const sizeBytes = elementBytes + sizeOf(element);
    const maySplit = element - (level.elements.at(-1) ?? 0) >= minElements && count - element >= minElements;
    if (maySplit && used + sizeBytes > pageBytes) {
      level.numbers.push(endOf(level));
      level.elements.push(element);
      level.entries.push(entryOf(element));
      level.lengths.push(1);
      used = pageHeadBytes;
    }
    used += sizeBytes;
    level.lengths[level.lengths.length - 1] = Math.ceil(used / pageBytes);
  });
  return level;
}

function endOf({ numbers, lengths }: Pick<Level, "numbers" | "lengths">): number {
  return (numbers.at(-1) ?? 0) + (lengths.at(-1) ?? 0);
}
