/** Tests keys that expire, prefixes, transactions with optional parts, unknown options, and answers in JSON. */
import { LockLost } from "@synod/calls/internal";
import { LimitError } from "@synod/replica";
import { StoreError } from "@synod/store";
import * as Effect from "effect/Effect";
import fc from "fast-check";
import assert from "node:assert/strict";
import { describe, expect, test } from "vitest";
import { KeyValue, KeyValueClient } from "../src/index.ts";
import { connectToOneNode } from "./one-node.ts";

const newClient = (): KeyValueClient => new KeyValueClient(connectToOneNode().connection);
const json = (answer: unknown): unknown => JSON.parse(JSON.stringify(answer));
const leaseOf = async (client: KeyValueClient, key: string) => (await client.range({ key })).records[0]?.lease ?? 0n;

describe("a put with ttlMs", () => {
  test("keeps its place among the calls of the client, also with a lock", async () => {
    using client = newClient();
    await using lock = await client.lock("lock");
    await Promise.all([
      client.put("a", "1", { ttlMs: 1000 }),
      client.append("a", "2"),
      client.put("b", "1", { ttlMs: 1000, lock }),
      client.put("b", "2"),
    ]);
    expect([await client.get("a"), await client.get("b"), await leaseOf(client, "b")]).toEqual(["12", "2", 0n]);
    await expect(client.put("b", "3", { ttlMs: 1000, lock: { key: "lock", token: 0 } })).rejects.toThrow(LockLost);
  });

  test("sends nothing if an argument is wrong", async () => {
    using client = newClient();
    for (const ttlMs of [0, -1, NaN, Infinity, "5" as never, null as never]) {
      await expect(client.put("a", "1", { ttlMs })).rejects.toThrow(/^ttlMs: expected a number above 0/);
    }
    await expect(client.put("a", "1", { ttlMs: 1, lease: 1n })).rejects.toThrow("expected ttlMs or lease");
    await expect(client.put("a", "1", { lease: 1 as never })).rejects.toThrow(/^lease: expected/);
    await expect(client.put("a", new Uint8Array(2 ** 21), { ttlMs: 1 })).rejects.toThrow(LimitError);
    expect([await client.leases(), await client.count()]).toEqual([[], 0]);
  });
});

test("a put takes a lease or its id, and is refused once the lease has ended", async () => {
  using client = newClient();
  const lease = await client.grantLease({ ttlSeconds: 10 });
  await client.put("a", "1", { lease });
  await client.put("b", "1", { lease: lease.id });
  await client.revokeLease(lease.id);
  expect(await client.count()).toBe(0);
  await expect(client.put("a", "1", { lease })).rejects.toEqual(new StoreError("noLease"));
  const refusal = await Effect.runPromise(Effect.flip(KeyValue.over(client).put("a", "1", { lease })));
  expect(refusal).toEqual(new StoreError("noLease"));
});

test("a prefix selects exactly the keys that begin with it", async () => {
  const data = fc.array(fc.constantFrom(0, 1, 0xfe, 0xff), { maxLength: 3 }).map((each) => Buffer.from(each));
  using client = newClient();
  const selects = async (keys: Buffer[], prefix: Buffer): Promise<void> => {
    await client.transact({ success: [{ kind: "delete", prefix: "" }] });
    await Promise.all(keys.map((key) => client.put(key, "1")));
    const all = new Set(keys.map((key) => key.toString("hex")));
    const expected = [...all].filter((key) => key.startsWith(prefix.toString("hex"))).toSorted();
    const { records } = await client.range({ prefix });
    expect(records.map(({ key }) => Buffer.from(key).toString("hex"))).toEqual(expected);
    const { succeeded, replies } = await client.transact({
      compare: [{ prefix, target: "value", is: "equal", operand: "1" }],
      success: [
        { kind: "range", prefix },
        { kind: "delete", prefix },
      ],
    });
    expect(succeeded).toBe(expected.length > 0);
    if (succeeded) expect(replies).toMatchObject([{ records }, { deleted: expected.length }]);
  };
  await fc.assert(fc.asyncProperty(fc.array(data, { maxLength: 12 }), data, selects), { numRuns: 50 });
});

