/** Code that does not know about views gets the right result from them, or an error. */
import { inspect, isDeepStrictEqual } from "node:util";
import { serialize } from "node:v8";
import { runInThisContext } from "node:vm";
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { run, viewOf } from "./changes.ts";

describe.each<[string, (content: number) => object]>([
  ["an object", (content) => ({ inner: { content } })],
  ["an object with the key constructor", (content) => ({ constructor: content })],
  ["an object without a prototype", (content) => Object.assign(Object.create(null), { content })],
  ["an array", (content) => [[content]]],
  ["a map", (content) => new Map([["key", { content }]])],
  ["a map with objects as keys", (content) => new Map([1, 2, 3].map((id) => [{ id }, content]))],
  ["a set", (content) => new Set([content])],
  ["a set of objects", (content) => new Set([1, 2, 3].map((id) => ({ id, content })))],
])("the view of %s", (_what, make) => {
  test("is compared by its contents, in both orders", () => {
    for (const other of [1, 2]) {
      const pairs = [make(other), viewOf(make(other))].flatMap((each) => [
        [viewOf(make(1)), each],
        [each, viewOf(make(1))],
      ]);
      expect(pairs.map(([left, right]) => isDeepStrictEqual(left, right))).toEqual(pairs.map(() => other === 1));
    }
  });

  test("cannot be cloned into something else", () => {
    expect(() => structuredClone(viewOf(make(1)))).toThrow("could not be cloned");
    expect(() => serialize(viewOf(make(1)))).toThrow("could not be cloned");
  });

  test("is shown like the value itself", () => {
    expect([inspect(viewOf(make(1))), JSON.stringify(viewOf(make(1)))]).toEqual([
      inspect(make(1)),
      JSON.stringify(make(1)),
    ]);
  });
});

test("the comparison of a package sees the class of a view, and the user's own function does not", () => {
  const source = "(function equal(one, other) { return one.constructor === other.constructor; })";
  const answerIn = (filename: string): unknown => runInThisContext(source, { filename })({}, viewOf({}));
  expect(["/app/node_modules/deep/index.js", "/app/shop.js"].map(answerIn)).toEqual([true, false]);
});

test.each(Object.getOwnPropertyNames(Object.prototype))("%s is an ordinary key", (word) => {
  const kept = { counts: {} as Record<string, number>, users: {} as Record<string, { visits: number }> };
  for (const isKnown of [false, true]) {
    run(kept, ({ counts, users }) => {
      expect([word in counts, Object.hasOwn(users, word)]).toEqual([isKnown, isKnown]);
      counts[word] = (counts[word] ?? 0) + 1;
      (users[word] ??= { visits: 0 }).visits += 1;
      expect([String(counts), `${users}`]).toEqual(["[object Object]", "[object Object]"]);
    });
  }
  expect(JSON.stringify(kept)).toBe(`{"counts":{"${word}":2},"users":{"${word}":{"visits":2}}}`);
});

test("zod parses views", () => {
  const value = { byName: { a: 1 }, list: [{ id: 1 }], map: new Map([["a", 1]]), set: new Set([1]) };
  const schema = z.strictObject({
    byName: z.record(z.string(), z.number()),
    list: z.array(z.object({ id: z.number() })),
    map: z.map(z.string(), z.number()),
    set: z.set(z.number()),
  });
  expect(schema.parse(viewOf(value))).toEqual(value);
});

test("built-in code sees the entries of a map or set, not what it really contains", () => {
  const map = viewOf(new Map([["a", 1]]));
  const set = viewOf(new Set([1, 2]));
  const withReal = (method: string): unknown => Reflect.get(Set.prototype, method).call(new Set([2, 3]), set);
  expect([new Map(map), Object.fromEntries(map), [...map]]).toEqual([new Map([["a", 1]]), { a: 1 }, [["a", 1]]]);
  expect([new Set(set), Array.from(set), [...set]]).toEqual([new Set([1, 2]), [1, 2], [1, 2]]);
  expect(["union", "intersection", "difference", "symmetricDifference", "isDisjointFrom"].map(withReal)).toEqual([
    new Set([2, 3, 1]),
    new Set([2]),
    new Set([3]),
    new Set([3, 1]),
    false,
  ]);
});

test("no method of a map or set is inherited, and a property that would be lost is refused", () => {
  for (const real of [new Map(), new Set()]) {
    const names = Object.getOwnPropertyNames(Object.getPrototypeOf(real));
    expect(Object.getOwnPropertyNames(Object.getPrototypeOf(viewOf(real)))).toEqual(expect.arrayContaining(names));
    expect(() => Object.assign(viewOf(real), { key: 1 })).toThrow(TypeError);
  }
});

test("an iterator goes on after a loop has ended early", () => {
  for (const real of [[1, 2, 3], new Set([1, 2, 3]), new Map([1, 2, 3].entries())]) {
    const iterator = viewOf(real).values();
    const [first] = iterator;
    expect([first, ...iterator]).toEqual([1, 2, 3]);
  }
});
