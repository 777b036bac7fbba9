import { expect, test, vi } from "vitest";
import { absent, KeyTable } from "../src/memory/key-table.ts";

test("a table shrinks when most of its keys are deleted, and finds the rest", () => {
  const table = new KeyTable();
  const hashOf = (number: number): number => Math.imul(number, 0x9e3779b1);
  const numbers = Array.from({ length: 10_000 }, (_, number) => number);
  for (const number of numbers) table.add(hashOf(number), number);
  const Original = Int32Array;
  using allocate = vi.spyOn(globalThis, "Int32Array").mockImplementation(function (length) {
    return new Original(length);
  });
  for (const number of numbers.slice(10)) table.delete(hashOf(number), number);
  expect(allocate.mock.lastCall).toEqual([128]);
  const found = numbers.map((number) => table.find(hashOf(number), { hasKey: () => true }, new Uint8Array(0), 0, 0));
  expect(found.filter((number) => number !== absent)).toEqual(numbers.slice(0, 10));
});
