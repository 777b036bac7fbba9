import type { StateRequest } from "@synod/executor/internal";
import { defineMachine, table } from "@synod/machines";
import { describe, expect, test } from "vitest";
import { fromReadableJson, indentedJson, toReadableJson } from "../src/inspection/readable-json.ts";
import { testCluster } from "../src/testing/index.ts";

const box = defineMachine(import.meta, {
  name: "box",
  version: 3,
  initial: (): { value: unknown } => ({ value: undefined }),
  commands: {
    set: (state, value: unknown) => void (state.value = value),
    drop: (state, key: number) => state.value instanceof Map && state.value.delete(key),
    assign: (state, more: object) => void Object.assign(Object(state.value), more),
    later: (_, _input: undefined, { after }): void => void after(1000).set(0),
  },
  queries: { get: (state) => state.value },
});

async function holding(value: unknown) {
  const cluster = testCluster({ machines: [box] });
  await cluster.inspect().call("box", "set", value);
  const read = (path: NonNullable<StateRequest["path"]>, from = 0, limit = 100) =>
    cluster.inspect().state("box", { path: ["value", ...path], from, limit });
  return { cluster, read, [Symbol.asyncDispose]: () => cluster.close() };
}

const numbers = (count: number): number[] => Array.from({ length: count }, (_, index) => index);

describe("machines", () => {
  test("are listed and called by name, but built-in ones are only read", async () => {
    await using cluster = testCluster({ machines: [box] });
    const inspector = cluster.inspect();
    expect(await inspector.state("box")).toMatchObject({ kind: "object", size: 1 });
    await inspector.call("box", "set", 7n);
    await inspector.call("box", "later");
    expect(await inspector.call("box", "get")).toBe(7n);
    const [first, ...others] = await inspector.machines();
    expect(first).toMatchObject({ name: "box", version: 3, timers: 1, queries: ["get"], isBuiltIn: false });
    expect(others.map(({ isBuiltIn }) => isBuiltIn)).toEqual([true, true, true]);
    await expect(inspector.call("box", "sett")).rejects.toThrow("did you mean set?");
    await expect(inspector.call("synod/queues", "work", {})).rejects.toThrow("built in");
  });

  test("without code can be read, and run again when it is back", async () => {
    await using held = await holding(
      new Map([
        [1, "one"],
        [2, "two"],
      ]),
    );
    const { cluster, read } = held;
    await cluster.clientOf(box).drop(1);
    await cluster.restart({ machines: [] });
    expect((await cluster.inspect().machines())[0]).toMatchObject({ name: "box", version: 3, commands: [] });
    expect((await read([]))?.entries).toEqual([{ key: 2, kind: "string", size: 3, value: "two" }]);
    await expect(cluster.inspect().call("box", "get")).rejects.toThrow("no running node has its code");
    await cluster.restart({ machines: [box] });
    expect(await cluster.inspect().call("box", "drop", 2)).toBe(true);
  });
});

const hall = defineMachine(import.meta, {
  name: "hall",
  version: 1,
  tables: { seats: table<{ line: number; seat: number }>()({ key: ["line", "seat"], indexes: { bySeat: ["seat"] } }) },
  commands: { add: ({ seats }, at: number) => seats.insert({ line: Math.floor(at / 3), seat: at % 3 }) },
});

test("a table is listed and read in pages, also without its code", async () => {
  await using cluster = testCluster({ machines: [hall] });
  await Promise.all(numbers(7).map((at) => cluster.clientOf(hall).add(at)));
  await cluster.restart({ machines: [] });
  const inspector = cluster.inspect();
  expect((await inspector.machines())[0]?.tables).toMatchObject([
    { name: "seats", rows: 7, key: ["line", "seat"], indexes: [{ name: "bySeat", isReady: true }] },
  ]);
  const first = await inspector.rows("hall", "seats", { prefix: [1], limit: 2 });
  expect(first?.rows).toEqual([0, 1].map((seat) => ({ line: 1, seat })));
  const second = await inspector.rows("hall", "seats", { prefix: [1], after: first?.next });
  expect(second).toEqual({ rows: [{ line: 1, seat: 2 }], next: undefined });
  expect(await inspector.rows("hall", "stairs")).toBeUndefined();
});

