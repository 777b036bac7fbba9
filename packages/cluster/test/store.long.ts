/**
 * Tests the calls that need revisions, on one cluster.
 */
import { internalsOf } from "@synod/client/internal";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { Cluster } from "../src/index.ts";
import { patient, soon } from "./load.ts";

const bytes = (text: string): Uint8Array<ArrayBuffer> => new TextEncoder().encode(text);
const text = (given = new Uint8Array(0)): string => new TextDecoder().decode(given);

let cluster: Cluster;
beforeAll(async () => {
  cluster = await Cluster.start({ nodes: 3, placement: "node" });
});
afterAll(() => cluster.close());

test("a new store begins at revision 1, and each write of any kind adds one", async () => {
  const client = cluster.client();
  expect(await client.range({ key: bytes("a") }, patient)).toEqual({ revision: 1, records: [], more: false, count: 0 });
  await client.put("a", "1", patient);
  const put = { kind: "put", key: bytes("a"), value: bytes("2"), previous: true } as const;
  const isFirst = { key: bytes("a"), target: "version", is: "equal", operand: 1 } as const;
  const record = { key: bytes("a"), value: bytes("1"), createRevision: 2, modRevision: 2, version: 1, lease: 0n };
  expect(await client.transact({ compare: [isFirst], success: [put], failure: [] }, patient)).toEqual({
    revision: 3,
    succeeded: true,
    replies: [{ kind: "put", previous: record }],
  });
  expect(await client.get("a", patient)).toBe("2");
  const before = await client.range({ key: bytes("a"), revision: 2 }, patient);
  expect(before).toEqual({ revision: 3, records: [record], more: false, count: 1 });
});

test("a watch reports every change once and in order while nodes fail, and reports progress", async () => {
  const writer = cluster.client();
  const reader = cluster.client();
  const range = { key: bytes("w/"), end: bytes("w0") };
  const { revision: from } = await reader.range(range, patient);
  const changes = reader.changes({ ...range, from: from + 1, previous: true });
  const told: string[] = [];
  const reading = (async () => {
    for await (const { changes: each } of changes) {
      told.push(...each.map(({ kind, record, previous }) => `${kind} ${text(record.value)} ${text(previous?.value)}`));
      if (each.at(-1)?.kind === "delete") return;
    }
  })();
  const expected = ["put 0 "];
  await writer.put("w/a", "0", patient);
  for (let count = 1; count <= 30; count++) {
    if (count % 10 === 5) await cluster.kill((count % 3) + 1);
    if (count % 10 === 9) await cluster.restart(((count - 4) % 3) + 1);
    await writer.put("w/a", String(count), patient);
    await writer.put("other", "", patient);
    expected.push(`put ${count} ${count - 1}`);
  }
  await writer.delete("w/a", patient);
  await reading;
  expect(told).toEqual([...expected, "delete  30"]);
  const quiet = reader.changes({ ...range, progressMs: 1 })[Symbol.asyncIterator]();
  const { revision } = await reader.range(range, patient);
  expect(await quiet.next()).toEqual({ done: false, value: { revision, changes: [] } });
  await quiet.return(undefined);
  const watch = reader.changes({ ...range, from: revision + 1 });
  const asked = watch[Symbol.asyncIterator]();
  const first = asked.next();
  watch.requestProgress();
  expect(await first).toEqual({ done: false, value: { revision, changes: [] } });
  await asked.return(undefined);
});

test("a range of any size is complete, in the requested order and up to the limit", async () => {
  const client = cluster.client();
  const range = { key: bytes("r/"), end: bytes("r0") };
  const value = "v".repeat(300_000);
  for (let count = 0; count < 9; count++) await client.put(`r/${count}`, value, patient);
  const keysOf = async (request: object): Promise<string> =>
    (await client.range({ ...range, ...request }, patient)).records.map(({ key }) => text(key).slice(2)).join("");
  expect(await keysOf({})).toBe("012345678");
  expect(await keysOf({ limit: 4 })).toBe("0123");
  expect(await keysOf({ order: { by: "modRevision", descending: true } })).toBe("876543210");
  expect(await keysOf({ order: { by: "key", descending: true }, limit: 5 })).toBe("87654");
  expect(await client.range({ ...range, limit: 4 }, patient)).toMatchObject({ more: true, count: 9 });
});

