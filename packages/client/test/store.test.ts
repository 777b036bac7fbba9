/**
 * Tests the calls that need revisions: functions as transactions, Effect, and the prompt.
 */
import { LockLost, SessionExpired } from "@synod/calls/internal";
import { StoreError } from "@synod/store";
import * as Effect from "effect/Effect";
import * as Stream from "effect/Stream";
import { expect, test, vi } from "vitest";
import { KeyValue, KeyValueClient } from "../src/index.ts";
import { Attempt, type AttemptStore } from "../src/key-value/attempt.ts";
import { commandsOf, revisionVerbs, runLine, runWords, showText, storeVerbs } from "../src/prompt/index.ts";
import { connectToOneNode } from "./one-node.ts";

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (given = new Uint8Array(0)): string => new TextDecoder().decode(given);

test("a write after the end of a transaction function is refused, because it would be lost", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  const attempt = await client.atomically(async (given) => given);
  expect(() => attempt.put("a", "1")).toThrow("put: the function of atomically has ended");
  expect(() => attempt.delete("a")).toThrow("delete: the function of atomically has ended");
});

test("a transaction function runs again if a key that it has read was changed, and stores nothing of the first run", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  await client.put("from", "10");
  let runs = 0;
  const moved = await client.atomically(async (attempt) => {
    runs += 1;
    const from = await attempt.get("from");
    const to = await attempt.get("to");
    if (runs === 1) await client.put("to", "5");
    attempt.put("to", String(Number(text(to?.value)) + Number(text(from?.value))));
    attempt.delete("from");
    return runs;
  });
  expect({ moved, from: await client.get("from"), to: await client.get("to") }).toEqual({
    moved: 2,
    from: undefined,
    to: "15",
  });
});

test("a transaction function runs again after a compaction of its own revision, but not of another one", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  await client.put("a", "1");
  const { revision } = await client.range({ key: "a" });
  let runs = 0;
  await client.atomically(async (attempt) => {
    await attempt.get("a");
    if (++runs === 1) await client.put("a", "2").then(() => client.compact(revision + 1));
    await attempt.get("b");
  });
  expect(runs).toBe(2);
  const old = client.atomically(() => client.range({ key: "a", revision }));
  await expect(old).rejects.toMatchObject({ reason: "compacted" });
});

test("reads of a transaction function that overlap see one revision, so no update is lost", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  await client.put("count", "0");
  const seen: string[][] = [];
  /** Another write comes between the first two reads, before the first one is answered. */
  let write: Promise<void> | undefined;
  const store: AttemptStore = {
    transact: (transaction) => client.transact(transaction),
    async range(request) {
      await write;
      const reply = client.range(request);
      write ??= reply.then(() => client.put("count", "10"));
      return reply;
    },
  };
  for (let isStored = false; !isStored;) {
    const attempt = new Attempt(store, undefined);
    const first = attempt.get("count");
    await Promise.resolve();
    const values = (await Promise.all([first, attempt.get("count")])).map((record) => text(record?.value));
    seen.push(values);
    attempt.put("count", String(Number(values[0]) + 1));
    isStored = await attempt.commit();
  }
  expect([seen, await client.get("count")]).toEqual([
    [
      ["0", "0"],
      ["10", "10"],
    ],
    "11",
  ]);
});

test("the reads that decide about writes accept no older answer, even with staleMs", async () => {
  const { connection } = connectToOneNode();
  using client = new KeyValueClient(connection);
  await client.put("a", "1");
  const query = vi.spyOn(connection.session, "query");
  const shared = { staleMs: 500, deadlineMs: 60_000 };
  await client.atomically((attempt) => attempt.get("a"), shared);
  await client.update("a", () => undefined, shared);
  await client.deletePrefix("a", shared);
  expect(query.mock.calls.map(([, , options]) => options?.staleMs)).toEqual([0, 0, 0]);
});

test("an effect fails with the store's refusal, and a lease is revoked when its scope closes", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  const store = KeyValue.over(client);
  const put = (lease: bigint) => ({ kind: "put", key: bytes("a"), value: bytes("1"), lease }) as const;
  const program = Effect.scoped(
    Effect.gen(function* () {
      const { id } = yield* store.lease({ ttlSeconds: 100 });
      yield* store.transact({ compare: [], success: [put(id)], failure: [] });
      return (yield* store.range({ key: bytes("a") })).count;
    }),
  );
  expect(await Effect.runPromise(program)).toBe(1);
  expect(await client.get("a")).toBeUndefined();
  expect(await client.leases()).toEqual([]);
  const refused = store.transact({ compare: [], success: [put(7n)], failure: [] });
  expect(await Effect.runPromise(Effect.flip(refused))).toEqual(new StoreError("noLease"));
  const told = store.changes({ key: bytes("a"), from: 2 }).pipe(Stream.take(2), Stream.runCollect);
  expect((await Effect.runPromise(told)).flatMap(({ changes }) => changes.map(({ kind }) => kind))).toEqual([
    "put",
    "delete",
  ]);
});

test("a lease is revoked with its scope, although the session has expired", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  vi.spyOn(client, "revokeLease").mockRejectedValueOnce(new SessionExpired());
  await Effect.runPromise(Effect.scoped(KeyValue.over(client).lease({ ttlSeconds: 100 })));
  expect(await client.leases()).toEqual([]);
});

