import { expect, test } from "vitest";
import { overwrittenPart, partBytes, partsOf, PartsReader, withSpareWriter } from "../src/parts.ts";

function counted(): { readonly parts: IterableIterator<Uint8Array>; readonly released: () => number } {
  let released = 0;
  const source = [Uint8Array.of(1), Uint8Array.of(2)];
  return { parts: partsOf(source.values(), () => (released += 1)), released: () => released };
}

test("the source of the parts is released once: at the end, or when the reader stops, even before the first part", () => {
  const whole = counted();
  expect([...whole.parts].length).toBe(2);
  whole.parts.return?.();
  expect(whole.parts.next().done).toBe(true);
  expect(whole.released()).toBe(1);

  const dropped = counted();
  for (const part of dropped.parts) {
    expect(part).toEqual(Uint8Array.of(1));
    break;
  }
  expect(dropped.parts.next().done).toBe(true);
  expect(dropped.released()).toBe(1);

  const unseen = counted();
  unseen.parts.return?.();
  expect([...unseen.parts]).toEqual([]);
  expect(unseen.released()).toBe(1);
});

test("a length that exceeds the parts is refused without allocating memory", () => {
  const reader = new PartsReader([Uint8Array.of(0xff, 0xff, 0xff), Uint8Array.of(0xff, 1, 2)]);
  expect(() => reader.bytes("reply")).toThrowError(/^reply at byte 6: expected 4294967293 more bytes$/);
});

test("a snapshot uses the memory of the last one, unless that has very long parts or is not finished", () => {
  const begin = (sizeBytes: number) =>
    withSpareWriter((writer) => {
      writer.reserve(sizeBytes);
      return overwrittenPart(writer);
    });
  const memoryOf = (sizeBytes: number) => [...begin(sizeBytes)][0]?.buffer;
  const usual = memoryOf(partBytes);
  expect(memoryOf(10)).toBe(usual);
  expect(begin(10).next().value?.buffer).toBe(usual);
  expect(memoryOf(10)).not.toBe(usual);
  const long = memoryOf(10 * partBytes);
  expect(memoryOf(10)).not.toBe(long);
});
