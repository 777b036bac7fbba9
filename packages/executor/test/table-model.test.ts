/** Random commands, ranges, cursors and deploys, compared with an array. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { defineMachine, table } from "@synod/machines";
import { MemoryRows } from "@synod/rows";
import { SqliteRows } from "@synod/rows/sqlite";
import { Randomness } from "@synod/world/internal";
import { expect, onTestFinished, test } from "vitest";
import { oneExecutor } from "./one-executor.ts";

type Value = null | undefined | boolean | number | bigint | Date | string;
type Row = Record<string, Value>;
type Write = readonly ["insert" | "put" | "update" | "delete", Row];

const values: readonly Value[] = [
  ...[undefined, null, false, true, -Infinity, -2.5, -1e-300, -0, 0, 1, 256, 2 ** 53, Infinity],
  ...[-(2n ** 70n), -256n, -255n, -16n, -15n, -1n, 0n, 15n, 16n, 2n ** 70n, new Date(-5), new Date(0), new Date(1e12)],
  ...[
    "",
    "\0",
    "\0\0",
    "\x01",
    "a",
    "a\0",
    "a\0b",
    "ab",
    "\x7f",
    "é",
    "ÿ",
    "\u3fff",
    "\u4000",
    "\ud800",
    "😀",
    "\uffff",
  ],
];
const key = ["group", "id"];
const indexChoices = [["kind"], ["kind", "value"], ["value"], ["value", "kind"]];

function compare(one: Value, other: Value): number {
  const rank = (value: Value) =>
    ["undefined", "boolean", "number", "bigint", "object", "string"].indexOf(typeof (value ?? undefined));
  return rank(one) - rank(other) || Number((one ?? 0) > (other ?? 0)) - Number((one ?? 0) < (other ?? 0));
}

/** By as many fields as there are values. */
function compareTo(row: Row, fields: readonly string[], others: readonly Value[]): number {
  return others.map((other, at) => compare(row[fields[at] ?? ""], other)).find((order) => order !== 0) ?? 0;
}

const valuesOf = (row: Row, fields: readonly string[]) => fields.map((field) => row[field]);
const nextKind = (row: Row) => (Number(row.kind) + 1) % 3;

function define(version: number, indexes: object, migrate: object) {
  const rangesOf = (rows: object, index: string) => Object(index === "" ? rows : Reflect.get(rows, index));
  return defineMachine(import.meta, {
    name: "model",
    version,
    tables: { rows: table<Row>()({ key, indexes, unique: { byName: ["name"] }, migrate } as never) },
    commands: {
      write(state, { writes, fails }: { writes: readonly Write[]; fails: boolean }) {
        const { rows } = Object(state);
        const outcomes = writes.map(([method, row]) => {
          try {
            return method === "insert" || method === "put" ? rows[method](row) : rows[method](valuesOf(row, key), row);
          } catch (failure) {
            if (Object(failure).name === "IndexNotReady") throw failure;
            return Object(failure).name;
          }
        });
        if (fails) throw new Error("undone");
        return [outcomes, rows.count()];
      },
    },
    queries: {
      read({ rows }, { index, prefix, range, limit, after }: Record<string, never>) {
        const ranges = rangesOf(rows, index ?? "");
        const page = ranges.page(prefix, { ...Object(range), limit, after });
        return { page, count: ranges.count(prefix, range), all: [...ranges.rows(prefix, range)] };
      },
      named: (state, name: string) => Object(state).rows.byName.get([name]),
    },
  });
}

function written(rows: Row[], [method, given]: Write): unknown {
  const at = rows.findIndex((row) => row.id === given.id && compare(row.group, given.group) === 0);
  if (method === "delete") return at >= 0 && rows.splice(at, 1).length > 0;
  if (method === "update" && at < 0) return "RowNotFound";
  const row = method === "update" ? { ...rows[at], ...given } : given;
  const isTaken = typeof row.name === "string" && rows.some(({ name }, other) => other !== at && name === row.name);
  if (isTaken || (method === "insert" && at >= 0)) return "DuplicateKey";
  return (rows[at < 0 ? rows.length : at] = row);
}

function onDisk(): SqliteRows {
  const folder = mkdtempSync(join(tmpdir(), "synod-tables-"));
  const store = new SqliteRows(folder);
  onTestFinished(() => (store.close(), rmSync(folder, { recursive: true })));
  return store;
}

