import { ByteReader, ByteWriter } from "@synod/wire";
import fc from "fast-check";
import { expect, test } from "vitest";
import { absent, newKeyHash } from "../src/memory/key-table.ts";
import { KeyValueState } from "../src/memory/key-value-state.ts";
import { SnapshotOrder, type Captured } from "../src/memory/snapshot-order.ts";
import { newStamp, writeEntry } from "../src/memory/versions.ts";

/** Compares the state with a plain `Map`, with ASCII texts. */
class Twins {
  readonly state: KeyValueState;
  readonly model = new Map<string, string>();

  constructor(hash = newKeyHash([1, 2])) {
    this.state = new KeyValueState(hash);
  }

  put(key: string, value: string): void {
    const bytes = Buffer.from(key + value);
    this.state.put(this.state.find(bytes, 0, key.length), bytes, 0, key.length, key.length, bytes.length);
    this.model.set(key, value);
  }

  append(key: string, added: string): void {
    const bytes = Buffer.from(key + added);
    const number = this.state.find(bytes, 0, key.length);
    if (number === absent) return this.put(key, added);
    this.state.entries.append(number, bytes, key.length, bytes.length);
    this.model.set(key, (this.model.get(key) ?? "") + added);
  }

  delete(key: string): void {
    const bytes = Buffer.from(key);
    const number = this.state.find(bytes, 0, bytes.length);
    expect(number !== absent).toBe(this.model.delete(key));
    if (number !== absent) this.state.delete(number, bytes, 0, bytes.length);
  }

  expectSame(): void {
    const { state, model } = this;
    expect(state.size).toBe(model.size);
    const writer = new ByteWriter();
    for (const [key, value] of model) {
      writer.clear();
      state.entries.writeValue(state.find(Buffer.from(key), 0, key.length), writer);
      expect(Buffer.from(writer.view()).toString()).toBe(value);
    }
    const keys = Array.from(state.keys(new Uint8Array(0)), (number) => {
      writer.clear();
      state.entries.writeKey(number, writer);
      return Buffer.from(writer.view()).toString();
    });
    expect(keys).toEqual([...model.keys()].sort());
  }
}

function contents(captured: Captured): Map<string, string> {
  const writer = new ByteWriter();
  const order = new SnapshotOrder(captured);
  while (!order.advance(7));
  for (const place of order.places) writeEntry(captured.chunks, place, writer);
  const reader = new ByteReader(writer.take());
  const held = new Map<string, string>();
  while (reader.remaining > 0) held.set(reader.text("key"), reader.text("value"));
  return held;
}

const steps = fc.array(
  fc.tuple(
    fc.constantFrom("put" as const, "append", "delete"),
    fc.stringMatching(/^[ab]{0,3}$/),
    fc.stringMatching(/^x{0,20}$/),
  ),
);

test.each([
  ["the same hash", () => 7],
  ["one of two hashes", (bytes: Uint8Array, start: number, end: number) => -((end - start) & 1)],
  ["hashes at the end of the table", (_bytes: Uint8Array, start: number, end: number) => start - end - 1],
])("keys with %s are distinguished, and a captured state stays unchanged", (_name, hash) => {
  fc.assert(
    fc.property(steps, steps, (before, after) => {
      const twins = new Twins(hash);
      const run = (all: typeof before): void => {
        for (const [kind, key, value] of all) {
          if (kind === "put") twins.put(key, value);
          else if (kind === "append") twins.append(key, value);
          else twins.delete(key);
        }
      };
      run(before);
      const capture = twins.state.capture();
      const then = new Map(twins.model);
      run(after);
      twins.expectSame();
      expect(contents(capture)).toEqual(then);
      twins.state.release(capture);
      run(before);
      twins.expectSame();
    }),
  );
});