test("a lease is revoked if its effect is interrupted while it is granted", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  const interruption = new AbortController();
  const grantLease = client.grantLease.bind(client);
  vi.spyOn(client, "grantLease").mockImplementation(async (...given) => {
    const lease = await grantLease(...given);
    interruption.abort();
    return lease;
  });
  const program = Effect.scoped(KeyValue.over(client).lease({ ttlSeconds: 600 }));
  expect(await Effect.runPromiseExit(program, { signal: interruption.signal })).toMatchObject({ _tag: "Failure" });
  expect(await client.leases()).toEqual([]);
});

test("the prompt shows records, and takes transactions as JSON", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  const commands = commandsOf(revisionVerbs, client);
  const replies: unknown[] = [];
  const isAbsent = '"compare":[{"key":"a","target":"version","is":"equal","operand":0}]';
  const isOne = '"compare":[{"key":"a","target":"value","is":"equal","operand":"1"}]';
  for (const line of [
    "record a",
    `transact {${isAbsent},"success":[{"kind":"put","key":"a","value":"1"}]}`,
    `transact {${isAbsent},"success":[{"kind":"put","key":"a","value":"2"}]}`,
    `transact {${isOne},"success":[{"kind":"put","key":"a","value":"3"}]}`,
    "record a",
    "record a 2",
    "compact 3",
    "record a 2",
    "revoke 5",
    "transact {",
    'transact {"compares":[]}',
    "transact null",
    'transact {"success":[null]}',
    String.raw`transact {"success":[{"kind":"put","key":"\ud800","value":"1"}]}`,
  ]) {
    const reply = await runLine(commands, line);
    replies.push(reply && String(showText(reply)).slice(0, 66));
  }
  expect(replies).toEqual([
    "(nil)",
    "succeeded, revision 2",
    "failed, revision 2",
    "succeeded, revision 3",
    "a 3 (revision 3, created in 2, version 2)",
    "a 1 (revision 2, created in 2, version 1)",
    "(integer) 3",
    "(error) the revision is compacted: the oldest one that can be read",
    "(error) the lease does not exist: it has expired, was revoked, or ",
    '(error) expected a transaction in JSON, such as {"compare":[{"key"',
    "(error) expected compare, success and failure with a list each, go",
    '(error) expected a transaction in JSON, such as {"compare":[{"key"',
    "(error) success: expected an object for each entry",
    expect.stringMatching(/^\(error\) key/),
  ]);
});

test("the prompt shows a binary key in one line, and offers no next command that cannot be typed", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  await Promise.all([Uint8Array.of(0x61, 0xff, 0x0a, 0x62), "b"].map((key) => client.put(key, "")));
  const reply = await runLine(commandsOf(storeVerbs, client), 'keys "" 1');
  expect(reply && String(showText(reply)).split("\n")).toEqual([
    String.raw`a\xff\x0ab`,
    expect.stringContaining("(1 key, and more; the last one cannot be typed"),
  ]);
});

test("a list of leases that fails for another reason than its size is not repeated in pages", async () => {
  const { connection } = connectToOneNode();
  using client = new KeyValueClient(connection);
  vi.spyOn(connection.session, "query").mockRejectedValueOnce(new Error("no answer"));
  await expect(client.leases()).rejects.toThrow("no answer");
});

test("the prompt takes each lease that it prints, also one that is negative for clients of etcd", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  const { id } = await client.grantLease({ id: BigInt.asUintN(64, -5n), ttlSeconds: 60 });
  expect(await runLine(commandsOf(revisionVerbs, client), `renew ${id}`)).toEqual({ answer: 60 });
});

test("the prompt refuses to compare a lease whose last digits JSON would change", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  const lease = await client.grantLease({ id: 7587869753155676423n, ttlSeconds: 60 });
  await client.put("a", "1", { lease });
  const compare = (operand: string) =>
    runLine(
      commandsOf(revisionVerbs, client),
      `transact {"compare":[{"key":"a","operand":${operand},"target":"lease","is":"equal"}]}`,
    );
  expect(await compare(`${lease.id}`)).toEqual({ refusal: expect.stringContaining("in quotes") });
  expect(await compare(`"${lease.id}"`)).toMatchObject({ answer: { data: { succeeded: true } } });
});

test("large results of a write are read from a replica that has applied it, even with staleMs", async () => {
  const { connection } = connectToOneNode();
  using client = new KeyValueClient(connection);
  for (const key of ["a", "b", "c", "d", "e"]) await client.put(key, new Uint8Array(1_000_000));
  const queries = vi.spyOn(connection.session, "submitQuery");
  const shared = { staleMs: 500, deadlineMs: 60_000 };
  await client.transact({ success: [{ kind: "delete", prefix: "", previous: true }] }, shared);
  expect(new Set(queries.mock.calls.map((call) => call[4]?.staleMs))).toEqual(new Set([0]));
});

test("each command of the prompt that takes a lock is refused if the lock is lost", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  const commands = { ...commandsOf(storeVerbs, client), ...commandsOf(revisionVerbs, client) };
  const lock = { key: "jobs", token: 1 };
  const refusal = new LockLost({ key: "jobs" }).message;
  const writes = Object.entries(commands).filter(([, { takesLock }]) => takesLock);
  expect(writes.map(([name]) => name)).toContain("put");
  for (const [name, command] of writes) {
    const words = Array.from({ length: command.words }, () => (name === "transact" ? "{}" : "1"));
    expect([name, await runWords(command, name, words, { lock })]).toEqual([name, { refusal }]);
  }
});
