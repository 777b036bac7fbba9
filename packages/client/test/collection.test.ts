import { InvalidValue } from "@synod/calls/internal";
import * as Effect from "effect/Effect";
import * as Schema from "effect/Schema";
import type { StandardSchemaV1 } from "effect/StandardSchema";
import * as Stream from "effect/Stream";
import * as v from "valibot";
import { describe, expect, expectTypeOf, test } from "vitest";
import { z } from "zod";
import { KeyValue, KeyValueClient, type Collection } from "../src/index.ts";
import { connectToOneNode } from "./one-node.ts";

const newClient = (): KeyValueClient => new KeyValueClient(connectToOneNode().connection);

async function all<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const found: Item[] = [];
  for await (const item of items) found.push(item);
  return found;
}

type User = { name: string; visits: number };
const schemas = {
  zod: z.object({ name: z.string(), visits: z.number() }),
  valibot: v.object({ name: v.string(), visits: v.number() }),
  effect: Schema.toStandardSchemaV1(Schema.Struct({ name: Schema.String, visits: Schema.Number })),
};
const ada = { name: "Ada", visits: 0 };

describe.each<[string, StandardSchemaV1<User>]>(Object.entries(schemas))("with a schema of %s", (_, schema) => {
  test("a collection gets, puts, updates, lists, watches and deletes the keys of its prefix", async () => {
    using client = newClient();
    const users = client.collection("users/", schema);
    await client.put("users0", "another key");
    await users.put("ada", ada, { ttlMs: 60_000 });
    expect(await client.get("users/ada")).toBe('{"name":"Ada","visits":0}');
    await using watch = users.watch();
    expect((await watch.next()).value).toMatchObject({ key: "ada", value: ada });
    const visited = { name: "Ada", visits: 1 };
    expect(await users.update("ada", (user) => user && { ...user, visits: user.visits + 1 })).toEqual(visited);
    expect(await users.update("bob", (user) => user)).toBeUndefined();
    expect([await users.get("ada"), await users.get("bob")]).toEqual([visited, undefined]);
    expect(await all(users.list())).toEqual([{ key: "ada", value: visited }]);
    expect(await users.delete("ada")).toBe(true);
    expect((await watch.next()).value).toMatchObject({ key: "ada", value: visited });
    expect((await watch.next()).value).toMatchObject({ key: "ada", value: undefined });
  });

  test("a value that does not fit is refused with its key and field", async () => {
    using client = newClient();
    const users = client.collection("users/", schema);
    const wrong = { name: "Ada", visits: "many" as never };
    await expect(users.put("ada", wrong)).rejects.toThrow(/value for "users\/ada" does not fit.*visits: /);
    await expect(users.update("ada", () => wrong)).rejects.toThrow(InvalidValue);
    expect(await client.count()).toBe(0);
    await client.put("users/ada", JSON.stringify(wrong));
    const reads = [users.get("ada"), users.update("ada", () => ada), all(users.list()), all(users.watch())];
    const invalid = { _tag: "InvalidValue", key: "users/ada", isStored: true, issues: [{ path: ["visits"] }] };
    await Promise.all(reads.map((read) => expect(read).rejects.toMatchObject(invalid)));
  });

  test("a put keeps its place among the calls of the client", async () => {
    using client = newClient();
    const users = client.collection("users/", schema);
    expect(await Promise.all([users.put("ada", ada), users.delete("ada")])).toEqual([undefined, true]);
  });
});

test("the types come from the schema", async () => {
  using client = newClient();
  expectTypeOf(client.collection("a/", schemas.zod)).toEqualTypeOf<Collection<User>>();
  expectTypeOf(client.collection("a/", schemas.valibot)).toEqualTypeOf<Collection<User>>();
  expectTypeOf(client.collection("a/", schemas.effect)).toEqualTypeOf<Collection<Readonly<User>>>();
  const users = client.collection("a/", schemas.zod);
  expectTypeOf(await users.update("a", (user = ada) => user)).toEqualTypeOf<User>();
  expectTypeOf(await users.update("a", (user) => user)).toEqualTypeOf<User | undefined>();
  const roles = client.collection("b/", z.object({ role: z.enum(["guest", "owner"]) }));
  expectTypeOf(await roles.update("a", () => ({ role: "owner" }))).toEqualTypeOf<{ role: "guest" | "owner" }>();
});

test("defaults are stored and unknown fields are not", async () => {
  using client = newClient();
  let ids = 0;
  const users = client.collection("", z.object({ id: z.number().default(() => ++ids), note: z.string().optional() }));
  const given = { note: undefined, password: "secret" };
  await users.put("ada", given);
  expect(await client.get("ada")).toBe('{"id":1}');
});

