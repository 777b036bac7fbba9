/** A node's own replica serves watches and serializable transactions. */
import { ReplicaUnavailable } from "@synod/replica/internal";
import { once } from "node:events";
import { performance } from "node:perf_hooks";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { PutRequest, PutResponse, RangeRequest, RangeResponse, TxnRequest, TxnResponse } from "../src/messages/kv.ts";
import { WatchRequest, WatchResponse } from "../src/messages/watch.ts";
import { encodeFrame } from "../src/protobuf/encode.ts";
import { newNode, serve, startBesideReplica } from "./beside-replica.ts";
import { enableLogins, login, post } from "./json-calls.ts";
import { answerOf, messagesOf, type RawClient } from "./raw-client.ts";

const key = Buffer.from("a");
const putThrough = (client: RawClient) => client.call("/etcdserverpb.KV/Put", [PutRequest, PutResponse], { key });
const transact = (client: RawClient, request: object) =>
  client.call("/etcdserverpb.KV/Txn", [TxnRequest, TxnResponse], request as TxnRequest) as Promise<TxnResponse>;

/** A new store has revision 1. The clock stands still. */
async function start() {
  const clock = vi.spyOn(performance, "now").mockReturnValue(1000);
  onTestFinished(() => clock.mockRestore());
  const node = await startBesideReplica();
  async function watch(start_revision: number, more: object = {}) {
    const stream = node.client.open("/etcdserverpb.Watch/Watch");
    stream.write(
      encodeFrame(WatchRequest, { create_request: { key, range_end: Buffer.from("x"), start_revision, ...more } }),
    );
    const answers = messagesOf(stream, WatchResponse);
    const next = async () => (await answers.next()).value;
    /** The events of each message, up to this revision. */
    async function through(revision: number): Promise<readonly string[]> {
      const events = (await next())?.events ?? [];
      for (const { kv } of events) expect(kv?.value.every((byte) => byte === kv.key[0])).toBe(true);
      const told = events.map(({ kv }) => `${String(kv?.key)}${kv?.mod_revision}`).join(" ");
      return events.at(-1)?.kv?.mod_revision === revision ? [told] : [told, ...(await through(revision))];
    }
    return { createdAt: (await next())?.header?.revision, next, through };
  }
  const first = await watch(0);
  node.state.readIndexes = 0;
  return { ...node, first, watch };
}