test("compacted revisions cannot be read, and a watch learns where it can continue", async () => {
  const client = cluster.client();
  await client.range({ key: bytes("c") }, patient);
  await client.put("c", "1", patient);
  const { revision } = await client.range({ key: bytes("c") }, patient);
  await client.put("c", "2", patient);
  expect(await client.compact(revision, patient)).toBe(revision + 1);
  const old = { key: bytes("c"), revision: revision - 1 };
  const isCompacted = { name: "StoreError", reason: "compacted", revision };
  await expect(client.range(old, patient)).rejects.toMatchObject(isCompacted);
  await expect(client.compact(revision, patient)).rejects.toMatchObject(isCompacted);
  await expect(client.compact(revision + 2, patient)).rejects.toMatchObject({ reason: "futureRevision" });
  const changes = client.changes({ key: bytes("c"), from: 1 })[Symbol.asyncIterator]();
  await expect(changes.next()).rejects.toMatchObject(isCompacted);
  const rest = client.changes({ key: bytes("c"), from: revision })[Symbol.asyncIterator]();
  expect(await rest.next()).toMatchObject({ value: { revision } });
  expect(await rest.next()).toMatchObject({ value: { revision: revision + 1 } });
});

test("a lease that is not renewed ends with its keys, even if its leader is gone", async () => {
  const client = cluster.client();
  // The lease must last until the renewal below, also on a busy machine.
  const { id } = await client.grantLease({ ttlSeconds: 5 }, patient);
  const put = (key: string, lease: bigint) => ({ kind: "put", key: bytes(key), value: bytes(""), lease }) as const;
  const range = { key: bytes("l/"), end: bytes("l0") };
  const puts = [put("l/a", id), put("l/b", id), put("l/c", 0n)];
  const { revision } = await client.transact({ compare: [], success: puts, failure: [] }, patient);
  const changes = client.changes({ ...range, from: revision + 1 })[Symbol.asyncIterator]();
  const { leader } = await cluster.status();
  await client.renewLease(id, patient);
  expect(await client.lease(id, { keys: true, ...patient })).toMatchObject({ id, keys: [bytes("l/a"), bytes("l/b")] });
  await cluster.kill(leader);
  const { value } = await changes.next();
  expect(value?.changes.map(({ kind, record }) => `${kind} ${text(record.key)}`)).toEqual(["delete l/a", "delete l/b"]);
  await expect(client.renewLease(id, patient)).rejects.toMatchObject({ reason: "noLease" });
  await cluster.restart(leader);
});

test("when a client disappears, the next one gets its place in a semaphore, and watches report that its entry is gone", async () => {
  const gone = cluster.client();
  const client = cluster.client();
  const options = { size: 1, ttlMs: 1000 };
  const lost = await gone.semaphore("uploads", options);
  await gone.register("services/billing", "10.0.0.4:8080", { ttlMs: options.ttlMs });
  const reported: (string | undefined)[] = [];
  const watching = (async () => {
    for await (const { value } of client.watch("services/billing/")) if (reported.push(value) === 2) return;
  })();
  await vi.waitFor(() => expect(reported[0]).toBe("10.0.0.4:8080"), soon);
  gone.close();
  const place = await client.semaphore("uploads", { size: 1 });
  await client.put("uploaded", "", { lock: place, ...patient });
  await expect(client.put("uploaded", "", { lock: lost, ...patient })).rejects.toMatchObject({ _tag: "LockLost" });
  await watching;
  expect(reported).toEqual(["10.0.0.4:8080", undefined]);
  await place.release();
});