describe("a state", () => {
  test.each([
    ["array", numbers(25)],
    ["set", new Set(numbers(25))],
    ["map", new Map(numbers(25).map((each) => [`key${each}`, each]))],
    ["object", Object.fromEntries(numbers(25).map((each) => [`key${each}`, each]))],
  ])("has pages of an %s, in any order", async (kind, value) => {
    await using held = await holding(value);
    for (const from of [0, 10, 10, 20, 5, 30]) {
      const page = await held.read([], from, 10);
      expect(page).toMatchObject({ kind, size: 25, next: from < 15 ? from + 10 : undefined });
      expect(page?.entries.map((entry) => entry.value)).toEqual(numbers(25).slice(from, from + 10));
    }
  });

  test("continues a map at its next key, whatever was deleted meanwhile", async () => {
    await using held = await holding(new Map(numbers(6).map((each) => [each, each])));
    const first = await held.read([], 0, 2);
    for (const key of [0, 2]) await held.cluster.clientOf(box).drop(key);
    expect((await held.read([], first?.next, 2))?.entries.map(({ key }) => key)).toEqual([3, 4]);
  });

  test("does not continue an object with the keys that it had long ago", async () => {
    await using held = await holding({ a: 1, b: 2 });
    await held.read([], 0, 1);
    await held.cluster.clientOf(box).assign({ c: 3 });
    await held.cluster.advance(60_000);
    expect(await held.read([], 1)).toMatchObject({ size: 3, entries: [{ key: "b" }, { key: "c" }] });
  });

  test("has a key for each entry that leads to it", async () => {
    const keys = ["1", 1, -2.5, "#0", "", "x".repeat(1000), { a: 1 }, 5n, null, NaN, "#7"];
    await using held = await holding(new Map(keys.map((key, index) => [key, index])));
    const { entries = [] } = (await held.read([])) ?? {};
    const pages = await Promise.all(entries.map(({ key }) => held.read([key])));
    expect(pages.map((page) => page?.value)).toEqual(numbers(keys.length));
    expect(entries[6]?.mapKey?.value).toEqual({ a: 1 });
    expect((await held.read(["-2.5"]))?.value).toBe(2);
    for (const path of [["missing"], ["#99"], ["#1"], ["##6"], [1, "length"], ["__proto__"]])
      expect(await held.read(path)).toBeUndefined();
  });

  test("is searched by value, never by position", async () => {
    const set = new Set([1, "0", 7n, new Date(5), { a: [Uint8Array.of(1)] }]);
    await using held = await holding({ set, map: new Map([[{ a: 1 }, "one"]]), array: ["x"] });
    const find = (name: string, ...anyOf: unknown[]) => held.read([name, { anyOf }]);
    for (const member of [1, "0", 7n, new Date(5)]) expect((await find("set", 0, member))?.value).toEqual(member);
    expect(await find("set", { a: [Uint8Array.of(1)] })).toMatchObject({ kind: "object" });
    expect(await find("set", 2, "1", new Date(6), { a: [Uint8Array.of(2)] }, {})).toBeUndefined();
    expect((await find("map", { a: 1 }))?.value).toBe("one");
    expect(await find("map", "#0", 0)).toBeUndefined();
    expect((await find("array", "length", 0))?.value).toBe("x");
  });

  test("has only a summary of what is large or contains itself, and long strings in parts", async () => {
    const ring: unknown[] = [];
    ring.push(ring);
    const text = "ab".repeat(50_000);
    await using held = await holding({ ring, text, small: { at: new Date(0) } });
    expect((await held.read([]))?.entries).toStrictEqual([
      { key: "ring", kind: "array", size: 1 },
      { key: "text", kind: "string", size: 100_000 },
      { key: "small", kind: "object", size: 1, value: { at: new Date(0) } },
    ]);
    const first = await held.read(["text"]);
    expect([first?.value, (await held.read(["text"], first?.next))?.value].join("")).toBe(text);
    await expect(held.read([], 0, 1001)).rejects.toThrow("limit: expected a whole number from 1 to 1000");
  });
});

test("queues are listed in pages, with the time that their next job has waited for a worker", async () => {
  await using cluster = testCluster();
  await Promise.all(numbers(300).map((each) => cluster.queue(`queue${each}`).add(0)));
  await cluster.queue("mails").add(0, { delayMs: 1000 });
  await cluster.workflow("flow").start(0);
  expect((await cluster.inspect().queues())[0]).toMatchObject({
    name: "mails",
    delayed: 1,
    oldestWaitingMs: undefined,
  });
  await cluster.advance(5000);
  const queues = await cluster.inspect().queues();
  expect(queues).toHaveLength(301);
  expect(queues.slice(0, 2)).toMatchObject([{ waiting: 1, oldestWaitingMs: 4000 }, { oldestWaitingMs: 5000 }]);
  expect(await cluster.inspect().workflows()).toMatchObject([{ name: "flow", counts: { running: 1 } }]);
});

