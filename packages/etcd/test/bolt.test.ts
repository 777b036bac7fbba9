/**
 * Databases of bbolt, written and read here.
 */
import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { BoltFile } from "../src/snapshot/bolt-reader.ts";
import { metaChecksum } from "../src/snapshot/bolt-format.ts";
import { boltFile, entriesOf } from "../src/snapshot/bolt-writer.ts";
import { encodeKeys } from "./encoded-keys.ts";
import { KeyEntries } from "../src/snapshot/key-entries.ts";
import { slowSteps } from "./slow-steps.ts";
import { descriptorOf } from "./open-file.ts";

let folder = "";
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "synod-bolt-"));
});
afterAll(() => rmSync(folder, { recursive: true }));

/** Keys and values of all lengths, also some that need several pages. */
const entries = Array.from({ length: 5000 }, (_, index): readonly [Buffer, Buffer] => [
  Buffer.from(String(index).padStart(6 + (index % 40), "0")),
  Buffer.alloc(index % 1000 === 0 ? 10_000 + index : index % 100, index),
]);
const sorted = entries.toSorted(([one], [other]) => Buffer.compare(one, other));

async function write(name: string, buckets: Parameters<typeof boltFile>[0]): Promise<string> {
  const { sizeBytes, pages } = await boltFile(buckets);
  const bytes = Buffer.concat([...pages]);
  expect(bytes.length).toBe(sizeBytes);
  writeFileSync(join(folder, name), bytes);
  return join(folder, name);
}

test("data of any size is read as it was written", async () => {
  const path = await write("many", new Map([["many", entriesOf(entries)], ["none", entriesOf([])]])); // prettier-ignore
  const file = new BoltFile(descriptorOf(path));
  const read = Array.from(file.entries("many"), ({ key, value }) => [key, value]);
  expect(Buffer.concat(read.flat()).equals(Buffer.concat(sorted.flat()))).toBe(true);
  expect([...file.entries("none")]).toEqual([]);
});

test.each([
  ["is empty", 0, "does not begin like an etcd database"],
  ["ends too early", 100_000, "damaged or cut short"],
])("a file that %s is refused with the reason", async (_, sizeBytes, reason) => {
  const path = await write("short", new Map([["many", entriesOf(entries)]]));
  truncateSync(path, sizeBytes);
  expect(() => new BoltFile(descriptorOf(path))).toThrow(reason);
});

test("the newer meta page counts, unless it was written only in part", async () => {
  const inner = entriesOf([[Buffer.from("inner"), Buffer.alloc(1)]]);
  const path = await write("two transactions", new Map([["bucket", inner]]));
  const bytes = readFileSync(path);
  // In the second meta page, the root becomes a page without buckets.
  const newer = bytes.subarray(4096 + 16);
  newer.writeBigUInt64LE(3n, 16);
  const hasBucket = (): boolean => (writeFileSync(path, bytes), new BoltFile(descriptorOf(path)).has("bucket"));
  expect(hasBucket()).toBe(true);
  newer.writeBigUInt64LE(metaChecksum(newer), 56);
  expect(hasBucket()).toBe(false);
});

/**
 * Lists the rules of bbolt that a file breaks: those of its own consistency check, and that each branch has two children,
 * which it asserts when it rebalances.
 */
function brokenRules(file: Buffer): readonly string[] {
  const pageBytes = 4096;
  const numberAt = (at: number): number => Number(file.readBigUInt64LE(at));
  const broken: string[] = [];
  const used = [0, 1, numberAt(48)];
  /** Returns the keys below a page, and its distance from the leaves. */
  function visit(number: number, isRoot: boolean): { keys: Buffer[]; height: number } {
    const at = number * pageBytes;
    const isLeaf = file[at + 8] === 2;
    const count = file.readUInt16LE(at + 10);
    const overflow = file.readUInt32LE(at + 12);
    const need = (holds: boolean, rule: string): void => void (holds || broken.push(`page ${number}: ${rule}`));
    for (let each = 0; each <= overflow; each++) used.push(number + each);
    need(numberAt(at) === number, "knows its number");
    need(isLeaf ? isRoot || count > 0 : count > 1, "has enough elements");
    const below = Array.from({ length: count }, (_, index) => {
      const head = at + 16 + 16 * index;
      const [start, keyBytes] = [0, 4].map((field) => file.readUInt32LE(head + field + (isLeaf ? 4 : 0)));
      const key = file.subarray(head + (start ?? 0), head + (start ?? 0) + (keyBytes ?? 0));
      const end = head + (start ?? 0) + key.length;
      need(end + (isLeaf ? file.readUInt32LE(head + 12) : 0) <= at + (1 + overflow) * pageBytes, "holds its data");
      if (isLeaf && file[head] === 1) visit(numberAt(end), true);
      if (isLeaf) return { keys: [key], height: 0 };
      const child = visit(numberAt(head + 8), false);
      need(child.keys[0]?.equals(key) === true, "names the first key of each child");
      return child;
    });
    const keys = below.flatMap((child) => child.keys);
    need(new Set(below.map(({ height }) => height)).size <= 1, "is balanced");
    need(
      keys.every((key, index) => index === 0 || key.compare(keys[index - 1] ?? key) > 0),
      "is sorted",
    );
    return { keys, height: 1 + (below[0]?.height ?? 0) };
  }
  visit(numberAt(32), true);
  const isEachUsedOnce = used.sort((one, other) => one - other).every((number, index) => number === index);
  if (!isEachUsedOnce || used.length !== numberAt(56) || used.length * pageBytes !== file.length) {
    broken.push("each page is used exactly once");
  }
  return broken;
}