test("the quota that is set reaches the store through the log, and deletes continue above it", async () => {
  await using small = await Cluster.start({ nodes: 3, placement: "cluster", quotaBytes: 2 ** 20 });
  const client = small.client();
  await expect.poll(async () => (await internalsOf(client)?.status(patient))?.quotaBytes).toBe(2 ** 20);
  await client.put("a", new Uint8Array(600_000), patient);
  await expect(client.put("b", new Uint8Array(600_000), patient)).rejects.toMatchObject({ reason: "noSpace" });
  await client.delete("a", patient);
  await client.put("b", new Uint8Array(600_000), patient);
});

test("a history without a limit keeps its changes, and a limit that is no number is refused", async () => {
  const client = cluster.client();
  await client.put("kept", "1", patient);
  const { revision } = await client.range({ key: "kept" }, patient);
  await client.retain({ changes: Infinity, sizeBytes: Infinity, seconds: Infinity }, patient);
  for (const changes of [NaN, null, "", new Date()] as number[]) {
    await expect(client.retain({ changes, sizeBytes: 1e6 })).rejects.toThrow("changes: expected a number from 0");
  }
  await expect(client.retain({ changes: 1000 } as never)).rejects.toThrow("sizeBytes: expected a number from 0");
  await expect(client.compact(-1)).rejects.toThrow("revision: expected a number from 0");
  for (const value of ["2", "3"]) await client.put("kept", value, patient);
  const { records } = await client.range({ key: "kept", revision }, patient);
  expect(records.map(({ value }) => text(value))).toEqual(["1"]);
});

test("a lease lasts at least as long as asked, and an impossible time grants none", async () => {
  const client = cluster.client();
  const lasting = await client.grantLease({ ttlSeconds: 100.1 }, patient);
  const longest = await client.grantLease({ ttlSeconds: 9e12 }, patient);
  expect([lasting.ttlSeconds, longest.ttlSeconds]).toEqual([101, 9e12]);
  for (const ttlSeconds of [-1, 0, NaN, Infinity, Number.MAX_SAFE_INTEGER, new Date() as never]) {
    await expect(client.grantLease({ id: 4711n, ttlSeconds })).rejects.toThrow("ttlSeconds: expected a number");
  }
  expect(await client.leases(patient)).not.toContain(4711n);
});

test.each(["", "x", 1.5, undefined])("a comparison of a version with %j is refused", async (operand) => {
  const compare = [{ key: "missing", target: "version", is: "equal", operand: operand as string }] as const;
  await expect(cluster.client().transact({ compare })).rejects.toThrow("operand: expected a whole number");
});

test("a call with an argument of the wrong type changes nothing", async () => {
  const client = cluster.client();
  await client.put("stays", "1", patient);
  const before = await client.revision(patient);
  await expect(client.deletePrefix(undefined as never)).rejects.toThrow("prefix: expected a string or bytes");
  for (const signal of [null, new AbortController()] as never[]) {
    await expect(client.put("stays", "2", { signal })).rejects.toThrow("signal: expected an AbortSignal");
  }
  await expect(client.put("stays", "2", { deadlineMs: new Date() as never })).rejects.toThrow("deadlineMs: expected");
  await expect(client.get("stays", { staleMs: new Date() as never })).rejects.toThrow("staleMs: expected");
  await expect(client.lock("stays/lock", { ttlMs: "5 s" as never })).rejects.toThrow('got "5 s"');
  await expect(client.revokeLease(5 as never)).rejects.toThrow("lease: expected a bigint");
  expect(() => client.changes({ prefix: "", only: "PUT" as never })).toThrow("only: expected put or delete");
  expect(await client.revision(patient)).toBe(before);
  // Digits from the environment count as a number.
  await using _ = await client.lock("stays/lock", { ttlMs: "5000" as never });
  expect(await client.barrier("stays/barrier", { size: 1, ttlMs: "5000" as never })).toBeTypeOf("number");
});