test("runs are listed from the newest", async () => {
  await using cluster = testCluster();
  const flow = cluster.workflow("flow");
  await Promise.all(numbers(600).map((each) => flow.start(0, { id: String(each) })));
  // They have started in one millisecond, and keep their places when their states change.
  for (const id of ["7", "300"]) await flow.cancel(id);
  const runs = await Array.fromAsync(flow.list({ isNewestFirst: true }));
  expect(runs.map(({ id }) => Number(id))).toEqual(numbers(600).toReversed());
});

test("a wait that has timed out differs from one that got its signal", async () => {
  await using cluster = testCluster();
  const flow = cluster.workflow("flow", (run) => run.waitFor("go", { timeoutMs: 1000 }));
  for (const id of ["early", "late"]) await flow.start(undefined, { id });
  await flow.signal("early", "go", false);
  await cluster.advance(2000);
  expect((await flow.get("early"))?.steps).toMatchObject([{ isTimedOut: false }]);
  expect((await flow.get("late"))?.steps).toMatchObject([{ isTimedOut: true }]);
});

test("a run no longer waits for a signal that has arrived, even if no instance has taken it", async () => {
  await using cluster = testCluster();
  const flow = cluster.workflow("flow", (run) => Promise.all([run.waitFor("go"), run.waitFor("other")]));
  await flow.start(undefined, { id: "ada" });
  await cluster.advance(1000);
  await flow.close();
  await flow.signal("ada", "go", true);
  expect(await flow.get("ada")).toMatchObject({ state: "running", waitsFor: [{ name: "other" }] });
});

describe("the JSON form", () => {
  test("gives plain data back", () => {
    const shared = { $set: 1 };
    const data = [new Map([[shared, new Set([1n])]]), shared, new Date(5), new Uint8Array([0, 255]), NaN, undefined];
    expect(fromReadableJson(JSON.parse(JSON.stringify(toReadableJson(data))))).toStrictEqual(data);
    expect(() => fromReadableJson({ $date: "soon" })).toThrow("$date: expected a time");
  });

  test("stays small for data that refer to themselves, repeat themselves, or are very deep", () => {
    const ring: { next?: unknown } = {};
    ring.next = ring;
    expect(toReadableJson({ ring })).toEqual({ ring: { next: { $ref: ["ring"] } } });
    const doubled = numbers(60).reduce<unknown>((inner) => [inner, inner], 0);
    expect(JSON.stringify(toReadableJson(doubled))).toContain("$ref");
    const deep = numbers(50_000).reduce<unknown>((inner) => [inner], 0);
    expect(JSON.stringify(toReadableJson(deep))).toContain("$tooDeep");
  });

  test("is indented unless that would be most of it", () => {
    expect(indentedJson({ a: [1] }, 2)).toBe(JSON.stringify({ a: [1] }, undefined, 2));
    const deep = toReadableJson(numbers(490).reduce<unknown>((inner) => [inner], numbers(5000)));
    expect(indentedJson(deep, 2)).toBe(JSON.stringify(deep));
  });

  test("ends soon after the length that is wanted, and is right until there", () => {
    const ring: unknown[] = [];
    for (let count = 0; count < 1000; count++) ring.push(ring);
    const data = { ["k".repeat(1000)]: ring, more: new Map([[1, new Set(numbers(1000))]]) };
    const text = JSON.stringify(toReadableJson(data, 5000));
    expect(text.length).toBeLessThan(7000);
    expect(text.slice(0, 5000)).toBe(JSON.stringify(toReadableJson(data)).slice(0, 5000));
  });

  test.each([
    ["bytes", new Uint8Array(10_000)],
    ["a string", ["x".repeat(10_000)]],
    ["a name", { ["x".repeat(10_000)]: 0 }],
    ["a bigint", [10n ** 10_000n]],
  ])("stays small for data that repeat an object with long %s", (_, long) => {
    expect(JSON.stringify(toReadableJson(numbers(300).map(() => long))).length).toBeLessThan(2_000_000);
  });
});
