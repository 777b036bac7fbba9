import { promiseOf } from "@synod/calls/internal";
import { StoreError, type PageRequest, type RangePage, type RangeRequest } from "@synod/store/internal";
import { expect, test } from "vitest";
import { readRange, type ReadPage } from "../src/key-value/whole-range.ts";

const all: RangeRequest = { key: new Uint8Array(0), end: Uint8Array.of(255) };

/** A store with five keys, of which an answer contains two. The revision is compacted after the first page. */
function newPages(compactions = 0, keyBytes = 1) {
  const keys = [..."abcde"].map((key) => new Uint8Array(keyBytes).fill(key.charCodeAt(0)));
  const requests: PageRequest[] = [];
  let revision = 7;
  let left = compactions;
  const readPage: ReadPage = function* (request): Generator<never, RangePage> {
    requests.push(request);
    if (request.revision !== undefined && left > 0) {
      left -= 1;
      revision += 1;
      throw new StoreError("compacted", revision);
    }
    const rest = keys.filter((key) => Buffer.compare(key, request.key) >= 0).slice(request.skip);
    const allowed = request.limit ? rest.slice(0, request.limit) : rest;
    const records = allowed.slice(0, 2).map((key) => {
      return { key, value: key, createRevision: 2, modRevision: 2, version: 1, lease: 0n };
    });
    const more = rest.length > allowed.length;
    const endsEarly = allowed.length > records.length;
    return { revision, records, more, endsEarly, count: keys.length };
  };
  const read = async (request: RangeRequest): Promise<string> => {
    const { records } = await promiseOf(readRange(request, readPage));
    return records.map(({ key }) => String.fromCharCode(key[0] ?? 0)).join("");
  };
  return { read, readPage, requests };
}

test("a range that is too large for one answer is read in pages, all of the same revision", async () => {
  const { read, requests } = newPages();
  expect(await read(all)).toBe("abcde");
  expect(await read({ ...all, limit: 3 })).toBe("abc");
  expect(await read({ ...all, order: { by: "modRevision" } })).toBe("abcde");
  expect(requests.map(({ revision }) => revision)).toEqual([undefined, 7, 7, undefined, 7, undefined, 7, 7]);
});

test.each([
  { keyBytes: 1024, skips: [1, 1] },
  { keyBytes: 100_000, skips: [1, 1] },
  { keyBytes: 1_000_000, skips: [2, 4] },
])("with keys of $keyBytes bytes, later pages pass $skips keys again", async ({ keyBytes, skips }) => {
  const { read, requests } = newPages(0, keyBytes);
  expect(await read(all)).toBe("abcde");
  expect(requests.slice(1).map(({ skip }) => skip)).toEqual(skips);
  expect(Math.max(...requests.map(({ key }) => key.length))).toBeLessThanOrEqual(keyBytes);
});

test("the replica neither sorts a range without a limit, nor counts its later pages", async () => {
  const { read, requests } = newPages();
  expect(await read({ ...all, order: { by: "value", descending: true } })).toBe("edcba");
  const later = { order: undefined, isUncounted: true };
  expect(requests).toEqual([all, expect.objectContaining(later), expect.objectContaining(later)]);
});

test("a range is read again if its revision is compacted meanwhile, but not for ever", async () => {
  expect(await newPages(4).read(all)).toBe("abcde");
  await expect(newPages(5).read(all)).rejects.toThrow("the revision is compacted");
  await expect(newPages(1).read({ ...all, revision: 7 })).rejects.toThrow("the revision is compacted");
});

test("later pages may also come from a replica that is behind, unless it has not reached their revision", async () => {
  const { readPage } = newPages();
  const asked: boolean[] = [];
  const readBehind: ReadPage = function* (request, mayBeBehind) {
    asked.push(mayBeBehind);
    if (mayBeBehind && asked.length === 3) throw new StoreError("futureRevision", 6);
    return yield* readPage(request, mayBeBehind);
  };
  const { records } = await promiseOf(readRange(all, readBehind));
  expect(records).toHaveLength(5);
  expect(asked).toEqual([true, true, true, false]);
});