test.each([
  { seed: 1, size: 30, steps: 600, place: "memory" },
  { seed: 2, size: 300, steps: 200, place: "SQLite" },
  // So many rows are not converted or indexed at once.
  { seed: 3, size: 1500, steps: 120, place: "memory" },
])("a table of about $size rows in $place agrees with an array", ({ seed, size, steps, place }) => {
  const random = new Randomness(seed);
  const pick = <Item>(items: readonly Item[]) => items[random.integer(0, items.length - 1)] as Item;
  let version = 1;
  let indexes: Record<string, string[]> = { first: ["kind", "value"], second: ["value"] };
  let migrate = {};
  const store = place === "memory" ? new MemoryRows(place) : onDisk();
  const node = oneExecutor(define(version, indexes, migrate), [], { store, cacheBytes: 2000 });
  // Each look at the clock takes time, so a turn converts only some rows.
  let steadyMs = 0;
  Object.defineProperty(node.clocks, "steadyMs", { get: () => (steadyMs += 0.1) });
  const some = (field: string): Value => {
    if (field === "group") return pick(["a", "a\0", 7n]);
    if (field === "name") return random.chance(0.7) ? pick([null, undefined]) : `n${random.integer(0, size)}`;
    return field === "value" ? pick(values) : random.integer(0, field === "id" ? size / 2 : 2);
  };
  const someRow = (fields: readonly string[]): Row => Object.fromEntries(fields.map((field) => [field, some(field)]));
  const someWrite = (method: Write[0] = pick(["insert", "put", "update", "delete"])): Write => [
    method,
    someRow([...key, ...(method === "update" ? [pick(["kind", "value", "name"])] : ["kind", "value", "name"])]),
  ];
  let rows: Row[] = [];
  let isFilling = false;
  const unlessFilling = (check: () => void): void => {
    try {
      check();
    } catch (failure) {
      if (Object(failure).name !== "IndexNotReady" || !isFilling) throw failure;
    }
  };
  const write = (writes: readonly Write[]): void => {
    const next = [...rows];
    const answer = node.command("write", { writes });
    expect(answer).toEqual([writes.map((each) => written(next, each)), next.length]);
    rows = next;
  };
  const newReader = () => {
    const index = pick(["", "first", "second", "byName"]);
    const own = index === "" ? key : (indexes[index] ?? ["name"]);
    const prefix = own.slice(0, random.integer(0, own.length)).map(some);
    const bound = () =>
      random.chance(0.3) && prefix.length < own.length
        ? own.slice(prefix.length, random.integer(prefix.length + 1, own.length)).map(some)
        : undefined;
    const range = { from: bound(), to: bound(), reverse: random.chance(0.5) };
    return {
      index,
      fields: [...own, ...key],
      prefix,
      range,
      after: undefined as unknown,
      last: undefined as Row | undefined,
    };
  };
  let reader = newReader();
  const read = (): void => {
    const { index, fields, prefix, range, after, last } = reader;
    const order = (one: Row, other: Row) => (range.reverse ? -1 : 1) * compareTo(one, fields, valuesOf(other, fields));
    const all = rows
      .filter((row) => compareTo(row, fields, prefix) === 0)
      .filter((row) => range.from === undefined || compareTo(row, fields, [...prefix, ...range.from]) >= 0)
      .filter((row) => range.to === undefined || compareTo(row, fields, [...prefix, ...range.to]) < 0)
      .toSorted(order);
    const left = all.filter((row) => last === undefined || order(row, last) > 0);
    const limit = random.integer(1, size >> 2);
    const answer = Object(node.query("read", { index, prefix, range, limit, after }));
    const next = left.length > limit ? expect.stringMatching(/^[\w-]+$/) : undefined;
    expect(answer).toEqual({ page: { rows: left.slice(0, limit), next }, count: all.length, all });
    reader = next === undefined ? newReader() : { ...reader, after: answer.page.next, last: left[limit - 1] };
  };
  const deploy = (): void => {
    const step = pick([undefined, { kind: nextKind }, (old: Row) => ({ ...old, kind: nextKind(old) })]);
    version += 1;
    if (step === undefined) {
      indexes = { ...indexes, second: pick(indexChoices) };
      reader = newReader();
    } else {
      migrate = { ...migrate, [version]: step };
      rows = rows.map((row) => ({ ...row, kind: nextKind(row) }));
    }
    node.restart(define(version, indexes, migrate));
    isFilling = rows.length > 1000;
  };

  write(Array.from({ length: 2 * size }, () => someWrite("put")));
  for (let step = 0; step < steps; step++) {
    const writes = Array.from({ length: random.integer(1, 8) }, () => someWrite());
    if (random.chance(0.05)) deploy();
    else if (random.chance(0.05)) node.restart();
    if (random.chance(0.1)) node.node.turn({ requests: [node.request("write", { writes })], reads: [] }, false);
    else if (random.chance(0.1)) expect(() => node.command("write", { writes, fails: true })).toThrow(/undone|filled/);
    else unlessFilling(() => write(writes));
    unlessFilling(read);
    const name = `n${random.integer(0, size)}`;
    unlessFilling(() => expect(node.query("named", name)).toEqual(rows.find((row) => row.name === name)));
  }
  while (node.turn().wakeInMs === 0);
  for (let step = 0; step < 10; step++) read();
  expect(node.notices).toEqual([]);
});
