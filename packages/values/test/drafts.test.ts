/** Real objects are the model: the same steps on drafts must show and leave the same. */
import { encodeState } from "@synod/machines/internal";
import { ByteReader, ByteWriter, DecodeError } from "@synod/wire";
import fc from "fast-check";
import { inspect } from "node:util";
import { expect, test, vi } from "vitest";
import { Change } from "../src/change.ts";
import { readValue, ValueWriter } from "../src/value-bytes.ts";
import { applyWriteSet, begin, bytesOf, copyOf, run, viewOf } from "./changes.ts";

const runs = { numRuns: 400, seed: 41 };

const newState = () => {
  const shared = { count: 0 };
  return {
    map: new Map<unknown, unknown>([
      ["a", shared],
      ["b", 2],
      [shared, [1]],
      [{ count: 1 }, { count: 2 }],
    ]),
    set: new Set<unknown>([1, shared, { count: 3 }, "b"]),
    list: [3, shared, 1, { count: 5 }] as unknown[],
    object: { a: shared, 7: 1, b: [] } as Record<string, unknown>,
    date: new Date(0),
    shared,
  };
};
type State = ReturnType<typeof newState>;

const keyOf = (state: State, number: number): unknown => ["a", "b", "c", 1, state.shared][number % 5];
const nameOf = (number: number): string => ["a", "b", "7", "3", "c"][number % 5] ?? "";
const valueOf = (state: State, number: number): unknown =>
  [number, state.shared, { inner: state.list }, new Map([[state.shared, state.date]]), state.list[0]][number % 5];

/** Changes an object that may have no other path than its position. */
const count = (found: unknown): unknown =>
  found instanceof Object && "count" in found ? (found.count = Number(found.count) + 1) : found;

const steps: ((state: State, one: number, other: number) => unknown)[] = [
  (state, key, value) => state.map.set(keyOf(state, key), valueOf(state, value)).size,
  (state, key) => [state.map.delete(keyOf(state, key)), state.map.has(keyOf(state, key))],
  (state, key) => state.map.get(keyOf(state, key)),
  (state, key) => (key % 4 === 0 ? state.map.clear() : [...state.map.values()]),
  (state) => [...state.map.keys()].slice(0, 1).map((key) => state.map.delete(key)),
  (state, key) => state.set.add(keyOf(state, key)).size,
  (state, key) => [state.set.delete(keyOf(state, key)), state.set.has(state.shared)],
  (state, value) => state.list.push(valueOf(state, value)),
  (state) => [state.list.pop(), state.list.includes(state.shared)],
  (state) => state.list.shift(),
  (state, value) => state.list.unshift(valueOf(state, value)),
  (state, at, count) => state.list.splice(at % 4, count % 3, valueOf(state, count)),
  (state, length) => (state.list.length = Math.min(state.list.length, length % 5)),
  (state) => state.list.reverse().length,
  (state) => (state.list = state.list.filter((each) => each !== 1)),
  (state, name, value) => (state.object[nameOf(name)] = valueOf(state, value)),
  (state, name) => [delete state.object[nameOf(name)], nameOf(name) in state.object],
  (state) => [Object.entries(state.object), { ...state.object }],
  (state) => (state.shared.count += 1),
  (state) => (state.shared = { count: state.shared.count }),
  (state, at) => count([...state.set][at % 4]),
  (state, at) => count([...state.map][at % 4]?.[at % 3]),
  (state, at) => count(state.list[at % 4]),
  (state, at) => state.map.set([...state.set][at % 4], [...state.map.keys()][at % 5]).size,
  (state, at) => state.set.delete([...state.set][at % 4]),
  (state, at) => state.set.add({ count: at, state }).size,
  (state, length) => state.list.splice(0, length % 6),
  (state, ms) => state.date.setTime(state.date.getTime() + ms),
];

const commands = fc.array(fc.array(fc.tuple(fc.nat(steps.length - 1), fc.nat(19), fc.nat(19)), { maxLength: 12 }), {
  maxLength: 6,
});

/** Contains the order of all entries, and which objects are the same. */
const textOf = (value: unknown): string => encodeState(copyOf(value));

test("commands see and leave the same with drafts as with the objects themselves", () => {
  const check = fc.property(commands, (all) => {
    const real = newState();
    const kept = newState();
    const loaded = copyOf(newState());
    for (const command of all) {
      const { draft, commit } = begin(kept);
      const before = encodeState(kept);
      for (const [step, one, other] of command) {
        expect(textOf(steps[step]?.(draft, one, other))).toBe(encodeState(steps[step]?.(real, one, other)));
      }
      expect(inspect(draft, { depth: 5, breakLength: Infinity })).toBe(
        inspect(real, { depth: 5, breakLength: Infinity }),
      );
      expect(encodeState(kept)).toBe(before);
      applyWriteSet(loaded, commit().writeSet);
      expect([encodeState(kept), encodeState(loaded)]).toEqual([encodeState(real), encodeState(real)]);
    }
  });
  fc.assert(check, runs);
});

