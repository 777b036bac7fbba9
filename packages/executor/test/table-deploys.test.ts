import { defineMachine, DuplicateKey, IndexNotReady, table } from "@synod/machines";
import { utf8 } from "@synod/replica/internal";
import { crc32c } from "@synod/wire";
import * as v from "valibot";
import { expect, test } from "vitest";
import { z } from "zod";
import { bytesOfValue } from "../src/tables/keys.ts";
import { invocationKind } from "../src/turn.ts";
import { oneExecutor } from "./one-executor.ts";

type Row = { id: number; email: unknown; [field: string]: unknown };
const many = 4000;

/** Its calls name a method of the table `users`, or of one of its indexes. */
function users(version: number, options: object = {}, more: object = {}) {
  const call = (state: object, [path, ...given]: [string, ...unknown[]]) => {
    const names = path.split(".");
    const method = names.pop() ?? "";
    return names.reduce((holder, name) => holder[name], Object(state).users)[method](...given);
  };
  return defineMachine(import.meta, {
    name: "users",
    version,
    tables: { users: table<Row>()({ key: "id", ...options }) },
    commands: {
      call,
      fill(state, count: number) {
        for (let id = 0; id < count; id++) state.users.insert({ id, email: `${id}@example.org` });
      },
    },
    ...more,
  });
}

function filled(count: number, options: object = {}) {
  const node = oneExecutor(users(1, options));
  node.command("fill", count);
  return {
    ...node,
    call: (...input: unknown[]) => node.command("call", input),
    settle: () => node.setTime(node.clocks.wallMs + 1000),
    summary: () => Object(node.inspect("machines"))[0].tables[0],
  };
}

const byEmail = { unique: { byEmail: ["email"] } };

test.each([1, 2])("a small table has a new index at once, in version %i", (version) => {
  const { restart, call } = filled(1000);
  restart(users(version, byEmail));
  expect(call("byEmail.get", "7@example.org")).toMatchObject({ id: 7 });
});

test("a new index fills in the background, also after a failover, while the table is used", () => {
  const { restart, call, settle, summary, takeFigures } = filled(2 * many);
  restart(users(2, byEmail));
  expect(() => call("byEmail.count")).toThrow(IndexNotReady);
  expect(() => call("insert", { id: -1, email: "7999@example.org" })).toThrow(IndexNotReady);
  const { progress } = summary();
  restart();
  expect(call("update", 7999, { name: "Ada" })).toMatchObject({ name: "Ada" });
  expect(progress.rows).toBeGreaterThan(1000);
  settle();
  expect(call("byEmail.get", "7999@example.org")).toMatchObject({ name: "Ada" });
  expect(takeFigures()?.machines[0]?.tables).toMatchObject([
    { rows: 8000, indexes: [{ isReady: true }], progress: undefined },
  ]);
});

test("a new unique index names its duplicates, keeps them, and admits no further ones", () => {
  const { restart, call, notices, summary } = filled(3);
  call("insert", { id: 3, email: "1@example.org" });
  restart(users(2, byEmail));
  expect(() => call("byEmail.get", "1@example.org")).toThrow("has several rows");
  expect(notices).toEqual([expect.stringContaining('users.byEmail has several rows with "1@example.org"')]);
  expect(() => call("insert", { id: 4, email: "1@example.org" })).toThrow(DuplicateKey);
  expect(summary()).toMatchObject({ rows: 4, indexes: [{ duplicates: 1 }] });
  call("update", 1, { email: "one@example.org" });
  expect(call("byEmail.get", "1@example.org")).toMatchObject({ id: 3 });
  expect(summary()).toMatchObject({ indexes: [{ duplicates: 0 }] });
});

test("a conversion of other fields leaves an index ready, and can be removed when all rows have it", () => {
  const { restart, call, settle } = filled(2 * many, byEmail);
  const second = users(2, { ...byEmail, migrate: { 2: { twice: ({ id }: Row) => 2 * id } } });
  restart(second);
  expect(call("byEmail.get", "7999@example.org")).toMatchObject({ twice: 15_998 });
  restart(users(3, byEmail));
  expect(() => call("get", 1)).toThrow("older than version 2; keep that version in its migrate");
  restart(second);
  settle();
  restart(users(4, byEmail));
  expect(call("get", 7998)).toMatchObject({ twice: 15_996 });
});

test.each([
  { call: ["delete", 3500], count: many - 1 },
  { call: ["put", { id: 3500, email: "new" }], count: many },
])("a row that cannot be converted is named, and the index goes on after $call.0", ({ call: repair, count }) => {
  const { restart, call, settle, notices } = filled(many);
  call("update", 3500, { email: 5 });
  restart(
    users(2, { ...byEmail, migrate: { 2: (old: Row) => ({ ...old, email: (old.email as string).toUpperCase() }) } }),
  );
  call("count");
  settle();
  expect(() => call("byEmail.count")).toThrow("cannot be filled: the row 3500 of users fails");
  expect(notices).toHaveLength(1);
  call(...repair);
  settle();
  expect([call("byEmail.count"), call("byEmail.get", "3999@EXAMPLE.ORG")]).toMatchObject([count, { id: 3999 }]);
});

