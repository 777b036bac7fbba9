import { expect, test } from "vitest";
import { contains } from "../src/ranges.ts";

test("a range contains another one if it has all its keys", () => {
  const bounds = ["\0", "a", "a\0", "ab", "b", "c"];
  const keys = bounds.flatMap((bound) => [bound, `${bound}\0`, `${bound}z`]);
  const keysOf = (key: string, end: string | undefined) =>
    keys.filter((each) => (end === undefined ? each === key : each >= key && (end === "\0" || each < end)));
  const ranges = bounds
    .flatMap((key) => bounds.map((end) => ({ key: Buffer.from(key), end: Buffer.from(end), has: keysOf(key, end) })))
    .filter(({ has }) => has.length > 0);
  const singles = bounds.map((key) => ({ key: Buffer.from(key), end: undefined, has: keysOf(key, undefined) }));
  for (const outer of ranges) {
    for (const inner of [...ranges, ...singles])
      expect(contains(outer, inner)).toBe(inner.has.every((key) => outer.has.includes(key)));
  }
});