test("a range needs either a key or a prefix", async () => {
  using client = newClient();
  await client.put("a", "1");
  const missing = { kind: "delete", prefix: undefined as never } as const;
  await expect(client.transact({ success: [missing] })).rejects.toThrow("expected a key or a prefix");
  await expect(client.range({ prefix: "a", key: "a" } as never)).rejects.toThrow("no key or end beside it");
  expect(await client.count()).toBe(1);
});

test("each list of a transaction is optional, also in a nested one", async () => {
  using client = newClient();
  expect(await client.transact({})).toMatchObject({ succeeded: true, replies: [] });
  const put = { kind: "put", key: "a", value: "1" } as const;
  await client.transact({ success: [{ kind: "transaction", transaction: { success: [put] } }] });
  expect(await client.get("a")).toBe("1");
  await expect(client.transact({ success: [put, put] })).rejects.toEqual(new StoreError("duplicateKey"));
  await expect(client.transact({ success: put as never })).rejects.toThrow("success: expected an array");
  await expect(client.transact({ success: [{ kind: "get" } as never] })).rejects.toThrow("kind: expected one of put");
});

test.each<[unknown, string]>([
  [null, "success: expected an object, got null"],
  [{ kind: "transaction" }, "transaction: expected an object, got undefined"],
  [{ kind: "put", key: "a", value: "2", keepValue: "true" }, "keepValue: expected true or false, got the string true"],
  [{ kind: "delete", key: "a", previous: 1 }, "previous: expected true or false, got the number 1"],
  [{ kind: "range", key: "a", limit: "1" }, "limit: expected an integer from 0, got the string 1"],
])("a transaction with the operation %j is refused, and changes nothing", async (operation, message) => {
  using client = newClient();
  await client.put("a", "1");
  await expect(client.transact({ success: [operation as never] })).rejects.toThrow(message);
  expect(await client.get("a")).toBe("1");
});