test("a schema that transforms values does so once", async () => {
  using client = newClient();
  const cents = client.collection(
    "",
    z.number().transform((euros) => 100 * euros),
  );
  await cents.put("price", 2);
  expect(await cents.get("price")).toBe(200);
  const ids = client.collection("", Schema.toStandardSchemaV1(Schema.BigIntFromString));
  expect(await ids.update("id", () => "7")).toBe(7n);
  const dates = client.collection("", z.coerce.date());
  await dates.put("start", new Date(5));
  expect(await dates.get("start")).toEqual(new Date(5));
  const checked = client.collection(
    "",
    z.string().refine(async (text) => text !== ""),
  );
  await checked.put("text", "a");
  await expect(checked.put("text", "")).rejects.toThrow(InvalidValue);
});

test("a value that JSON would change is refused, and null, 0 and false are values", async () => {
  using client = newClient();
  const anything = client.collection("", z.unknown());
  const circle: object[] = [];
  circle.push(circle);
  for (const value of [undefined, NaN, 1n, new Map([[1, 2]]), { at: new Date() }, [undefined], circle]) {
    await expect(anything.put("a", value)).rejects.toThrow("JSON cannot keep this value");
  }
  await expect(client.collection("", z.date()).put("a", new Date())).rejects.toThrow("JSON cannot keep this value");
  for (const value of [null, 0, false, ""]) {
    await anything.update("a", () => value);
    expect(await anything.get("a")).toBe(value);
  }
});

test("a stored value may have a byte order mark, and other texts and bytes name their fault", async () => {
  using client = newClient();
  const numbers = client.collection("", z.number());
  await client.put("a", "\uFEFF1\r\n");
  expect(await numbers.get("a")).toBe(1);
  await client.put("a", "");
  await expect(numbers.get("a")).rejects.toThrow(/stored value of "a".*not JSON/);
  await client.put("a", Buffer.from("\uFEFF1", "utf16le"));
  await expect(numbers.get("a")).rejects.toThrow(/stored value of "a".*not text in UTF-8/);
});

test("a list goes through all pages, or through a part of the keys", async () => {
  using client = newClient();
  const numbers = client.collection("n/", z.number());
  const values = Array.from({ length: 1100 }, (_, index) => 1000 + index);
  await Promise.all(values.map((value) => numbers.put(`${value}`, value)));
  const listed = async (options: object) => (await all(numbers.list(options))).map(({ value }) => value);
  expect(await listed({})).toEqual(values);
  expect(await listed({ limit: 1001 })).toEqual(values.slice(0, 1001));
  expect(await listed({ prefix: "200", after: "2007" })).toEqual([2008, 2009]);
  await expect(listed({ limt: 1 })).rejects.toThrow("did you mean limit?");
  await expect(listed({ limit: 0 })).rejects.toThrow("limit: expected an integer from 1");
  await expect(numbers.get(undefined as never)).rejects.toThrow("key: expected a string");
  expect(() => client.collection("n/", Schema.Number as never)).toThrow("Schema.toStandardSchemaV1");
});

test("Effect programs have the same calls, and InvalidValue among their errors", async () => {
  using client = newClient();
  const store = KeyValue.over(client);
  const users = store.collection("users/", schemas.effect);
  const program = Effect.gen(function* () {
    yield* users.put("ada", ada, { ttlMs: 60_000 });
    const value = yield* users.update("ada", (user = ada) => ({ ...user, visits: 1 }));
    expect([value.visits, yield* users.get("ada")]).toEqual([1, value]);
    expect(yield* Stream.runCollect(users.list())).toEqual([{ key: "ada", value }]);
    expect(yield* Stream.runCollect(Stream.take(users.watch(), 1))).toMatchObject([{ key: "ada", value }]);
    expect(yield* store.update("users/ada", () => "{}")).toBe("{}");
    const failing = [
      users.get("ada"),
      users.update("ada", () => ada),
      Stream.runDrain(users.list()),
      Stream.runDrain(users.watch()),
    ];
    for (const each of failing) expect(yield* Effect.flip<unknown, unknown, never>(each)).toBeInstanceOf(InvalidValue);
    expect(yield* Effect.forEach(["ada"], (key) => users.delete(key))).toEqual([true]);
    yield* store.transact({ success: [{ kind: "put", key: "a", value: "1" }] });
    expect(yield* store.range({ prefix: "" })).toMatchObject({ count: 1 });
  });
  await Effect.runPromise(program);
});

test("a listing fails at the next item after its signal has fired, also within a page", async () => {
  using client = newClient();
  const users = client.collection("users/", schemas.zod);
  await Promise.all(["a", "b"].map((key) => users.put(key, ada)));
  for (const list of [
    (signal: AbortSignal) => users.list({ signal }),
    (signal: AbortSignal) => client.allKeys("", { signal }),
  ]) {
    const stopping = new AbortController();
    const items = list(stopping.signal);
    await items.next();
    stopping.abort();
    await expect(items.next()).rejects.toThrow("cancelled");
  }
});
