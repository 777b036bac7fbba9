/** Tests of types. `npm run types:all` compiles this file, and nothing runs it. */
import { testCluster } from "@synod/client/testing";
import { defineMachine, table, type RowPage, type Table } from "@synod/machines";
import { expectTypeOf } from "vitest";
import { z } from "zod";

const Customer = z.object({ id: z.string(), email: z.string().optional(), vip: z.boolean().default(false) });
const Order = z.object({ id: z.string(), customer: z.string(), at: z.date(), status: z.enum(["new", "paid"]) });
type Order = z.infer<typeof Order>;
type Where = { customer: string; after?: string };

export const shop = defineMachine(import.meta, {
  name: "shop",
  version: 1,
  tables: {
    customers: table(Customer, { key: "id", unique: { byEmail: ["email"] } }),
    orders: table(Order, { key: "id", indexes: { byCustomer: ["customer", "at"], byStatus: ["status", "at"] } }),
  },
  commands: {
    place({ orders }, order: Order, { workflow }) {
      orders.insert(order);
      workflow("checkout").start(order, { id: order.id });
    },
    pay: ({ orders }, id: string) => orders.update(id, { status: "paid" }),
    mistakes({ orders, customers }) {
      expectTypeOf(customers.insert({ id: "ada" }).vip).toEqualTypeOf<boolean>();
      orders.byCustomer.count(["ada"], { from: new Date(0) });
      orders.byCustomer.rows({ from: ["ada", new Date(0)], to: "bob" });
      // @ts-expect-error The field after the prefix is a date.
      orders.byCustomer.count(["ada"], { from: "ada" });
      // @ts-expect-error There is no such status.
      orders.byStatus.count(["lost"]);
      // @ts-expect-error There is no such status.
      orders.update("a", { status: "lost" });
      // @ts-expect-error The key is a string.
      orders.get(1);
      // @ts-expect-error The index is not unique.
      orders.byStatus.get(["new", new Date()]);
      // @ts-expect-error There is no such index.
      orders.byEmail.count();
      // @ts-expect-error Rows are frozen.
      for (const order of orders.rows()) order.status = "paid";
    },
  },
  queries: {
    customer: ({ customers }, email: string) => customers.byEmail.get([email]),
    history: ({ orders }, { customer, after }: Where) =>
      orders.byCustomer.page([customer], { reverse: true, limit: 50, after }),
    unpaid: ({ orders }) => orders.byStatus.count(["new"]),
    // @ts-expect-error A query cannot write.
    wipe: ({ orders }) => orders.delete("a"),
  },
});

const client = testCluster().clientOf(shop);
expectTypeOf(client.pay("a")).resolves.toEqualTypeOf<Readonly<Order>>();
expectTypeOf(client.history({ customer: "ada" })).resolves.toEqualTypeOf<RowPage<Readonly<Order>>>();
expectTypeOf(client.unpaid()).resolves.toEqualTypeOf<number>();

interface Line {
  order: string;
  number: number;
  unit: "kg" | "piece";
  tags: string[];
}
const lines = table<Line>()({
  key: ["order", "number"],
  indexes: { byUnit: ["unit"] },
  migrate: {
    2: (old) => ({ ...old, unit: "piece" }),
    3: ({ tag, ...old }: Omit<Line, "tags"> & { tag: string }) => ({ ...old, tags: [tag] }),
    4: { tags: (old) => old.tags.toSorted() },
    5: { number: (old: { position: number }) => old.position, position: () => undefined },
  },
});
// @ts-expect-error A list cannot be indexed.
table<Line>()({ key: "order", indexes: { byTags: ["tags"] } });
// @ts-expect-error A key cannot be missing.
table(Customer, { key: "email" });
// @ts-expect-error The result is no row.
table<Line>()({ key: "order", migrate: { 2: (old) => ({ order: old.order }) } });
// @ts-expect-error The result does not fit the field.
table<Line>()({ key: "order", migrate: { 2: { tags: () => 5 } } });

function first(all: Table<typeof lines>, order: string): Line | undefined {
  // @ts-expect-error The key has two fields.
  all.get(order);
  return all.get([order, 1]);
}

const inMap = defineMachine(import.meta, {
  name: "lines",
  version: 1,
  initial: () => ({ lines: new Map<string, Line>(), count: 0 }),
  commands: {},
});

export const mixed = defineMachine(import.meta, {
  name: "lines",
  version: 4,
  previous: inMap,
  initial: () => ({ count: 0 }),
  tables: { lines, notes: table<{ id: string; text: string }>({ key: "id" }) },
  migrate(old, _from, tables) {
    for (const line of old.lines.values()) tables.lines.insert(line);
    return { count: old.count };
  },
  commands: { look: (state, id: string) => [(state.count += 1), first(state.lines, id), state.notes.get(id)?.text] },
});

export const onlyTables = defineMachine(import.meta, {
  name: "lines",
  version: 4,
  previous: inMap,
  tables: { lines },
  migrate(old, _from, tables) {
    for (const line of old.lines.values()) tables.lines.insert(line);
  },
  commands: {},
});

// @ts-expect-error A machine needs `initial` or `tables`.
defineMachine(import.meta, { name: "none", version: 1, commands: {} });