test("a change on the views of another one is a savepoint", () => {
  const check = fc.property(commands, fc.array(fc.nat(2), { minLength: 6 }), (all, ways) => {
    const real = newState();
    const kept = newState();
    const outer = begin(kept);
    for (const [index, command] of all.entries()) {
      const way = ["direct", "nested", "discarded"][ways[index] ?? 0];
      const inner = begin(outer.draft);
      for (const [step, one, other] of command) {
        steps[step]?.(way === "direct" ? outer.draft : inner.draft, one, other);
        if (way !== "discarded") steps[step]?.(real, one, other);
      }
      if (way === "nested") inner.commit();
      expect(textOf(outer.draft)).toBe(encodeState(real));
    }
    expect(encodeState(kept)).toBe(encodeState(newState()));
    outer.commit();
    expect(encodeState(kept)).toBe(encodeState(real));
  });
  fc.assert(check, runs);
});

test("a write set of this release keeps its meaning", () => {
  const newRoot = () => ({ set: new Set([{ n: 1 }]), list: [1, 2, 3], date: new Date(0), bytes: Uint8Array.of(1, 2) });
  const command = (root: ReturnType<typeof newRoot>): void => {
    for (const member of root.set) Object.assign(member, { n: [member] });
    root.set.clear();
    root.list.splice(0, 1);
    root.list.push(4);
    root.date.setTime(5);
    root.bytes[1] = 6;
    Reflect.deleteProperty(root, "date");
  };
  const stored =
    "03210020000b04000000646174650422000b03000000736574200109000000000123010020020b010000006e020522000b040000006c6973742003090100000002200309040000000722000b0400000064617465200409050000000622000b0500000062797465732005090100000006010000000600010000002002";
  const real = newRoot();
  const loaded = newRoot();
  command(real);
  applyWriteSet(loaded, Buffer.from(stored, "hex"));
  expect(loaded).toEqual(real);
  expect(Buffer.from(run(newRoot(), command).writeSet).toString("hex")).toBe(stored);
});

test("a command that writes nothing has no write set, and a damaged write set gives a state or an error", () => {
  expect(run(newState(), (state) => [inspect(state), state.map.delete("none")]).writeSet).toHaveLength(0);
  const check = fc.property(commands, fc.nat(), fc.nat(40), (all, at, byte) => {
    const { writeSet } = run(newState(), (state) => all.flat().map(([step, ...two]) => steps[step]?.(state, ...two)));
    writeSet[at % writeSet.length] = byte;
    try {
      applyWriteSet(newState(), writeSet);
    } catch (failure) {
      expect([DecodeError, SyntaxError, TypeError].some((each) => failure instanceof each)).toBe(true);
    }
  });
  fc.assert(check, runs);
});

test("a path may be longer than the stack is deep", () => {
  type Link = { next?: Link; isLast?: true };
  const last: Link = {};
  let first = last;
  for (let left = 30_000; left > 0; left--) first = { next: first };
  run(first, (link) => {
    let found = link;
    while (found.next !== undefined) found = found.next;
    found.isLast = true;
  });
  expect(last).toEqual({ isLast: true });
});

test("many objects keep their identity and show no trace, also frozen ones", () => {
  const rows = Array.from({ length: 2000 }, (_, id) => (id % 2 === 0 ? { id } : Object.freeze({ id })));
  for (const twice of [viewOf([...rows, ...rows]), copyOf([...rows, ...rows])]) {
    expect(new Set(twice).size).toBe(rows.length);
    expect(twice.slice(rows.length)).toEqual(rows);
  }
  expect(rows.flatMap((row) => Reflect.ownKeys(row))).toHaveLength(rows.length);
});

test("a view that outlives its command refuses writes, and a later command stores a copy of it", () => {
  const kept = newState();
  const earlier = begin(kept);
  const { shared, list, map, set } = earlier.draft;
  earlier.commit();
  for (const write of [
    () => (shared.count = 1),
    () => list.pop(),
    () => list.shift(),
    () => map.clear(),
    () => set.add(0),
  ])
    expect(write).toThrow("belongs to a call that has ended");
  const ofQuery = viewOf(kept).shared;
  ofQuery.count = 9;
  run(kept, (state) => [state.list.push(shared, ofQuery), state.set.delete(shared), (state.shared.count = 2)]);
  expect([kept.shared, kept.list.slice(-2), kept.set.size]).toEqual([{ count: 2 }, [{ count: 0 }, { count: 9 }], 4]);
});

test("a snapshot contains nothing of the commands that run while it is written", () => {
  const check = fc.property(commands, (all) => {
    const kept = newState();
    const snapshot = new ValueWriter(kept);
    const writer = new ByteWriter();
    for (const command of all) {
      snapshot.write(writer, writer.length + 15);
      const { draft, commit } = begin(kept);
      for (const [step, one, other] of command) steps[step]?.(draft, one, other);
      commit((object) => snapshot.preserve(object));
    }
    snapshot.write(writer, Infinity);
    expect(encodeState(readValue(new ByteReader(writer.view())))).toBe(encodeState(newState()));
  });
  fc.assert(check, runs);
});

