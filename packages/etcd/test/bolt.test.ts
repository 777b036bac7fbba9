/**
 * Databases of bbolt, written and read here.
 */
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { BoltFile } from "../src/snapshot/bolt-reader.ts";
import { boltFile, entriesOf } from "../src/snapshot/bolt-writer.ts";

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

function write(name: string, buckets: Parameters<typeof boltFile>[0]): string {
  const { sizeBytes, pages } = boltFile(buckets);
  const bytes = Buffer.concat([...pages]);
  expect(bytes.length).toBe(sizeBytes);
  writeFileSync(join(folder, name), bytes);
  return join(folder, name);
}

test("data of any size is read as it was written", () => {
  const path = write("many", new Map([["many", entriesOf(entries)], ["none", entriesOf([])]])); // prettier-ignore
  using file = new BoltFile(path);
  const read = Array.from(file.entries("many"), ({ key, value }) => [key, value]);
  expect(Buffer.concat(read.flat()).equals(Buffer.concat(sorted.flat()))).toBe(true);
  expect([...file.entries("none")]).toEqual([]);
});

test.each([
  ["is empty", 0, "does not begin like an etcd database"],
  ["ends too early", 100_000, "damaged or cut short"],
])("a file that %s is refused with the reason", (_, sizeBytes, reason) => {
  const path = write("short", new Map([["many", entriesOf(entries)]]));
  truncateSync(path, sizeBytes);
  expect(() => new BoltFile(path)).toThrow(reason);
});
