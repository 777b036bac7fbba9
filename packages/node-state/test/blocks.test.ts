import { expect, test } from "vitest";
import { Blocks } from "../src/migrations/journals/blocks.ts";

test("equal bytes have equal parts, however they were appended, so a restored replica has the snapshot of the others", () => {
  const inSteps = new Blocks();
  for (let count = 0; count < 300; count++) inSteps.append(new Uint8Array(1000));
  const sizesOf = ({ parts }: Blocks): number[] => parts.map(({ length }) => length);
  expect(sizesOf(new Blocks().append(new Uint8Array(300_000)))).toEqual(sizesOf(inSteps));
});

test("a large journal is in buffers that the system gets back, and a small one takes only its size", () => {
  const mebibyte = 2 ** 20;
  const bytes = Buffer.alloc(40 * mebibyte, "seven b");
  const { parts } = new Blocks().append(bytes);
  expect(Buffer.concat(parts).equals(bytes)).toBe(true);
  const sizes = [...new Set(parts.map(({ buffer }) => buffer))].map(({ byteLength }) => byteLength / mebibyte);
  expect(sizes.filter((size) => size >= 32)).toEqual([32, 32]);
  expect(sizes.filter((size) => size < 32).reduce((sum, size) => sum + size)).toBe(4);
});