describe("a watch from a revision", () => {
  test("gets its earlier changes in one message, and then the new ones, without the leader", async () => {
    const { state, put, watch } = await start();
    for (const keys of [["a"], ["b", "c"], ["y"], ["d"], ["z"]]) await put(keys);
    const { createdAt, through } = await watch(3);
    expect([createdAt, await through(5)]).toEqual([6, ["b3 c3 d5"]]);
    await put(["e"]);
    expect([await through(7), state.readIndexes]).toEqual([["e7"], 0]);
  });

  test.for([
    ["ends in the next page", 150_000, ["a2 b2 c2 d3 e3 f3", "g4 h4 i4"]],
    ["is larger than a page", 400_000, ["a2 b2 c2", "d3 e3 f3", "g4 h4 i4"]],
  ] as const)("gets a revision that %s once and whole", async ([, sizeBytes, messages]) => {
    const { put, watch } = await start();
    for (const keys of ["abc", "def", "ghi"]) await put(keys.split(""), sizeBytes);
    expect(await (await watch(2)).through(4)).toEqual(messages);
  });

  test("is created after an earlier watch of its stream", async () => {
    const { client, put } = await start();
    await put(["z"]);
    const stream = client.open("/etcdserverpb.Watch/Watch");
    const requests = [0, 2].map((from) => ({ create_request: { key, start_revision: from, watch_id: 10 + from } }));
    stream.write(Buffer.concat(requests.map((request) => encodeFrame(WatchRequest, request))));
    const answers = messagesOf(stream, WatchResponse);
    expect([(await answers.next()).value?.watch_id, (await answers.next()).value?.watch_id]).toEqual([10, 12]);
  });

  test("gets each change once, as do a thousand others that are requested with it", async () => {
    const { client, put } = await start();
    for (const each of "abc") await put([each], 1000);
    const stream = client.open("/etcdserverpb.Watch/Watch");
    const starts = Array.from({ length: 1000 }, (_, id) => 2 + (id % 4));
    const requests = starts.map((from) => ({
      create_request: { key, range_end: Buffer.from("x"), start_revision: from },
    }));
    stream.write(Buffer.concat(requests.map((request) => encodeFrame(WatchRequest, request))));
    const seen: unknown[][] = [];
    let complete = 0;
    for await (const { created, watch_id: id, events } of messagesOf(stream, WatchResponse)) {
      if (created && seen.push([]) === 10) await put(["d"]);
      seen[Number(id)]?.push(...events.map(({ kv }) => kv?.mod_revision));
      if (events.at(-1)?.kv?.mod_revision === 5 && ++complete === starts.length) break;
    }
    expect(seen).toEqual(starts.map((from) => [2, 3, 4, 5].filter((revision) => revision >= from)));
  });

  test("has no previous value from a compacted revision, as in etcd", async () => {
    const { store, put, watch } = await start();
    for (const each of "aaa") await put([each]);
    await store.compact(3);
    const answer = await (await watch(3, { prev_kv: true })).next();
    expect(answer?.events.map(({ prev_kv }) => prev_kv?.mod_revision)).toEqual([undefined, 3]);
  });

  test("reads no values that it filters out", async () => {
    const { state, store, put, watch } = await start();
    await put(["a"], 100_000);
    await store.transact({ success: [{ kind: "delete", key }] });
    const { through } = await watch(2, { filters: ["NOPUT"] });
    expect(await through(3)).toEqual(["a3"]);
    expect(state.lastOwnBytes).toBeLessThan(1000);
  });

  test("is cancelled if that is compacted, although another watch still holds the changes", async () => {
    const { store, put, watch } = await start();
    for (const each of "abc") await put([each]);
    await store.compact(4);
    expect(await (await watch(3)).next()).toMatchObject({ canceled: true, compact_revision: 4, events: [] });
  });

  test("can be cancelled once after a compaction has ended it, as in etcd", async () => {
    const { store, put, client } = await start();
    for (const each of "abc") await put([each]);
    await store.compact(4);
    const stream = client.open("/etcdserverpb.Watch/Watch");
    const answers = messagesOf(stream, WatchResponse);
    const next = async () => (await answers.next()).value;
    stream.write(encodeFrame(WatchRequest, { create_request: { key, start_revision: 2, watch_id: 7 } }));
    expect([await next(), await next()]).toMatchObject([{ created: true }, { compact_revision: 4 }]);
    const cancel = { cancel_request: { watch_id: 7 } };
    for (const request of [cancel, cancel, { create_request: { key } }])
      stream.write(encodeFrame(WatchRequest, request));
    expect([await next(), await next()]).toMatchObject([
      { watch_id: 7, canceled: true, compact_revision: 0 },
      { created: true },
    ]);
  });

  test("includes what its node has answered", async () => {
    const { state, client, put, watch, first } = await start();
    await put(["b"]);
    state.isBehind = true;
    await putThrough(client);
    const { createdAt, through } = await watch(2);
    expect([createdAt, await through(3), await first.through(3)]).toEqual([3, ["b2 a3"], ["b2", "a3"]]);
  });

  test.for([0, 2])("%i is created without a majority, and continues when that is back", async (from) => {
    const { state, put, watch, catchUp } = await start();
    await put(["a"]);
    Object.assign(state, { hasMajority: false, isBehind: true });
    await put(["b"]);
    const { createdAt, through } = await watch(from);
    expect(createdAt).toBe(2);
    if (from > 0) expect(await through(2)).toEqual(["a2"]);
    catchUp();
    expect(await through(3)).toEqual(["b3"]);
  });

  test("ends as unavailable when the replica halts, and the node refuses other calls before they take effect", async () => {
    const { own, put, client, store } = await start();
    const stream = client.open("/etcdserverpb.Watch/Watch");
    const ended = answerOf(stream);
    stream.write(encodeFrame(WatchRequest, { create_request: { key } }));
    await once(stream, "data");
    vi.spyOn(own, "answerNow").mockThrow(new ReplicaUnavailable("it has halted"));
    await put(["a"]);
    expect(await ended).toMatchObject({ status: "14", text: expect.stringContaining("no working replica") });
    await expect(putThrough(client)).rejects.toThrow(/^14: .*it has halted/);
    expect(await store.range({ key })).toMatchObject({ revision: 2 });
  });
});

