/** Results above the size of an answer, and readers that a compaction overtakes. */
import { realTime } from "@synod/calls/internal";
import type { KeyRecord, OperationReply } from "@synod/store";
import { encodeGrant, newStore, type Operation } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { expect, test } from "vitest";
import { KeyValueClient } from "../src/index.ts";
import { internalsOf } from "../src/internal.ts";
import { connectToOneNode } from "./one-node.ts";

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const large = (fill: number): Uint8Array => new Uint8Array(900_000).fill(fill);
const range = { key: bytes("a/"), end: bytes("a0") };
const only = (...success: readonly Operation[]) => ({ compare: [], success, failure: [] });
const show = ({ key, value }: KeyRecord): string => `${new TextDecoder().decode(key)}=${value[0]}x${value.length}`;
const stored = (...numbers: readonly number[]): string[] => numbers.map((number) => `a/${number}=${number}x900000`);

function recordsOf(reply: OperationReply): unknown {
  if (reply.kind === "transaction") return reply.replies.map(recordsOf);
  if (reply.kind === "put") return reply.previous && show(reply.previous);
  return (reply.kind === "range" ? reply.records : reply.previous).map(show);
}

async function filled(client = new KeyValueClient(connectToOneNode().connection)): Promise<KeyValueClient> {
  for (let number = 0; number < 8; number++) await client.put(`a/${number}`, large(number));
  return client;
}

test("each operation of a transaction has its whole result, as of its place among the writes", async () => {
  using client = await filled();
  const all = { kind: "range", ...range } as const;
  const { replies, revision } = await client.transact(
    only(
      all,
      { kind: "put", key: bytes("a/0"), value: Uint8Array.of(9), previous: true },
      {
        kind: "transaction",
        transaction: only({ kind: "delete", key: bytes("a/2"), end: bytes("a/7"), previous: true }, all),
      },
      { kind: "delete", key: bytes("a/6"), end: bytes("a/9"), previous: true },
      { ...all, revision: 4, order: { by: "key", descending: true } },
    ),
  );
  expect(revision).toBe(10);
  expect(replies.map(recordsOf)).toEqual([
    stored(0, 1, 2, 3, 4, 5, 6, 7),
    ...stored(0),
    [stored(2, 3, 4, 5, 6), ["a/0=9x1", ...stored(1, 7)]],
    stored(7),
    stored(2, 1, 0),
  ]);
  expect(replies[0]).toMatchObject({ revision: 9, count: 8, more: false });
});

test("large results fail no other call of the same request, and survive a compaction behind them", async () => {
  using client = await filled();
  const conflict = (number: number) =>
    client.transact({
      compare: [{ key: bytes(`a/${number}`), target: "modRevision", is: "equal", operand: 1 }],
      success: [{ kind: "delete", key: bytes(`a/${number}`) }],
      failure: [{ kind: "range", key: bytes(`a/${number}`) }],
    });
  const conflicts = Promise.all([0, 1, 2, 3, 4, 5, 6, 7].map(conflict));
  const deleted = client.transact(only({ kind: "delete", ...range, previous: true }));
  await Promise.all([client.put("small", "1"), client.put("small", "2"), client.compact(12)]);
  expect((await conflicts).flatMap(({ replies }) => replies.flatMap(recordsOf))).toEqual(
    stored(0, 1, 2, 3, 4, 5, 6, 7),
  );
  expect((await deleted).replies.flatMap(recordsOf)).toEqual(stored(0, 1, 2, 3, 4, 5, 6, 7));
});

test("a list that has begun keeps its revision through a compaction, and a new one does not get it", async () => {
  using client = await filled();
  const seen: string[] = [];
  for await (const { records } of internalsOf(client)?.pages(range) ?? []) {
    seen.push(...records.map(show));
    await client.deletePrefix("a/");
    await client.put("other", "");
    await client.compact((await client.revision()) - 1);
  }
  expect(seen).toEqual(stored(0, 1, 2, 3, 4, 5, 6, 7));
  await expect(client.range({ ...range, revision: 9 })).rejects.toMatchObject({ reason: "compacted" });
});