/** Writes and removes 12 MB. Each chunk has 4 MB. */
test("entries of all sizes stay intact when their chunks are cleaned up, also in a captured state", () => {
  const twins = new Twins();
  let drawn = 1;
  const draw = (below: number): number => (drawn = (drawn * 48271) % 0x7fffffff) % below;
  const letters = "abcdefghij".repeat(10_000);
  const run = (count: number): void => {
    for (let i = 0; i < count; i++) {
      const key = `key${draw(400)}`;
      const size = draw(10) === 0 ? draw(90_000) : draw(200);
      const value = letters.slice(draw(10), size);
      if (draw(4) === 0) twins.delete(key);
      else if (draw(3) === 0 && (twins.model.get(key)?.length ?? 0) < 200_000) twins.append(key, value);
      else twins.put(key, value);
    }
  };
  run(4000);
  const capture = twins.state.capture();
  const then = new Map(twins.model);
  run(4000);
  expect(contents(capture)).toEqual(then);
  twins.state.release(capture);
  run(2000);
  twins.expectSame();
});

test("keys that collide with one secret are spread with another", () => {
  const known = newKeyHash([1, 2]);
  const secret = newKeyHash([3, 4]);
  const slots = 256;
  const chosen = Array.from({ length: 64 * slots }, (_, i) => Buffer.from(`key${i}`)).filter(
    (key) => (known(key, 0, key.length) & (slots - 1)) === 0,
  );
  const taken = new Set(chosen.map((key) => secret(key, 0, key.length) & (slots - 1)));
  expect(chosen.length).toBeGreaterThan(slots / 8);
  expect(taken.size).toBeGreaterThan(chosen.length / 2);
});

/** Many blocks, with keys that have common beginnings of different lengths. Some keys are prefixes of others. */
test("keys stay in order while their blocks grow, split and merge", () => {
  const state = new KeyValueState();
  const model = new Set<string>();
  let drawn = 1;
  const draw = (below: number): number => (drawn = (drawn * 48271) % 0x7fffffff) % below;
  const beginnings = ["", "a", "user:", "user:000", "user:0001", "zz\u00ff\u00ff", "\u00ff\u00ff\u00ff\u00ff\u00ff"];
  const turn = (count: number, deletions: number): void => {
    for (let i = 0; i < count; i++) {
      const key = (beginnings[draw(beginnings.length)] ?? "") + draw(2000).toString(draw(2) === 0 ? 10 : 2);
      const bytes = Buffer.from(key, "latin1");
      const found = state.find(bytes, 0, bytes.length);
      if ((found !== absent) !== model.has(key)) throw new Error(`${key} is there and not there`);
      const isDeleted = draw(10) < deletions;
      if (!isDeleted) state.put(found, bytes, 0, bytes.length, 0, 0);
      else if (found !== absent) state.delete(found, bytes, 0, bytes.length);
      if (isDeleted) model.delete(key);
      else model.add(key);
    }
    const sorted = [...model].sort();
    const listed = (prefix: string): readonly string[] =>
      Array.from(state.keys(Buffer.from(prefix, "latin1")), (number) =>
        Buffer.from(state.entries.key(number)).toString("latin1"),
      );
    for (const prefix of beginnings) {
      const expected = sorted.filter((key) => key.startsWith(prefix));
      expect(listed(prefix)).toEqual(expected);
      expect(state.count(Buffer.from(prefix, "latin1"))).toBe(expected.length);
    }
  };
  turn(15_000, 1);
  turn(15_000, 8);
  turn(15_000, 3);
  expect(model.size).toBeGreaterThan(5000);
});

test.each(["rising", "falling", "scattered"])(
  "paths with long common beginnings stay in order when they are added %s",
  (order) => {
    const pathOf = (number: number) =>
      `/registry/${"ab/".repeat(number % 5)}${"c".repeat(number % 3)}${number.toString(3)}`;
    const paths = Array.from({ length: 8000 }, (_, index) => pathOf((index * 3571) % 8000));
    if (order !== "scattered") paths.sort();
    if (order === "falling") paths.reverse();
    const twins = new Twins();
    for (const path of paths) twins.put(path, "");
    for (const path of paths.filter((_, index) => index % 7 === 0)) twins.delete(path);
    twins.expectSame();
  },
);

test("keys stay in order after a block is split at a key with which all later ones begin", () => {
  const twins = new Twins();
  for (let number = 0; number < 256; number++) twins.put(`a${number}`, "");
  twins.put("b", "");
  for (let number = 0; number < 300; number++) twins.put(`b${number}`, "");
  twins.expectSame();
});

