/** Requests at the edges of etcd's protocol. The expected results are those of etcd 3.7. */
import { Overloaded } from "@synod/client";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { Access } from "../src/auth/access.ts";
import { addRole } from "../src/auth/accounts.ts";
import { DeleteRangeRequest, RangeRequest, RangeResponse, RangeStreamResponse } from "../src/messages/kv.ts";
import { LeaseKeepAliveRequest, LeaseKeepAliveResponse } from "../src/messages/lease.ts";
import { WatchRequest, WatchResponse } from "../src/messages/watch.ts";
import { decode } from "../src/protobuf/decode.ts";
import { encode, encodeFrame } from "../src/protobuf/encode.ts";
import type { Draft } from "../src/protobuf/message.ts";
import { allMessagesOf, messagesOf, RawClient } from "./raw-client.ts";
import { startSynod, type SynodServer } from "./synod-server.ts";
import { Store, storeOf } from "../src/store.ts";

let server: SynodServer;
let client: RawClient;
const key = Buffer.from("a");
const maxInt64 = "9223372036854775807";

async function post(path: string, body: object): Promise<Record<string, unknown>> {
  const answer = await fetch(`http://${server.endpoint}/v3/${path}`, { method: "POST", body: JSON.stringify(body) });
  return (await answer.json()) as Record<string, unknown>;
}

beforeAll(async () => {
  server = await startSynod();
  client = new RawClient(server.port);
  await post("kv/put", { key: btoa("a"), value: btoa("1") });
});
afterAll(async () => {
  client.close();
  await server[Symbol.asyncDispose]();
});

/** The relations that hold between a key and an operand. */
async function relationsOf(name: string, target: string, operand: object): Promise<string> {
  const holding: string[] = [];
  for (const result of ["EQUAL", "NOT_EQUAL", "GREATER", "LESS"]) {
    const { succeeded, message } = await post("kv/txn", { compare: [{ key: btoa(name), target, result, ...operand }] });
    expect(message).toBeUndefined();
    if (succeeded === true) holding.push(result);
  }
  return holding.join(" ");
}

test.each([
  ["VERSION", "version"],
  ["CREATE", "create_revision"],
  ["MOD", "mod_revision"],
  ["LEASE", "lease"],
])("%s is compared with -1 and MaxInt64", async (target, field) => {
  for (const name of ["a", "missing"]) {
    expect(await relationsOf(name, target, { [field]: -1 })).toBe("NOT_EQUAL GREATER");
    expect(await relationsOf(name, target, { [field]: maxInt64 })).toBe("NOT_EQUAL LESS");
  }
});

test.each([
  ["limit", 1, 1],
  ["min_mod_revision", 1, 0],
  ["min_create_revision", 1, 0],
  ["max_mod_revision", 0, 1],
  ["max_create_revision", 0, 1],
])("a range takes -1 and MaxInt64 as %s", async (field, ...expected) => {
  const answers = await Promise.all(
    [-1, maxInt64].map((value) => post("kv/range", { key: btoa("a"), [field]: value })),
  );
  expect(answers).toMatchObject([{ count: "1" }, { count: "1" }]);
  expect(answers.map(({ kvs = [] }) => (kvs as unknown[]).length)).toEqual(expected);
});

test.each(["kv/range", "kv/compaction", "maintenance/hashkv"])(
  "for %s, MaxInt64 is a future revision",
  async (path) => {
    const message = "etcdserver: mvcc: required revision is a future revision";
    expect(await post(path, { key: btoa("a"), revision: maxInt64 })).toMatchObject({ message });
  },
);

test("the answers in a transaction have the new revision from its first change on", async () => {
  const revision = Number(Object((await post("kv/range", { key: btoa("a") }))["header"]).revision);
  const read = { request_range: { key: btoa("a") } };
  const missed = { request_delete_range: { key: btoa("missing") } };
  const nested = { request_txn: { success: [{ request_put: { key: btoa("nested") } }] } };
  const [before, after] = [revision, revision + 1].map((each) => ({ header: { revision: String(each) } }));
  expect(await post("kv/txn", { success: [read, missed, nested, read] })).toMatchObject({
    responses: [{ response_range: before }, { response_delete_range: before }, {}, { response_range: after }],
  });
});

test.for(["compare", "success", "failure"])("a nested %s counts together with the outer list", async (list) => {
  const read = { request_range: { key: btoa("a") } };
  const errorWith = async (count: number) => {
    const request_txn = { [list]: Array(count).fill(list === "compare" ? read.request_range : read) };
    return (await post("kv/txn", { [list === "failure" ? list : "success"]: [read, { request_txn }] }))["message"];
  };
  expect([await errorWith(126), await errorWith(127)]).toEqual([
    undefined,
    "etcdserver: too many operations in txn request",
  ]);
});

