/** A command costs what it touches. These tests count the accesses to the state instead of measuring time. */
import { ByteWriter } from "@synod/wire";
import { describe, expect, test, vi } from "vitest";
import { ValueWriter } from "../src/value-bytes.ts";
import { begin, run } from "./changes.ts";

type Entry = { count: number };
type State = { map: Map<number, Entry>; object: Record<string, Entry>; array: Entry[] };

const uses: Record<string, (state: State) => unknown> = {
  "a Map": ({ map }) => [Object.assign(map.get(5) ?? {}, { count: map.size }), map.set(-1, { count: 0 }).delete(6)],
  "the first entry of a Map": ({ map }) => map.values().next().value,
  "an object": ({ object }) => [Object.assign(object["k5"] ?? {}, { count: 1 }), (object["new"] = { count: 0 })],
  "an array": ({ array }) => [Object.assign(array[5] ?? {}, { count: 1 }), array.pop(), array.push({ count: 0 })],
  "the first element of an array": ({ array }) => array.shift(),
};

/** How often a command reaches into the state. Listing a collection counts once for each entry. */
function accesses(size: number, command: (state: State) => unknown, isDuringBase = false): number {
  let count = 0;
  const counted = <Target extends object>(target: Target, weight: number): Target =>
    new Proxy(target, {
      getPrototypeOf: () => (count++, Object.getPrototypeOf(target)),
      ownKeys: () => ((count += weight), Reflect.ownKeys(target)),
      get(_target, key) {
        count += key === "forEach" || key === Symbol.iterator ? weight : 1;
        const value: unknown = Reflect.get(target, key);
        return typeof value === "function" && key !== "constructor" ? value.bind(target) : value;
      },
    });
  const entries = (): Entry[] => Array.from({ length: size }, () => counted({ count: 0 }, 1));
  const state: State = {
    map: counted(new Map(entries().entries()), size),
    object: counted(Object.fromEntries(entries().map((entry, id) => [`k${id}`, entry])), size),
    array: counted(entries(), size),
  };
  const base = new ValueWriter(state);
  const writer = new ByteWriter();
  // The base has read the three collections, but not all of their entries.
  if (isDuringBase) base.write(writer, 40 * size);
  count = 0;
  const { draft, commit } = begin(state);
  command(draft);
  commit(isDuringBase ? (object) => base.preserve(object) : undefined);
  return count;
}

describe.each(Object.entries(uses))("a command that uses %s", (_name, use) => {
  test("touches as much of a large state as of a small one", () => {
    expect(accesses(10, use)).toBeGreaterThan(0);
    expect(accesses(1000, use)).toBe(accesses(10, use));
  });

  test("does not copy a collection that a base has read already", () => {
    expect(accesses(5000, use, true)).toBeLessThan(100);
  });
});

test("a command that changes each member of a set reads the set a fixed number of times", () => {
  const set = new Set(Array.from({ length: 500 }, () => ({ count: 0 })));
  const passes = vi.spyOn(set, "keys");
  run(set, (members) => members.forEach((member) => (member.count += 1)));
  expect([passes.mock.calls.length, [...set].every(({ count }) => count === 1)]).toEqual([2, true]);
});