test("a range has the keys between its bounds, also if these do not exist or are swapped", () => {
  const twins = new Twins();
  const { state, model } = twins;
  const keyOf = (number: number) => `key${number}`;
  for (let i = 1000; i < 3000; i++) twins.put(keyOf(i), "");
  // Blocks are split after 256 keys. The second one loses the key with which it begins.
  for (let i = 1250; i < 1260; i++) twins.delete(keyOf(i));
  const keys = [1000, 1249, 1256, 1260, 1511, 1512, 2999].map(keyOf);
  const bounds = ["", "a", "key", "key15", "z", ...keys, ...keys.map((key) => `${key}\0`)];
  for (const start of bounds) {
    for (const end of [...bounds, undefined]) {
      const range = [Buffer.from(start), end === undefined ? undefined : Buffer.from(end)] as const;
      const found = Array.from(state.range(...range), (entry) => String.fromCharCode(...state.entries.key(entry)));
      const expected = [...model.keys()].filter((key) => key >= start && (end === undefined || key < end));
      expect(found.join(), `${start} to ${end}`).toBe(expected.join());
      expect(state.countRange(...range), `${start} to ${end}`).toBe(expected.length);
    }
  }
});

test.each([1, 2, 7, 700])("many keys are deleted at once, from ranges with a gap after every %i keys", (run) => {
  const twins = new Twins();
  const { state, model } = twins;
  for (const [first, end] of [
    [100, 2900],
    [0, 1500],
    [2400, 3000],
    [0, 3000],
  ]) {
    for (let i = 0; i < 3000; i++) twins.put(`key${(i * 1237) % 3000}`, `value ${i}`);
    const keys = [...model.keys()]
      .sort()
      .slice(first, end)
      .filter((_, index) => index % (run + 1) < run);
    const seen: string[] = [];
    state.deleteAll(
      keys.map((key) => state.find(Buffer.from(key), 0, key.length)),
      (number) => void seen.push(Buffer.from(state.entries.value(number)).toString()),
    );
    expect(seen).toEqual(keys.map((key) => model.get(key)));
    for (const key of keys) model.delete(key);
    twins.expectSame();
    const capture = state.capture();
    expect(contents(capture)).toEqual(model);
    state.release(capture);
  }
});

test("keys that were added in order are deleted at once, across the place where their block was split", () => {
  const twins = new Twins();
  for (let i = 1000; i < 1600; i++) twins.put(String(i), "");
  twins.state.deleteAll([...twins.state.range(Buffer.from("1100"), Buffer.from("1400"))], () => undefined);
  for (let i = 1100; i < 1400; i++) twins.model.delete(String(i));
  twins.expectSame();
});

test.each([8, 512])("memory of %i KiB values that a capture has released is used again, and only then", (size) => {
  const twins = new Twins();
  const { entries } = twins.state;
  const valueBytes = size * 1024;
  const rewrite = (letter: string): void => {
    for (let key = 0; key < 12; key++) twins.put(String(key), letter.repeat(valueBytes));
  };
  rewrite("a");
  const seen = new Set(entries.chunks);
  let added = 0;
  for (const letter of "bcdefgh") {
    const captured = twins.state.capture();
    rewrite(letter);
    expect(new Set([...contents(captured).values()].map((value) => value[0])).size).toBe(1);
    twins.state.release(captured);
    for (const chunk of entries.chunks) {
      if (!seen.has(chunk)) added += 1;
      seen.add(chunk);
    }
  }
  twins.expectSame();
  expect(added).toBeLessThan(size === 8 ? 3 : 8);
  // A new entry has no stamp, although its memory was used before.
  for (let key = 0; key < 12; key++) twins.delete(String(key));
  rewrite("i");
  for (let key = 0; key < 12; key++) {
    const stamp = newStamp();
    entries.versions.readStamp(entries.place(twins.state.find(Buffer.from(String(key)), 0, String(key).length)), stamp);
    expect(stamp).toEqual(newStamp());
  }
});