test("the longest lease has 9,000,000,000 seconds", async () => {
  expect(await post("lease/grant", { TTL: 9e9 + 1 })).toMatchObject({ message: "etcdserver: too large lease TTL" });
  expect(await post("lease/grant", { ID: 9, TTL: 9e9 })).toMatchObject({ TTL: "9000000000" });
  await post("lease/revoke", { ID: 9 });
});

test("a lease is not promised more time than it has left", async () => {
  using lease = vi.spyOn(Store.prototype, "lease");
  lease.mockResolvedValue({ id: 9n, ttlSeconds: 60, remainingSeconds: 1.9, keys: [] });
  expect(await post("lease/timetolive", { ID: 9 })).toMatchObject({ TTL: "1", grantedTTL: "60" });
});

test("a renewal that finds no majority does not say that the lease has ended", async () => {
  using renewLease = vi.spyOn(Store.prototype, "renewLease");
  renewLease.mockRejectedValue(Object.assign(new Error("no majority"), { _tag: "NoQuorum" }));
  expect(await post("lease/keepalive", { ID: 9 })).toMatchObject({ error: { code: 14 } });
});

test("a lease may have a negative id", async () => {
  expect(await post("lease/timetolive", { ID: -1 })).toMatchObject({ ID: "-1", TTL: "-1" });
  expect(await post("lease/grant", { ID: -5, TTL: 60 })).toMatchObject({ ID: "-5" });
  await post("kv/put", { key: btoa("leased"), lease: -5 });
  expect(await post("kv/range", { key: btoa("leased") })).toMatchObject({ kvs: [{ lease: "-5" }] });
  expect(await post("lease/leases", {})).toMatchObject({ leases: [{ ID: "-5" }] });
  expect(await post("lease/keepalive", { ID: -5 })).toMatchObject({ result: { ID: "-5", TTL: "60" } });
  expect(await relationsOf("leased", "LEASE", { lease: -5 })).toBe("EQUAL");
  for (const lease of [-1, 0, 5]) expect(await relationsOf("leased", "LEASE", { lease })).toBe("NOT_EQUAL LESS");
  expect(await relationsOf("leased", "LEASE", { lease: -6 })).toBe("NOT_EQUAL GREATER");
  await post("lease/revoke", { ID: -5 });
  expect(await post("kv/range", { key: btoa("leased") })).not.toHaveProperty("kvs");
});

test("the renewals of a stream run together, and read nothing", async () => {
  const { id } = await server.store.grantLease({ ttlSeconds: 60 });
  const renewLease = Store.prototype.renewLease.bind(storeOf(server.store));
  const allRun = Promise.withResolvers<void>();
  const reads = vi.spyOn(Store.prototype, "status");
  const renewals = vi.spyOn(Store.prototype, "renewLease").mockImplementation(async (...given) => {
    if (renewals.mock.calls.length === 100) allRun.resolve();
    await allRun.promise;
    return renewLease(...given);
  });
  const ids = Array.from({ length: 100 }, (_, index) => (index % 2 === 0 ? id : BigInt(index) << 32n));
  const stream = client.open("/etcdserverpb.Lease/LeaseKeepAlive");
  stream.end(Buffer.concat(ids.map((ID) => encodeFrame(LeaseKeepAliveRequest, { ID }))));
  const answers = await allMessagesOf(stream, LeaseKeepAliveResponse);
  expect(answers).toMatchObject(ids.map((ID) => ({ ID, TTL: ID === id ? 60 : 0 })));
  expect(reads).not.toHaveBeenCalled();
  vi.restoreAllMocks();
});

function compressed(content: Buffer): Buffer {
  const head = Buffer.of(1, 0, 0, 0, 0);
  head.writeUInt32BE(content.length, 1);
  return Buffer.concat([head, content]);
}

test("requests may be compressed with gzip, and are limited after inflating", async () => {
  const gzip = { "grpc-encoding": "gzip" };
  const range = (request: Buffer) => client.send("/etcdserverpb.KV/Range", request, gzip);
  for (const request of [compressed(gzipSync(encode(RangeRequest, { key }))), encodeFrame(RangeRequest, { key })]) {
    expect(decode(RangeResponse, (await range(request)).body.subarray(5))).toMatchObject({ count: 1 });
  }
  expect(await range(compressed(gzipSync(Buffer.alloc(3 * 2 ** 20))))).toMatchObject({ status: "8" });
  expect(await range(compressed(Buffer.from("no gzip")))).toMatchObject({ status: "13" });
  const watch = client.open("/etcdserverpb.Watch/Watch", gzip);
  watch.write(compressed(gzipSync(encode(WatchRequest, { create_request: { key } }))));
  expect(await messagesOf(watch, WatchResponse).next()).toMatchObject({ value: { created: true } });
  watch.close();
});

test("a delete obeys the limit of requests, also as JSON", async () => {
  const from = Buffer.alloc(800_000, "x");
  const to = Buffer.alloc(800_000, "y");
  const text = "etcdserver: request is too large";
  const request = encodeFrame(DeleteRangeRequest, { key: from, range_end: to });
  expect(await client.send("/etcdserverpb.KV/DeleteRange", request)).toMatchObject({ status: "3", text });
  const json = { key: from.toString("base64"), range_end: to.toString("base64") };
  expect(await post("kv/deleterange", json)).toMatchObject({ code: 3, message: text });
});

