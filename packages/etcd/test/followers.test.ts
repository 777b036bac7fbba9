import type { KeyChange } from "@synod/store/internal";
import fc from "fast-check";
import { expect, onTestFinished, test, vi } from "vitest";
import { isWithin } from "../src/ranges.ts";
import type { Events } from "../src/watch/events.ts";
import { Followers, type Follower } from "../src/watch/followers.ts";

const told: Follower[] = [];
const listening = {
  take(this: Follower) {
    told.push(this);
  },
  missed: () => undefined,
};

const deletionOf = (key: Uint8Array) => ({ kind: "delete", record: { key } }) as KeyChange;

function toldOf(followers: Followers, key: Uint8Array): readonly Follower[] {
  followers.tell({ revision: 2, changes: [deletionOf(key)] });
  return told.splice(0);
}

test("a change finds the watches of its key, of its prefixes and of other ranges, and no others", () => {
  const bytes = fc
    .uint8Array({ max: 255, maxLength: 3 })
    .map((some) => some.map((byte) => (byte < 250 ? byte % 3 : byte)));
  const ranges = fc.array(fc.record({ key: bytes, end: fc.option(bytes, { nil: undefined }), stays: fc.boolean() }));
  fc.assert(
    fc.property(ranges, bytes, (made, key) => {
      const all = made.map(({ key: from, end, stays }) => ({
        key: from,
        end: end?.length === 0 ? undefined : end,
        stays,
        ...listening,
      }));
      const followers = new Followers();
      for (const each of all) followers.add(each);
      for (const each of all) if (!each.stays) followers.delete(each);
      const staying = all.filter(({ stays }) => stays);
      expect(new Set(toldOf(followers, key))).toEqual(new Set(staying.filter((each) => isWithin(each, key))));
      expect(new Set(followers.all())).toEqual(new Set(staying));
    }),
  );
});

test("each watch gets a revision once, with only its own changes", () => {
  const followers = new Followers();
  const ranges = [["a"], ["b"], ["z"], ["a", "b"], ["aa", "c"]];
  const got = ranges.map(([key = "", end]) => {
    const revisions: string[][] = [];
    followers.add({
      ...listening,
      key: Buffer.from(key),
      end: end === undefined ? undefined : Buffer.from(end),
      take: ({ changes }) => revisions.push(changes.map(({ record }) => String(record.key))),
    });
    return revisions;
  });
  followers.tell({ revision: 2, changes: ["b", "a", "ab"].map((key) => deletionOf(Buffer.from(key))) });
  expect(got).toEqual([[["a"]], [["b"]], [], [["a", "ab"]], [["b", "ab"]]]);
});

test("a change does not examine watches of other keys, prefixes and ranges, however many there are", () => {
  const followers = new Followers();
  for (let number = 0; number < 10_000; number++) {
    const prefix = Buffer.from(`/watch/${number}/`);
    const end = Buffer.from(number % 4 === 1 ? `/watch/${number}0` : `/watch/${number}/x`);
    const one = number % 2 === 0 ? { key: prefix, end: undefined } : { key: prefix, end };
    followers.add({ ...listening, ...one });
  }
  const compare = vi.spyOn(Buffer, "compare");
  onTestFinished(() => compare.mockRestore());
  expect(toldOf(followers, Buffer.from("/watch/4321/name"))).toHaveLength(1);
  // Only the two ends of the watch that was found are compared.
  expect(compare).toHaveBeenCalledTimes(2);
});

test("two ranges differ even if their ends give the same text together", () => {
  const followers = new Followers();
  const wide = { ...listening, key: Buffer.from("a"), end: Buffer.from("mz") };
  const late = { ...listening, key: Buffer.from("am"), end: Buffer.from("z") };
  for (const each of [wide, late]) followers.add(each);
  expect(["a", "x"].map((key) => toldOf(followers, Buffer.from(key)))).toEqual([[wide], [late]]);
});

test("ranges share the events of a revision if they contain the same changes, and only then", () => {
  const followers = new Followers();
  const got = new Map<string, Events>();
  for (const [key = "", end = ""] of ["ac", "0c", "bd"]) {
    const take = (events: Events) => void got.set(key + end, events);
    followers.add({ ...listening, key: Buffer.from(key), end: Buffer.from(end), take });
  }
  followers.tell({ revision: 2, changes: ["b", "a", "c"].map((key) => deletionOf(Buffer.from(key))) });
  expect(got.get("0c")).toBe(got.get("ac"));
  expect(
    ["ac", "bd"].map((range) =>
      got
        .get(range)
        ?.changes.map(({ record }) => record.key)
        .join(),
    ),
  ).toEqual(["b,a", "b,c"]);
});
