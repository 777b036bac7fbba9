import fc from "fast-check";
import { expect, test } from "vitest";
import { LogTail, recordsOf } from "../src/log-tail.ts";

const maxBytes = 2 ** 20;
const valueOf = (slot: number, sizeBytes: number): Uint8Array => new Uint8Array(sizeBytes).fill(slot);

test("it returns the newest values without a gap, and keeps no more than its limit or one value", () => {
  const sizes = fc.array(fc.constantFrom(0, 10, 100_000, 300_000, 1_500_000), { minLength: 1, maxLength: 12 });
  const property = fc.property(sizes, fc.nat(11), (lengths, wanted) => {
    const tail = new LogTail(maxBytes);
    for (const [index, length] of lengths.entries()) tail.add(index + 1, valueOf(index + 1, length), index + 7, index);
    const after = wanted % lengths.length;
    const { first, last, bytes } = tail.read(after, 0) ?? expect.unreachable();
    const records = [...recordsOf(first, bytes)];
    expect(last).toEqual({ slot: lengths.length, revision: lengths.length + 6, atMs: lengths.length - 1 });
    expect(records.map(({ value }) => value.length)).toEqual(lengths.slice(first - 1));
    expect(records.every(({ slot, value }) => Buffer.compare(value, valueOf(slot, value.length)) === 0)).toBe(true);
    expect(first).toBeGreaterThan(after);
    if (lengths.reduce<number>((sum, length) => sum + length, 0) < maxBytes / 4) expect(first).toBe(after + 1);
    expect(bytes.length - (lengths.at(-1) ?? 0)).toBeLessThan(maxBytes);
    expect(tail.read(lengths.length, 0)).toBeUndefined();
    expect(tail.read(after, bytes.length + 1)).toBeUndefined();
  });
  fc.assert(property, { numRuns: 40, examples: [[[1_500_000, 300_000, 300_000, 300_000, 300_000, 0], 0]] });
});

test("after a snapshot it begins anew", () => {
  const tail = new LogTail(maxBytes);
  for (const slot of [1, 2, 9, 10]) tail.add(slot, valueOf(slot, 1), 0, 0);
  expect(tail.read(1, 0)).toMatchObject({ first: 9, last: { slot: 10 } });
});