test("no progress is reported below the start of a watch, whose id may be any number", async () => {
  const stream = client.open("/etcdserverpb.Watch/Watch");
  const later = client.open("/etcdserverpb.Watch/Watch");
  const answers = messagesOf(stream, WatchResponse);
  const laterAnswers = messagesOf(later, WatchResponse);
  const id = BigInt(maxInt64);
  stream.write(encodeFrame(WatchRequest, { create_request: { key, start_revision: 1e9, watch_id: id } }));
  later.write(encodeFrame(WatchRequest, { create_request: { key } }));
  await Promise.all([answers.next(), laterAnswers.next()]);
  for (const each of [stream, later]) each.write(encodeFrame(WatchRequest, { progress_request: {} }));
  expect(await laterAnswers.next()).toMatchObject({ value: { watch_id: -1 } });
  stream.write(encodeFrame(WatchRequest, { cancel_request: { watch_id: id } }));
  expect(await answers.next()).toMatchObject({ value: { watch_id: id, canceled: true } });
  for (const each of [stream, later]) each.close();
});

test("RangeStream sends a range in parts, of which the last has the header and the count", async () => {
  const value = Buffer.alloc(400_000).toString("base64");
  for (let index = 0; index < 8; index++) await post("kv/put", { key: btoa(`r/${index}`), value });
  const range = { key: Buffer.from("r/"), range_end: Buffer.from("r0") };
  const partsOf = async (request: Draft<typeof RangeRequest>) => {
    const stream = client.open("/etcdserverpb.KV/RangeStream").end(encodeFrame(RangeRequest, request));
    const parts = await allMessagesOf(stream, RangeStreamResponse);
    return parts.flatMap(({ range_response: part }) => part ?? []);
  };
  expect((await partsOf(range)).length).toBeGreaterThan(2);
  for (const more of [{}, { limit: 5 }, { limit: 8 }, { count_only: true }, { keys_only: true }, { revision: 2 }]) {
    const request = { ...range, ...more };
    const parts = await partsOf(request);
    for (const part of parts.slice(0, -1)) expect(part).toMatchObject({ header: undefined, more: false, count: 0 });
    const whole = await client.call("/etcdserverpb.KV/Range", [RangeRequest, RangeResponse], request);
    const merged = { ...parts.at(-1), kvs: parts.flatMap(({ kvs }) => kvs) };
    expect(encode(RangeResponse, merged).equals(encode(RangeResponse, whole)), JSON.stringify(more)).toBe(true);
  }
  for (const more of [{ sort_order: "DESCEND" }, { min_mod_revision: 1 }] as const) {
    const request = encodeFrame(RangeRequest, { ...range, ...more });
    expect(await client.send("/etcdserverpb.KV/RangeStream", request)).toMatchObject({ status: "12" });
  }
});

test("the answer for a missing lease has no lower revision than the renewal before it", async () => {
  await post("lease/grant", { ID: 70_001, TTL: 60 });
  // The server does not learn of this revision until the renewal.
  const { revision } = await server.store.transact({ success: [{ kind: "put", key: "unseen", value: "" }] });
  const stream = client.open("/etcdserverpb.Lease/LeaseKeepAlive");
  stream.end(Buffer.concat([70_001n, 70_002n].map((ID) => encodeFrame(LeaseKeepAliveRequest, { ID }))));
  expect(await allMessagesOf(stream, LeaseKeepAliveResponse)).toMatchObject([
    { TTL: 60, header: { revision } },
    { TTL: 0, header: { revision } },
  ]);
});

test("a change that makes the accounts too large does not fail those that are written with it", async () => {
  const access = new Access(storeOf(server.store));
  const names = ["a", "b", "x".repeat(2_000_000), "c", "d"];
  const outcomes = await Promise.allSettled(names.map((name) => access.change((now) => addRole(now, name))));
  const errors = outcomes.map((each) => (each.status === "rejected" ? each.reason.message : ""));
  const { roles } = await access.refresh();
  access.close();
  expect(errors).toEqual(["", "", "etcdserver: request is too large", "", ""]);
  expect(Object.keys(roles)).toEqual(["a", "b", "c", "d"]);
});

test.for(["kv/compaction", "auth/role/add"])(
  "%s succeeds although the read after its write is refused",
  async (path) => {
    await post("kv/put", { key: btoa("a") });
    const { revision } = await server.store.range({ key });
    using range = vi.spyOn(Store.prototype, "status");
    range.mockRejectedValue(new Overloaded({ message: "too many reads wait", mayTakeEffect: false }));
    const request = path === "kv/compaction" ? { revision } : { name: "overloaded" };
    expect(await post(path, request)).toEqual({ header: expect.objectContaining({ revision: String(revision) }) });
  },
);