describe("a transaction beside a replica that is behind", () => {
  const get = (more: object = {}) => ({ request_range: { key, serializable: true, ...more } });
  const revisionOf = async (client: RawClient, request: object) => (await transact(client, request)).header?.revision;

  test.for([
    ["serializable reads of keys", 2, { compare: [{ key }], success: [get()], failure: [get(), get({ revision: 1 })] }],
    ["a linearizable read", 3, { success: [get(), get({ serializable: false })] }],
    ["a linearizable read that does not run", 3, { success: [get()], failure: [get({ serializable: false })] }],
    ["only comparisons", 3, { compare: [{ key }] }],
    ["a revision that the replica lacks", 3, { success: [get({ revision: 3 })] }],
    ["a put", 4, { success: [get(), { request_put: { key } }] }],
  ] as const)("with %s has revision %i", async ([, revision, request]) => {
    const { state, client, put } = await startBesideReplica();
    await putThrough(client);
    state.isBehind = true;
    await put(["a"]);
    expect(await revisionOf(client, request)).toBe(revision);
  });

  test("sees what its node may have answered before it started", async () => {
    const { client } = await startBesideReplica("a");
    expect(await revisionOf(client, { success: [get()] })).toBe(2);
  });

  test("sees what its node has answered", async () => {
    const { state, client } = await startBesideReplica();
    state.isBehind = true;
    await putThrough(client);
    expect(await revisionOf(client, { success: [get()] })).toBe(2);
  });
});

test("the first serializable read sees what its node may have answered before it started", async () => {
  const { client } = await startBesideReplica("a");
  const answer = await client.call("/etcdserverpb.KV/Range", [RangeRequest, RangeResponse], {
    key,
    serializable: true,
  });
  expect(answer.count).toBe(1);
});

test("a node that no client has called answers a serializable transaction after the majority is lost", async () => {
  const { state, client } = await startBesideReplica();
  await expect.poll(() => state.readIndexes).toBe(1);
  state.hasMajority = false;
  const answer = await transact(client, { success: [{ request_range: { key, serializable: true } }] });
  expect(answer.header?.revision).toBe(1);
});

test("a serializable transaction has all its results, also if they exceed one reply", async () => {
  const { client, put } = await startBesideReplica();
  await putThrough(client);
  await put(["a"], 1_500_000);
  const success = Array.from({ length: 4 }, () => ({ request_range: { key, serializable: true } }));
  const answer = await transact(client, { success });
  const lengths = [0, 1, 2, 3].map((at) => answer.responses?.at(at)?.response_range?.kvs?.at(0)?.value?.length);
  expect(lengths).toEqual(Array(4).fill(1_500_000));
});

test("a thousand serializable transactions at once get each its own value", async () => {
  const { client, put } = await startBesideReplica();
  await putThrough(client);
  await put(["b", "c"]);
  const keys = Array.from({ length: 1000 }, (_, index) => (index % 2 === 0 ? "b" : "c"));
  const valueOf = async (each: string) => {
    const answer = await transact(client, {
      success: [{ request_range: { key: Buffer.from(each), serializable: true } }],
    });
    return String(answer.responses?.at(0)?.response_range?.kvs?.at(0)?.value);
  };
  expect(await Promise.all(keys.map(valueOf))).toEqual(keys);
});

const range = (client: RawClient, request: object) =>
  client.call("/etcdserverpb.KV/Range", [RangeRequest, RangeResponse], { key, serializable: true, ...request });

