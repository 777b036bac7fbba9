import fc from "fast-check";
import { expect, test } from "vitest";
import { decodeState, encodeState } from "../src/internal.ts";

const copyOf = <State>(state: State): State => decodeState(encodeState(state));

const withSparse: unknown[] = [1, undefined];
withSparse[4] = "last";

test.each<[string, unknown]>([
  ["a number that JSON cannot represent", [NaN, Infinity, -Infinity, -0, 0, 12n]],
  ["undefined", { a: undefined, b: [undefined] }],
  ["an array with holes", withSparse],
  ["an array with a key of its own", Object.assign([1, 2], { total: 3 })],
  [
    "maps and sets of objects",
    new Map<unknown, unknown>([
      [{ a: 1 }, new Set([new Map(), "x"])],
      [NaN, null],
    ]),
  ],
  ["a date, and one that is none", [new Date(5), new Date(NaN)]],
  ["an object without a prototype", Object.assign(Object.create(null), { constructor: 1 })],
  ["a key __proto__", JSON.parse('{"__proto__":{"a":1}}')],
  ["what looks like a reference", [["0"], [0], ["NaN"], [1, 2], "state/1"]],
  ["a text alone", "x"],
])("%s are restored unchanged", (_what, state) => {
  const copy = copyOf(state);
  expect(copy).toStrictEqual(state);
  expect(encodeState(copy)).toBe(encodeState(state));
});

test("any plain data is restored unchanged, with the keys in their order", () => {
  const anything = fc.anything({
    withMap: true,
    withSet: true,
    withDate: true,
    withBigInt: true,
    withNullPrototype: true,
    withSparseArray: true,
  });
  fc.assert(
    fc.property(anything, (state) => {
      const copy = copyOf(state);
      expect(copy).toStrictEqual(state);
      expect(encodeState(copy)).toBe(encodeState(state));
    }),
  );
});

test("an object in several places is restored as one object, also if it contains itself", () => {
  const shared = { n: 0 };
  const state = { first: shared, list: [shared], self: {} };
  state.self = state;
  const copy = copyOf(state);
  expect(copy.list[0]).toBe(copy.first);
  expect(copy.self).toBe(copy);
});

test("the depth of a state does not matter", () => {
  let state: unknown = "bottom";
  for (let level = 0; level < 200_000; level++) state = { next: state };
  let copy = copyOf(state);
  let levels = 0;
  for (; typeof copy === "object"; levels++) copy = Object(copy).next;
  expect([copy, levels]).toEqual(["bottom", 200_000]);
});

class Account {
  cents = 5;
}

class Totals extends Map<string, number> {
  get total(): number {
    return [...this.values()].reduce((sum, each) => sum + each, 0);
  }
}

const computed = {
  get total(): number {
    return 5;
  },
};

test.each<[string, unknown]>([
  ["state.accounts.ann is an object of its own kind (Account)", { accounts: new Map([["ann", new Account()]]) }],
  ["state.0.close is a function", [{ close: () => undefined }]],
  ["state is an object of its own kind (Totals)", new Totals()],
  ["state is an object of its own kind (Map)", Object.assign(new Map(), { total: 5 })],
  ["state.a.total is computed", { a: computed }],
  ["state.Symbol(x) is hidden", { [Symbol("x")]: 5 }],
  ["state is a symbol", Symbol("x")],
])("a value that is not plain data is refused with its place: %s", (message, state) => {
  expect(() => encodeState(state)).toThrow(
    new TypeError(`a state must be plain data, so that a snapshot can contain it: ${message}`),
  );
});

test.each([
  ['{"ann":5}', "expected"],
  ["[0,1,2]", 'expected "state/1", got 0'],
  ["", "expected"],
  ['["state/1",[3]]', "expected one of 0 objects, got 3"],
  ['["state/1",[0],["thing"]]', 'expected a kind of object, got "thing"'],
])("text that does not describe a state is refused: %s", (text, message) => {
  expect(() => decodeState(text)).toThrow(message);
  expect(() => decodeState(text)).toThrow(expect.objectContaining({ name: "DecodeError" }));
});

test("a state keeps its bytes, and a Buffer stays one", () => {
  const state = [Buffer.of(0, 200), Uint8Array.of(255)];
  expect(decodeState(encodeState(state))).toStrictEqual(state);
});