describe("an unknown option", () => {
  const odd = { odd: 1 } as never;
  const never = (): never => assert.fail("the call has run");
  /** The arguments of each method; undefined if it has no options. */
  const calls: Record<Exclude<keyof KeyValueClient, symbol>, readonly unknown[] | undefined> = {
    ...{ put: ["a", "1"], append: ["a", "1"], cas: ["a", "1", "2"], update: ["a", never], delete: ["a"] },
    ...{ get: ["a"], getBytes: ["a"], deletePrefix: ["a"], count: ["a"], revision: [], watch: ["a"] },
    ...{ keys: ["a"], keysBytes: ["a"], allKeys: ["a"], entries: ["a"], entriesBytes: ["a"], watchBytes: ["a"] },
    ...{ range: [{ key: "a" }], transact: [{}], atomically: [never], changes: [], compact: [1], retain: [] },
    ...{ grantLease: [{ ttlSeconds: 1 }], revokeLease: [1n], renewLease: [1n], keepLease: [1n], lease: [1n] },
    ...{ leases: [], lock: ["a"], holder: ["a"], semaphore: ["a"], barrier: ["a"], register: ["a", "1"] },
    ...{ election: undefined, collection: undefined, isClosed: undefined, close: undefined },
  };

  test("is refused by every call, which changes nothing", async () => {
    using client = newClient();
    for (const [name, given] of Object.entries(calls)) {
      if (given === undefined) continue;
      const call = async (): Promise<unknown> => Reflect.apply(Reflect.get(client, name), client, [...given, odd]);
      await expect(call()).rejects.toThrow(`${name}: there is no option odd; expected one of `);
    }
    await expect(client.election("a").campaign(odd)).rejects.toThrow("no option odd");
    await expect(client.election("a").leader(odd)).rejects.toThrow("no option odd");
    await expect(Effect.runPromise(KeyValue.over(client).delete("a", odd))).rejects.toThrow("no option odd");
    expect([await client.count(), await client.leases()]).toEqual([0, []]);
  });

  test("is refused also if other calls know it", async () => {
    using client = newClient();
    await expect(client.lock("a", { deadlineMs: 5000 } as never)).rejects.toThrow("no option deadlineMs");
    await expect(client.count("", { limit: 1 } as never)).rejects.toThrow("no option limit");
    await expect(client.register("service", "here", { size: 2 } as never)).rejects.toThrow("no option size");
  });

  test("is not a field of a whole record from which a request is made", async () => {
    using client = newClient();
    await client.put("a", "1");
    const [record = assert.fail("no record")] = (await client.range({ key: "a" })).records;
    const compare = [{ ...record, target: "version", is: "equal", operand: 1 } as const];
    await client.transact({ compare, success: [{ ...record, kind: "put", value: "2" }] });
    expect(await client.get("a")).toBe("2");
    expect((await client.range(record)).records).toMatchObject([{ version: 2 }]);
    const conditional = { kind: "put", key: "a", value: "3", version: 1 } as const;
    await expect(client.transact({ success: [conditional] })).rejects.toThrow("no option version");
    await expect(client.range({ ...record, limt: 1 } as never)).rejects.toThrow("did you mean limit?");
    await expect(client.delete("a", record as never)).rejects.toThrow("delete: there is no option");
    await client.transact({ success: [{ ...record, kind: "delete" }] });
    expect(await client.count()).toBe(0);
  });

  test("is refused with the nearest known one, also within a request", async () => {
    using client = newClient();
    const mistakes: readonly (readonly [Promise<unknown>, string])[] = [
      [client.put("a", "1", { ttl: 5 } as never), "ttlMs"],
      [client.put("a", "1", { ttlSeconds: 5 } as never), "ttlMs"],
      [client.get("a", { deadline: 5 } as never), "deadlineMs"],
      [client.grantLease({ ttlMs: 5 } as never), "ttlSeconds"],
      [client.range({ prefx: "a" } as never), "prefix"],
      [client.range({ prefix: "a", order: { by: "key", decending: true } as never }), "descending"],
      [client.transact({ sucess: [] } as never), "success"],
      [client.transact({ compare: [{ key: "a", tagret: "value" } as never] }), "target"],
      [client.transact({ failure: [{ kind: "put", key: "a", value: "1", leas: 1n } as never] }), "lease"],
    ];
    await Promise.all(mistakes.map(([call, meant]) => expect(call).rejects.toThrow(`did you mean ${meant}?`)));
    await expect(client.put("a", "1", 5000 as never)).rejects.toThrow("put: expected an object with options");
    await expect(client.put("a", "1", Promise.resolve({ ttlMs: 1 }) as never)).rejects.toThrow(
      "got a promise; await it",
    );
    await expect(client.put("a", "1", new Date() as never)).rejects.toThrow("got a Date");
    expect(() => client.changes({ prefix: "", previous: "true" as never })).toThrow("previous: expected true or false");
    expect(() => client.changes({ prefix: "", progressMs: NaN })).toThrow("progressMs: expected a number");
  });

  test("is not one that reads and writes may share, or one without a value", async () => {
    using client = newClient();
    await using lock = await client.lock("lock");
    const shared = { deadlineMs: 60_000, staleMs: 10, lock, odd: undefined };
    await client.put("a", "1", shared);
    expect(await client.get("a", shared)).toBe("1");
  });
});