test.each([
  ["reads of keys", (client: RawClient) => range(client, {})],
  ["lists of one page", (client: RawClient) => range(client, { range_end: Buffer.from("x") })],
  [
    "transactions",
    (client: RawClient) => transact(client, { success: [{ request_range: { key, serializable: true } }] }),
  ],
])("other work gets a turn between slow serializable %s", async (_, read) => {
  const { client, state } = await startBesideReplica();
  await putThrough(client);
  await read(client);
  let nowMs = performance.now();
  let inTurn = 0;
  let maxInTurn = 0;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());
  state.onOwnRead = () => {
    nowMs += 15;
    maxInTurn = Math.max(maxInTurn, ++inTurn);
    setImmediate(() => (inTurn = 0));
  };
  await Promise.all(Array.from({ length: 20 }, () => read(client)));
  // The rest of one slice and a whole one.
  expect([1, 2]).toContain(maxInTurn);
});

test.each([
  ["a key", {}],
  ["a list", { range_end: Buffer.from("x") }],
])("a serializable read of %s needs a read index only for a revision that its replica lacks", async (_, request) => {
  const { state, client, put } = await startBesideReplica();
  await putThrough(client);
  Object.assign(state, { isBehind: true, readIndexes: 0 });
  await put(["a"]);
  expect([await range(client, request), state.readIndexes]).toMatchObject([{ kvs: [{ version: 1 }] }, 0]);
  expect(await range(client, { ...request, revision: 3 })).toMatchObject({ kvs: [{ version: 2 }] });
  await expect(range(client, { ...request, revision: 4 })).rejects.toThrow("future revision");
});

describe("a node that has missed a change of the accounts", () => {
  async function startBehind() {
    const node = await startBesideReplica();
    const { server: other } = await serve(node.elsewhere);
    const token = await enableLogins(other);
    const user = { name: "ada", password: "ada" };
    await post(other, "auth/user/add", user, token);
    await post(other, "auth/user/grant", { user: "ada", role: "root" }, token);
    const own = await login(node.server, user);
    await post(node.server, "lease/grant", { ID: 1, TTL: 60 }, own);
    node.state.isBehind = true;
    const change = (route: string, request: object) => post(other, route, request, token);
    return { ...node, change, ask: (route: string, request: object) => post(node.server, route, request, own) };
  }
  const named = { key: btoa("a") };

  test.for([
    ["kv/put", named],
    ["kv/range", named],
    ["kv/range", { ...named, range_end: btoa("b") }],
    ["kv/txn", { success: [{ request_range: named }] }],
    ["kv/compaction", { revision: 1 }],
    ["lease/grant", { TTL: 60 }],
    ["lease/revoke", { ID: 1 }],
    ["lease/timetolive", { ID: 1 }],
    ["lock/lock", { name: btoa("a"), lease: 1 }],
    ["maintenance/hash", {}],
    ["cluster/member/remove", { ID: 1 }],
  ] as const)("refuses %s with a revoked login", async ([route, request]) => {
    const { change, ask, store } = await startBehind();
    await change("auth/user/delete", { name: "ada" });
    expect((await ask(route, request)).error).toBe("etcdserver: invalid auth token");
    expect([await store.range({ key }), await store.leases()]).toMatchObject([{ revision: 1 }, [1n]]);
  });

  test("runs a write once if the change does not concern it, and allows what was just granted", async () => {
    const { change, ask } = await startBehind();
    await change("auth/role/add", { name: "other" });
    expect(await ask("kv/put", named)).toMatchObject({ header: { revision: "2" } });
    await change("auth/user/revoke", { name: "ada", role: "root" });
    expect((await ask("kv/put", named)).error).toBe("etcdserver: permission denied");
    await change("auth/user/grant", { user: "ada", role: "root" });
    expect(await ask("kv/put", named)).toMatchObject({ header: { revision: "3" } });
  });
});

test("a server accepts calls again after its cluster was restored to a time without accounts", async () => {
  const { server, own } = await startBesideReplica();
  const empty = [...own.machine.snapshot()].map((part) => part.slice());
  await enableLogins(server);
  own.machine.restore(empty);
  expect((await post(server, "kv/range", { key: btoa("a") })).error).toBeUndefined();
});

test("the reads of one turn share a read index, and a later one gets its own", async () => {
  const { ownStore, state, put } = newNode();
  state.isBehind = true;
  await Promise.all([ownStore.status(), ownStore.status()]);
  await put(["a"]);
  expect([(await ownStore.status()).revision, state.readIndexes]).toEqual([2, 2]);
});