// 123 keys of 17 bytes fit into a branch page, 4 of 1,000 bytes, 2 of 2,000, and longer ones do not fit twice.
test.each([
  { keyBytes: 17, counts: [0, 1, 2, 123, 124, 125, 246, 247, 248, 123 * 123 + 1] },
  { keyBytes: 1000, counts: Array.from({ length: 70 }, (_, count) => count) },
  { keyBytes: 2000, counts: Array.from({ length: 40 }, (_, count) => count) },
  { keyBytes: 3000, counts: [1, 2, 3, 4, 5, 9] },
  { keyBytes: 32_768, counts: [1, 2, 3, 4, 5, 9] },
])("trees with keys of $keyBytes bytes keep the rules of bbolt", async ({ keyBytes, counts }) => {
  const value = Buffer.alloc(2100);
  for (const count of counts) {
    const keys = Array.from({ length: count }, (_, index) => Buffer.from(String(index).padStart(keyBytes, "0")));
    const { pages } = await boltFile(new Map([["bucket", entriesOf(keys.map((key) => [key, value]))]]));
    expect(brokenRules(Buffer.concat([...pages])), `${count} leaves`).toEqual([]);
  }
});

test("a name that is too long for bbolt is refused", () => {
  expect(() => entriesOf([[Buffer.alloc(32_769, "u"), Buffer.alloc(0)]])).toThrow("it has 32769 bytes, not 1 to 32768");
});

test("revisions above 32 bits keep their value and order", async () => {
  const keys = new KeyEntries();
  const record = { key: Uint8Array.of(1), value: Uint8Array.of(1), createRevision: 2, version: 1, lease: 0n };
  keys.add(encodeKeys([2 ** 32 + 5, 7, 2 ** 40].map((modRevision) => ({ ...record, modRevision }))));
  const file = new BoltFile(descriptorOf(await write("revisions", new Map([["key", await keys.sorted()]]))));
  expect(Array.from(file.entries("key"), ({ key }) => Number(key.readBigUInt64BE()))).toEqual([
    7,
    2 ** 32 + 5,
    2 ** 40,
  ]);
});

test("other work runs while many keys are sorted, and while their pages are planned", async () => {
  slowSteps();
  const keys = new KeyEntries();
  const record = { key: Buffer.from("k"), value: Buffer.alloc(0), createRevision: 2, version: 1, lease: 0n };
  keys.add(encodeKeys(Array.from({ length: 20_000 }, (_, index) => ({ ...record, modRevision: 20_001 - index }))));
  let turns = 0;
  setImmediate(() => (turns += 1));
  const many = await keys.sorted();
  expect(turns).toBe(1);
  setImmediate(() => (turns += 1));
  await boltFile(new Map([["key", many]]));
  expect(turns).toBe(2);
});

test("keys are sorted by revision, and those of one revision keep their order", async () => {
  const records = Array.from({ length: 5000 }, (_, index) => ({
    ...{ key: Buffer.from(`key ${1e4 + index}`), value: Uint8Array.of(1), createRevision: 2, version: 1, lease: 0n },
    modRevision: 2 + ((index * 7919) % 1000) ** 3,
  }));
  const keys = new KeyEntries();
  keys.add(encodeKeys(records));
  const file = new BoltFile(descriptorOf(await write("sorted", new Map([["key", await keys.sorted()]]))));
  const expected = records.toSorted((one, other) => one.modRevision - other.modRevision).map(({ key }) => String(key));
  const found = Array.from(file.entries("key"), ({ value }) => /key \d{5}/.exec(String(Buffer.from(value)))?.[0]);
  expect(found).toEqual(expected);
  expect(new Set(Array.from(file.entries("key"), ({ key }) => key.toString("hex"))).size).toBe(records.length);
});

// Pages 3 and 4 are the leaves, with two elements each, and page 5 is their branch.
test.each([
  ["a branch that refers to one page twice", 5 * 4096 + 40, 3],
  ["a page that continues on another one", 3 * 4096 + 12, 1],
  ["an element that overlaps the one before it", 3 * 4096 + 36, 16],
])("%s is refused", async (_, at, number) => {
  const four = entriesOf([1, 2, 3, 4].map((key) => [Buffer.of(key), Buffer.alloc(1500)]));
  const path = await write("overlapping", new Map([["four", four]]));
  const bytes = readFileSync(path);
  bytes.writeUInt32LE(number, at);
  writeFileSync(path, bytes);
  const file = new BoltFile(descriptorOf(path));
  expect(() => [...file.entries("four")]).toThrow("damaged");
});
