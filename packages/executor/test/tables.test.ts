import { defineMachine, DuplicateKey, InvalidInput, QuotaExceeded, RowNotFound, table } from "@synod/machines";
import { nothingKnown, type CommandContext, type Table, type TableDefinition } from "@synod/machines/internal";
import * as v from "valibot";
import { expect, test, vi } from "vitest";
import { z } from "zod";
import { Rows } from "../src/rows.ts";
import { oneExecutor } from "./one-executor.ts";
import { runs, shop } from "./shop.ts";

const order = (id: string, at: number, customer = "ada") => ({ id, customer, at, status: "new" });

test("a shop keeps its orders in tables, which the next executor reads", () => {
  const node = oneExecutor(shop);
  node.command("join", { id: "ada", email: "ada@example.org", name: "Ada" });
  node.command("place", [order("a", 3), order("b", 1), order("c", 2), order("d", 9, "bob")]);
  expect(node.command("pay", "c")).toEqual({ ...order("c", 2), status: "paid" });
  node.restart();
  expect(node.query("customer", "ada@example.org")).toMatchObject({ name: "Ada" });
  expect(node.query("unpaid")).toBe(3);
  const first = Object(node.query("history", { customer: "ada" }));
  expect(first.rows).toMatchObject([{ id: "a" }, { id: "c" }]);
  node.command("cancel", "c");
  expect(node.query("history", { customer: "ada", after: first.next })).toEqual({ rows: [order("b", 1)] });
  for (const after of [first.next, "", "not a cursor", `${first.next}A`, 7])
    expect(() => node.query("history", { customer: "bob", after })).toThrow(InvalidInput);
});

test("a refused row undoes its whole command", () => {
  const node = oneExecutor(shop);
  node.command("join", { id: "ada", email: "a@example.org", name: "Ada" });
  expect(() => node.command("join", { id: "bob", email: "a@example.org", name: "Bob" })).toThrow(
    expect.objectContaining({ name: "DuplicateKey", table: "customers", index: "byEmail" }),
  );
  expect(() => node.command("place", [order("a", 1), order("a", 2)])).toThrow(DuplicateKey);
  expect(() => node.command("place", [order("a", 1), { id: "b" }])).toThrow(InvalidInput);
  expect(() => node.command("pay", "a")).toThrow(RowNotFound);
  expect(node.query("unpaid")).toBe(0);
});

/** Runs a function of the test as a command or query of a machine with these tables. */
function withTables<Tables extends Record<string, TableDefinition>>(tables: Tables, quotaBytes = Infinity) {
  type State = { readonly [Name in keyof Tables]: Table<Tables[Name]> } & { count: number };
  let work: (state: State, context: CommandContext) => unknown;
  const run = (state: unknown, _input: undefined, context: unknown) => work(state as State, context as CommandContext);
  const options = {
    name: "tables",
    version: 1,
    initial: () => ({ count: 0 }),
    commands: { run },
    queries: { look: run },
  };
  const machine = defineMachine(import.meta, { ...options, tables: tables as Record<string, TableDefinition> });
  const node = oneExecutor(machine, [], { quotaBytes });
  return {
    node,
    command: (each: typeof work) => ((work = each), node.command("run")),
    query: (each: typeof work) => ((work = each), node.query("look")),
  };
}

const notes = table<{ id: string | number; text?: string; at?: Date; more?: unknown }>()({
  key: "id",
  indexes: { byText: ["text"] },
});

test("nobody can change a row but by writing it", () => {
  const { command, query } = withTables({ notes });
  const given = { id: 1, more: { tags: ["a"] } };
  command((state) => void [state.notes.insert(given), state.notes.insert({ id: 2, at: new Date(5) })]);
  given.more.tags.push("b");
  expect(() => command((state) => Object(state.notes.get(1)).more.tags.push("c"))).toThrow(TypeError);
  command((state) => state.notes.get(2)?.at?.setTime(6));
  expect(query((state) => state.notes.page().rows)).toEqual([
    { id: 1, more: { tags: ["a"] } },
    { id: 2, at: new Date(5) },
  ]);
  expect(() => query((state) => state.notes.delete(1))).toThrow("a query cannot change the table notes");
  expect(() => command((state) => Object.assign(state, { notes: [] }))).toThrow("cannot be replaced");
  expect(command((state) => ((state.count += 1), state))).toEqual({ count: 1 });
});

test("a table and its loops end with their call", () => {
  const { command } = withTables({ notes });
  let kept!: Table<typeof notes>;
  let loop!: Iterator<unknown>;
  command((state) => {
    kept = state.notes;
    for (const id of [1, 2]) kept.insert({ id });
    (loop = kept.rows()).next();
  });
  for (const use of [() => kept.get(1), () => kept.delete(1), () => kept.byText.count(), () => loop.next()])
    expect(() => command(use)).toThrow("belongs to a call that has ended");
});

test.each<[string, (all: Table<typeof notes>) => unknown]>([
  ["the field id: expected a string, number, bigint, boolean or date, got NaN", (all) => all.insert({ id: NaN })],
  ["got undefined", (all) => all.get(undefined as never)],
  ["notes.byText: the field text", (all) => all.put({ id: 1, text: {} as never })],
  ["more than 2048 bytes", (all) => all.put({ id: 1, text: "é".repeat(1024) })],
  ["a row may take at most 1048576 bytes", (all) => all.put({ id: 1, more: "x".repeat(2 ** 20) })],
  ["a function cannot be stored or sent, at row.more", (all) => all.put({ id: 1, more: () => 1 })],
  ["a row must be a plain object", (all) => all.put(new Map() as never)],
  ["cannot change the key", (all) => all.update(1, { id: 2 })],
  ["limit: expected a whole number from 1 to 10000", (all) => all.page({ limit: 0 })],
  ["there is no option reversed", (all) => all.page([], { reversed: true } as never)],
  ["the prefix must be a list", (all) => all.byText.count("a" as never)],
  ["is sorted by [text], but got 2 values", (all) => all.byText.count(["a", 1] as never)],
])("a call that is refused changes nothing, also if its command goes on: %s", (message, call) => {
  const { command, query } = withTables({ notes });
  command((state) => state.notes.insert({ id: 1, text: "a" }));
  command((state) => void expect(() => call(state.notes)).toThrow(message));
  expect(query((state) => [...state.notes.byText.rows()])).toEqual([{ id: 1, text: "a" }]);
});