test("an earlier version is told that it cannot undo a later one", () => {
  const { restart, call } = filled(3);
  restart(users(2));
  call("count");
  restart(users(1));
  expect(() => call("count")).toThrow("the data are newer than version 1");
});

const User = z.object({ id: z.number(), email: z.string() });
const withSchema = (schema: object, migrate = {}) =>
  users(2, {}, { tables: { users: table(schema as typeof User, { key: "id", migrate }) } });

test("a field is renamed, and a schema that does not accept its own output is no obstacle", () => {
  const { restart, call } = filled(3);
  const Renamed = z.object({
    id: z.number(),
    mail: z.string().transform((text) => text.length),
    note: z.string().optional(),
  });
  restart(withSchema(Renamed, { 2: { mail: ({ email }: Row) => String(email).length, email: () => undefined } }));
  expect(call("get", 1)).toStrictEqual({ id: 1, mail: 13 });
});

test("a loop that moves its rows ahead in the index gets each once", () => {
  const postpone = ({ users: all }: Record<string, never>) => {
    let count = 0;
    for (const { id, email } of Object(all).byEmail.rows()) {
      if (++count > 10) break;
      Object(all).update(id, { email: `z${email}` });
    }
    return count;
  };
  const { restart, command } = filled(3, byEmail);
  restart(users(2, byEmail, { commands: { postpone } }));
  expect(command("postpone")).toBe(3);
});

test.each([
  ["the row 0 of the table users lacks the field age", withSchema(User.extend({ age: z.int() }))],
  ["lacks the field rank", withSchema(User.extend({ rank: z.int().default(3) }))],
  ["lacks the field city", withSchema(User.extend({ email: z.int().transform(String), city: z.string().default("") }))],
  ["lacks the field mail", withSchema(v.object({ id: v.number(), mail: v.string() }))],
  ["gets an invalid age from migrate", withSchema(User.extend({ age: z.int() }), { 2: { age: () => "old" } })],
  ["version 1 has run already", users(2, { ...byEmail, migrate: { 1: { age: () => 1 } } })],
  ["the table users has rows, but is not in tables", users(2, {}, { tables: {} })],
  ["have the key id; keep it", users(2, { key: "email" })],
  ["migrate changes the key 0", users(2, { ...byEmail, migrate: { 2: (old: Row) => ({ ...old, id: -1 }) } })],
  ["users is both a table and a field", users(2, byEmail, { migrate: () => ({ users: [] }) })],
])("a deploy is refused, and changes nothing: %s", (reason, next) => {
  const { restart, call, node } = filled(3);
  const before = node.data.position;
  restart(next);
  expect(() => call("count")).toThrow(reason);
  expect(node.data.position).toEqual(before);
  restart(users(1));
  expect(call("count")).toBe(3);
});

test("dropped tables and indexes, and those of a removed machine, free their rows", () => {
  const { restart, call, command, settle, node, turn, removal } = filled(many, byEmail);
  const sizeBytes = () => (settle(), node.data.position.sizeBytes);
  const full = sizeBytes();
  restart(users(2));
  call("count");
  expect(sizeBytes()).toBeLessThan(0.8 * full);
  restart(users(3, {}, { tables: {}, dropTables: ["users"] }));
  expect(() => call("count")).toThrow(TypeError);
  expect(sizeBytes()).toBeLessThan(1000);
  restart(users(4, byEmail));
  command("fill", many);
  node.restart([]);
  turn([removal()]);
  expect(sizeBytes()).toBeLessThan(100);
});

test("a version moves a Map into a table, also if the nodes skip it", () => {
  const first = defineMachine(import.meta, {
    name: "users",
    version: 1,
    initial: () => ({ users: new Map([[1, "ada"]]) }),
    commands: { begin: () => undefined },
  });
  const second = defineMachine(import.meta, {
    name: "users",
    version: 2,
    previous: first,
    tables: { users: table<Row>({ key: "id" }) },
    migrate(old, _from, tables) {
      for (const [id, email] of old.users) tables.users.insert({ id, email });
    },
    commands: {},
  });
  const { command, restart } = oneExecutor(first);
  command("begin");
  restart(
    users(
      3,
      { ...byEmail, migrate: { 3: { email: ({ email }: Row) => `${email}@example.org` } } },
      { previous: second },
    ),
  );
  expect(command("call", ["byEmail.get", "ada@example.org"])).toEqual({ id: 1, email: "ada@example.org" });
});

test("a conversion that has ended its executor is not run again", () => {
  const { restart, call, turn, notices } = filled(many);
  const conversions: number[] = [];
  restart(users(2, { migrate: { 2: (old: Row) => (conversions.push(old.id), old) } }));
  const invocation = [invocationKind.conversion, 1, crc32c(utf8(bytesOfValue(1500) ?? ""))] as const;
  turn([], [], [{ invocation, reason: "time", detail: "it has not ended", frames: "" }]);
  call("count");
  turn();
  expect(conversions.at(-1)).toBe(1499);
  expect(notices.at(-1)).toContain("the row 1500 of users fails");
});