test("a watch that keeps up gets a delete that is larger than the history", async () => {
  using client = await filled();
  await client.retain({ changes: 100, sizeBytes: 1000 });
  const changes = client.changes({ ...range, from: 10, previous: true })[Symbol.asyncIterator]();
  await client.put("a/8", large(8));
  await changes.next();
  await Promise.all([client.transact(only({ kind: "delete", ...range })), client.put("b", ""), client.put("b", "")]);
  const { value } = await changes.next();
  expect(value?.changes.map(({ previous }) => previous && show(previous))).toEqual(stored(0, 1, 2, 3, 4, 5, 6, 7, 8));
  await changes.return(undefined);
});

test("long keys are stored, listed page by page, and watched", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  const keys = ["1", "2", "3"].map((end) => "k".repeat(600_000) + end);
  for (const key of keys) await client.put(key, key.slice(-1));
  const { records } = await client.range({ key: bytes("k"), end: bytes("l") });
  expect(records.map(({ key, value }) => [key.length, value[0]])).toEqual(
    [49, 50, 51].map((digit) => [600_001, digit]),
  );
  const watch = client.watch("k".repeat(2000), { from: await client.revision() });
  await client.put("k".repeat(1999), "beside");
  await client.put(keys[0] ?? "", "new");
  expect((await watch.next()).value?.value).toBe("new");
  await watch.return();
});

test("a watch of one very long key reports only that key", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  const key = "k".repeat(900_000);
  await client.put(`${key.slice(1)}z`, "beside");
  await client.put(key, "own");
  const watch = client.watch(key);
  expect((await watch.next()).value?.value).toBe("own");
  await client.put(`${key.slice(1)}z`, "beside");
  await client.put(key, "again");
  expect((await watch.next()).value?.value).toBe("again");
  await watch.return();
});

test("a lease names all its keys in order, if they need many pages and lie between other keys", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  const { id } = await client.grantLease({ ttlSeconds: 600 });
  const keys = Array.from({ length: 12_000 }, (_, index) => String((index * 7919) % 12_000).padEnd(1024, "-"));
  const puts = keys.map((key, index) => ({ kind: "put", key, value: "", lease: index % 3 ? id : 0n }) as const);
  for (let at = 0; at < puts.length; at += 500) await client.transact({ success: puts.slice(at, at + 500) });
  const text = (key: Uint8Array) => Buffer.from(key).toString();
  expect((await client.lease(id, { keys: true })).keys.map(text)).toEqual(keys.filter((_, at) => at % 3).sort());
  const { records } = await client.range({ key: "0", end: ":" });
  expect(records.map(({ key }) => text(key))).toEqual(keys.toSorted());
});

test("a lease names all its keys, also above the size of an answer", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  const { id } = await client.grantLease({ ttlSeconds: 60 });
  for (const fill of [3, 1, 6, 2, 5, 4])
    await client.transact(only({ kind: "put", key: large(fill), value: bytes(""), lease: id }));
  expect((await client.lease(id, { keys: true })).keys.map((key) => key[0])).toEqual([1, 2, 3, 4, 5, 6]);
});

test("all leases are listed, also above the size of an answer", async () => {
  const store = newStore();
  const count = 530_000;
  const grant = new ByteWriter();
  const reply = new ByteWriter();
  encodeGrant(grant, 0n, 60);
  for (let done = 0; done < count; done++) store.apply(new ByteReader(grant.view()), reply, 1);
  using client = new KeyValueClient(connectToOneNode(realTime, store).connection);
  const ids = await client.leases();
  expect([ids.length, ids.every((id, index) => id === BigInt(index + 1))]).toEqual([count, true]);
});