test.each([
  [
    "zod",
    z.object({ id: z.string(), cents: z.number().transform((euros) => 100 * euros), at: z.string().transform(Number) }),
  ],
  [
    "valibot",
    v.object({
      id: v.string(),
      cents: v.pipe(
        v.number(),
        v.transform((euros) => 100 * euros),
      ),
      at: v.pipe(v.string(), v.transform(Number)),
    }),
  ],
])("an update transforms only its own fields, with %s", (_, schema) => {
  const { command } = withTables({ prices: table(schema, { key: "id" }) });
  command(({ prices }) => prices.insert({ id: "a", cents: 2, at: "5" }));
  expect(command(({ prices }) => prices.update("a", { at: "6" }))).toEqual({ id: "a", cents: 200, at: 6 });
  expect(command(({ prices }) => prices.update("a", { cents: 3 }))).toEqual({ id: "a", cents: 300, at: 6 });
  expect(() => command(({ prices }) => prices.update("a", { cents: "3" as never }))).toThrow(InvalidInput);
});

test("an update must fit the other fields", () => {
  const Stay = z
    .object({ id: z.string(), from: z.number(), to: z.number() })
    .refine(({ from, to }) => from < to, { path: ["to"] });
  const { command } = withTables({ stays: table(Stay, { key: "id" }) });
  command(({ stays }) => stays.insert({ id: "a", from: 1, to: 2 }));
  expect(() => command(({ stays }) => stays.update("a", { from: 3 }))).toThrow(InvalidInput);
});

test("the rows of another machine are undone with its own command, and with the calling one", () => {
  const { node, command } = withTables({ notes });
  node.node.restart([node.definition, shop]);
  const place = (context: CommandContext, ...ids: string[]) =>
    context.machine(shop).place(ids.map((id) => ({ id, customer: "ada", at: 1 })));
  // The shop begins within this command.
  expect(() => command((_, context) => [place(context, "a"), place(context, "a")])).toThrow(DuplicateKey);
  command((state, context) => {
    state.notes.insert({ id: 1 });
    place(context, "a");
    expect(() => place(context, "b", "a")).toThrow(DuplicateKey);
  });
  node.node.restart([node.definition, shop]);
  expect(node.inspect("rows", { machine: "shop", table: "orders" })).toEqual({ rows: [order("a", 1)] });
  expect(node.inspect("machines")).toMatchObject([{ tables: [{ rows: 0 }, { rows: 1 }] }, { tables: [{ rows: 1 }] }]);
});

test("at the limit of the rows, only commands that add some are refused", () => {
  const { command } = withTables({ notes }, 50_000);
  const insert = (id: number) => command((state) => state.notes.insert({ id, more: "x".repeat(20_000) }).id);
  expect([1, 2].map(insert)).toEqual([1, 2]);
  expect(() => insert(3)).toThrow(QuotaExceeded);
  expect(command((state) => state.notes.delete(1))).toBe(true);
  expect(insert(3)).toBe(3);
});

test("a count of many rows reads few of them", () => {
  const node = oneExecutor(shop);
  const orders = Array.from({ length: 3000 }, (_, at) => ({ ...order(`${at}`, at), status: at % 2 ? "new" : "paid" }));
  node.command("place", orders);
  node.command("pay", "1");
  node.restart();
  node.turn();
  const scan = vi.spyOn(Rows.prototype, "scan");
  expect(node.query("unpaid")).toBe(1499);
  expect(scan).not.toHaveBeenCalled();
  scan.mockRestore();
});

test("a subscription runs again only if a row or range that it has read changes", () => {
  const node = oneExecutor(shop);
  node.command(
    "place",
    [1, 2, 3, 4, 5].map((at) => order(`a${at}`, at)),
  );
  const inputs = { history: { customer: "ada" }, unpaid: undefined, customer: "ada@example.org" };
  const rerun = (command: string, input: unknown): string[] => {
    const look = () =>
      node.turn(
        [],
        Object.entries(inputs).map(([name, each], at) => node.read(name, each, nothingKnown, at)),
      );
    look();
    const before = { ...runs };
    node.turn([node.request(command, input)]);
    look();
    return Object.keys(runs).filter((name) => Object(runs)[name] > Object(before)[name]);
  };
  expect(rerun("join", { id: "bob", email: "bob@example.org", name: "Bob" })).toEqual([]);
  expect(rerun("join", { id: "ada", email: "ada@example.org", name: "Ada" })).toEqual(["customer"]);
  expect(rerun("place", [{ ...order("b", 9, "bob"), status: "paid" }])).toEqual([]);
  expect(rerun("place", [order("a9", 9), order("a9", 9)])).toEqual([]);
  expect(rerun("pay", "a1")).toEqual(["unpaid"]);
  expect(rerun("pay", "a5")).toEqual(["history", "unpaid"]);
  expect(rerun("place", [{ ...order("a6", 6), status: "paid" }])).toEqual(["history"]);
});
