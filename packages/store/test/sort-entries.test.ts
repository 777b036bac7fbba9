import { ByteWriter } from "@synod/wire";
import fc from "fast-check";
import { expect, test, vi } from "vitest";
import { readSnapshot } from "../src/snapshot.ts";
import { StoredEntries } from "../src/memory/stored-entries.ts";
import { KeyValueState } from "../src/memory/key-value-state.ts";

const bytesOf = (key: string): Buffer => Buffer.from(key, "latin1");

function filledWith(keys: readonly string[]): KeyValueState {
  const state = new KeyValueState();
  for (const key of keys) state.addUnsorted(bytesOf(`${key}value`), key.length);
  state.sort();
  return state;
}

function keysOf(state: KeyValueState, from = ""): readonly string[] {
  const entries = state.range(bytesOf(from), undefined);
  return Array.from(entries, (entry) => Buffer.from(state.entries.key(entry)).toString("latin1"));
}

test("keys that were added unsorted are in order, also after further changes", () => {
  const key = fc.string({ unit: fc.constantFrom("\0", "a", "\xff", "/shared/"), maxLength: 9 });
  fc.assert(
    fc.property(fc.uniqueArray(key, { maxLength: 2500, size: "max" }), key, (all, from) => {
      const keys = all.slice(0, all.length >> 1);
      const later = all.slice(all.length >> 1);
      const state = filledWith(keys);
      expect(keysOf(state)).toEqual(keys.toSorted());
      for (const each of later) state.add(bytesOf(each), 0, each.length, bytesOf(""), 0, 0);
      for (const bytes of keys.map(bytesOf)) state.delete(state.find(bytes, 0, bytes.length), bytes, 0, bytes.length);
      expect(keysOf(state, from)).toEqual(later.filter((each) => each >= from).sort());
    }),
    { numRuns: 25, examples: [[[], ""]] },
  );
});

test.each([0, 50_001])("keys that differ only in their last zeros are in order, after %i equal bytes", (length) => {
  const keys = Array.from({ length: 40 }, (_, zeros) => "k".repeat(length) + "\0".repeat(zeros));
  expect(keysOf(filledWith(keys.toReversed()))).toEqual(keys);
});

test("a value that looks like the rest of the other keys does not count as a part of its key", () => {
  expect(keysOf(filledWith(["a value", "a val", "a "]))).toEqual(["a ", "a val", "a value"]);
});

test("a key that a snapshot without revisions repeats exists once, with its last value", () => {
  const writer = new ByteWriter();
  for (const text of ["b", "first", "a", "other", "b", "last"]) writer.bytes(bytesOf(text));
  writer.u32(0xffffffff);
  const { state } = readSnapshot([writer.view()]);
  expect(keysOf(state)).toEqual(["a", "b"]);
  expect(Buffer.from(state.entries.value(state.find(bytesOf("b"), 0, 1))).toString()).toBe("last");
});

test("many keys are sorted", () => {
  const keys = Array.from({ length: 50_000 }, (_, index) => `/pods/${(index * 7919) % 50_000}`);
  const state = new KeyValueState();
  for (const key of keys) state.addUnsorted(bytesOf(key), key.length);
  state.sort();
  expect(keysOf(state)).toEqual(keys.sort());
});

test("a snapshot that ends too early frees its memory at once", () => {
  const writer = new ByteWriter();
  for (const text of ["key", "value"]) writer.text(text);
  writer.u32(0xffffffff);
  const close = vi.spyOn(StoredEntries.prototype, "close");
  readSnapshot([writer.view()]);
  expect(close).not.toHaveBeenCalled();
  expect(() => readSnapshot([writer.view().subarray(0, -1)])).toThrow("key length");
  expect(close).toHaveBeenCalledOnce();
  close.mockRestore();
});