test("JSON.stringify writes bytes as text or base64, and the ids of leases as strings", async () => {
  using client = newClient();
  const lease = await client.grantLease({ id: 2n ** 60n + 1n, ttlSeconds: 10 });
  const id = "1152921504606846977";
  await client.put("k/é", Uint8Array.of(0xff), { lease });
  const entry = { key: "k/é", value: { base64: "/w==" } };
  const record = { ...entry, createRevision: 2, modRevision: 2, version: 1, lease: id };
  expect(json(lease)).toMatchObject({ id, ttlSeconds: 10 });
  expect(json(await client.renewLease(lease.id))).toMatchObject({ id });
  expect(json(await client.lease(lease.id, { keys: true }))).toMatchObject({ id, keys: ["k/é"] });
  expect(json(await client.leases())).toEqual([id]);
  expect(json(await client.getBytes("k/é"))).toEqual(entry.value);
  expect(json(await client.keysBytes())).toEqual({ keys: ["k/é"] });
  expect(json(await client.entriesBytes())).toEqual({ entries: [entry] });
  expect(json(await client.range({ prefix: "k/" }))).toEqual({ revision: 2, count: 1, more: false, records: [record] });
  expect(json(await client.atomically((attempt) => attempt.get("k/é")))).toEqual(record);
  await using watch = client.watchBytes("k/");
  expect(json((await watch.next()).value)).toEqual({ ...entry, revision: 3 });
  const put = { kind: "put", key: "k/é", value: "2", previous: true } as const;
  const success = [
    { kind: "range", prefix: "k/" } as const,
    { kind: "transaction", transaction: { success: [put] } } as const,
  ];
  expect(json(await client.transact({ success }))).toMatchObject({
    replies: [{ records: [record] }, { replies: [{ previous: record }] }],
  });
  const deleted = await client.transact({ success: [{ kind: "delete", prefix: "k/", previous: true }] });
  expect(json(deleted)).toMatchObject({ replies: [{ previous: [{ value: "2", lease: "0" }] }] });
  await using changes = client.changes({ prefix: "k/", from: 3, previous: true })[Symbol.asyncIterator]();
  expect(json((await changes.next()).value)).toMatchObject({ changes: [{ record: { value: "2" }, previous: record }] });
  await using place = await client.semaphore("uploads", { size: 1 });
  expect(json(place)).toEqual({ key: place.key, token: place.token });
  await using registration = await client.register("billing", "10.0.0.4");
  expect(json(registration)).toEqual({ name: "billing", value: "10.0.0.4" });
});

test("an answer still equals a plain object with bytes and bigints, and can be cloned", async () => {
  using client = newClient();
  await client.put("a", "1");
  const [record] = (await client.range({ key: "a" })).records;
  const key = Uint8Array.of(97);
  const value = Uint8Array.of(49);
  const plain = { key, value, createRevision: 2, modRevision: 2, version: 1, lease: 0n };
  assert.deepEqual([record, structuredClone(record), await client.getBytes("a")], [plain, plain, value]);
});

type Write = (client: KeyValueClient, key: Uint8Array, value: Uint8Array) => Promise<unknown>;

test.each<[string, Write]>([
  ["put", (client, key, value) => client.put(key, value)],
  ["put with ttlMs", (client, key, value) => client.put(key, value, { ttlMs: 60_000 })],
  ["append", (client, key, value) => client.append(key, value)],
  ["cas", (client, key, value) => client.cas(key, undefined, value)],
  [
    "transact",
    (client, key, value) =>
      client.transact({
        compare: [{ key: "name", target: "value", is: "equal", operand: key }],
        success: [{ kind: "put", key, value }],
      }),
  ],
])("%s keeps its bytes if the caller changes them at once", async (_, write) => {
  using client = new KeyValueClient(connectToOneNode().connection);
  await client.put("name", "a");
  const key = Buffer.from("a");
  const value = Buffer.alloc(600_000, "1");
  const written = write(client, key, value);
  key.fill("b");
  value.fill("2");
  await written;
  expect([(await client.get("a"))?.at(0), (await client.get("b"))?.at(0)]).toEqual(["1", undefined]);
});