const setMethods = ["intersection", "isSubsetOf", "isSupersetOf", "isDisjointFrom"];
const call = (set: object, method: string, other: unknown): unknown => Reflect.get(set, method).call(set, other);

test.each([...setMethods, "union", "difference", "symmetricDifference"])("%s answers as for a real set", (method) => {
  const members = fc.array(fc.nat(5), { maxLength: 6 });
  const check = fc.property(members, members, (own, others) => {
    const draft = viewOf(new Set(own));
    const expected = textOf(call(new Set(own), method, new Set(others)));
    for (const other of [new Set(others), new Map(others.map((each) => [each, "value"])), viewOf(new Set(others))])
      expect(textOf(call(draft, method, other))).toBe(expected);
  });
  fc.assert(check, runs);
});

test.each(setMethods)("%s does not read a large set for a few members", (method) => {
  const change = new Change([new Set(Array.from({ length: 1000 }, (_, index) => index))]);
  const draft = change.root(0);
  const view = vi.spyOn(change, "view");
  call(draft, method, new Set([1, -1]));
  expect(view.mock.calls.length).toBeLessThan(10);
});

test("console.log shows a cycle, and each change of a draft", () => {
  const newCycle = () => {
    const state = { list: [] as unknown[], map: new Map<number, unknown>(), bare: Object.create(null) };
    state.map.set(state.list.push(state), state.list);
    return state;
  };
  const shown = (state: ReturnType<typeof newCycle>) =>
    [1, 2].map((count) => ((state.bare.count = count), inspect(state, { depth: null })));
  expect(shown(viewOf(newCycle()))).toEqual(shown(newCycle()));
  expect(inspect(viewOf([1]), { customInspect: false })).toContain("use console.log");
});

test("a key that a snapshot would lose is refused", () => {
  const { list, object } = viewOf(newState());
  expect(() => (list[-1] = 1)).toThrow(TypeError);
  expect(() => Object.assign(object, { [Symbol("id")]: 1 })).toThrow(TypeError);
});

test("a value that is not plain data leaves the state unchanged", () => {
  const kept = { count: 0, list: [] as unknown[] };
  const { draft, commit } = begin(kept);
  draft.count = 1;
  draft.list.push({ deep: [new URL("http://example.com")] });
  expect(() => commit()).toThrow("an instance of URL cannot be stored or sent");
  expect(kept).toEqual({ count: 0, list: [] });
});

test("the state shares no object with the user's code, and a key cannot reach a prototype", () => {
  const constant = { count: 0 };
  const kept = { bytes: Uint8Array.of(1), byName: {} as Record<string, { count: number }> };
  for (const step of [0, 1]) {
    const { draft, commit } = begin(kept);
    const { byName, bytes } = draft;
    (byName["__proto__"] ??= constant).count += step;
    bytes[0] = 5 + step;
    commit();
  }
  expect([constant, Object.entries(kept.byName), kept.bytes]).toEqual([
    { count: 0 },
    [["__proto__", { count: 1 }]],
    Uint8Array.of(6),
  ]);
});

test("any value comes back from its bytes, and any bytes give a value or an error", () => {
  const all = {
    withMap: true,
    withSet: true,
    withDate: true,
    withBigInt: true,
    withNullPrototype: true,
    stringUnit: "binary",
  } as const;
  const check = fc.property(fc.anything(all), fc.nat(), fc.nat(255), (value, at, byte) => {
    expect(textOf([value, "\ud800"])).toBe(encodeState([value, "\ud800"]));
    const damaged = bytesOf(value);
    damaged[at % damaged.length] = byte;
    try {
      readValue(new ByteReader(damaged));
    } catch (failure) {
      expect([DecodeError, SyntaxError, TypeError].some((each) => failure instanceof each)).toBe(true);
    }
  });
  fc.assert(check, runs);
});

test("an array has holes where its elements were removed or skipped, and cannot grow without limit", () => {
  const kept = [1, 2, 3];
  const { draft, commit } = begin(kept);
  const list = draft;
  list.length = 2;
  list.length = 4;
  Reflect.deleteProperty(list, 0);
  expect(() => (list[5 + 2 ** 20] = 1)).toThrow(RangeError);
  commit();
  expect(kept).toStrictEqual(Object.assign([], { 1: 2, length: 4 }));
});

test("bytes change only with the commit, and a set can be cleared", () => {
  const kept = { bytes: Uint8Array.of(1, 2), set: new Set([1]) };
  const { draft, commit } = begin(kept);
  draft.bytes[1] = 3;
  draft.set.clear();
  expect(kept).toEqual({ bytes: Uint8Array.of(1, 2), set: new Set([1]) });
  commit();
  expect(kept).toEqual({ bytes: Uint8Array.of(1, 3), set: new Set() });
});

test("the state has copies of new dates and bytes", () => {
  const date = new Date(0);
  const bytes = Uint8Array.of(0);
  const kept = [] as unknown[];
  const { draft, commit } = begin(kept);
  draft.push(date, bytes);
  commit();
  date.setTime(1);
  bytes[0] = 1;
  expect(kept).toEqual([new Date(0), Uint8Array.of(0)]);
});
