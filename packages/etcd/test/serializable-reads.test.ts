/** As in etcd, a serializable read sees all that its server has answered, although the node's replica may be behind the leader's. */
import { StoreError } from "@synod/client";
import { forwarded } from "@synod/client/internal";
import { once } from "node:events";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { clusterSource, EtcdServer, type EtcdStore } from "../src/index.ts";
import {
  CompactionRequest,
  CompactionResponse,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  RangeStreamResponse,
} from "../src/messages/kv.ts";
import { SerializableReads } from "../src/services/serializable-reads.ts";
import { RawClient } from "./raw-client.ts";

const key = Buffer.from("a");

/** The revisions of the leader and of the node's replica, and what a linearizable read does to the latter. */
let cluster: { leader: number; own: number; read: "updates" | "bypasses" | "fails" | "overloads" };
let asked: string[] = [];

const store = {
  transact: async () => ({ revision: ++cluster.leader, succeeded: true, replies: [] }),
  compact: async () => cluster.leader,
  range: async ({ staleMs }: { readonly staleMs?: number }, options?: { readonly staleMs?: number }) => {
    const isOwn = (staleMs ?? options?.staleMs) === Infinity;
    asked.push(isOwn ? "own" : "majority");
    if (!isOwn && cluster.read === "fails") throw Object.assign(new Error("no quorum"), { _tag: "NoQuorum" });
    if (!isOwn && cluster.read === "overloads")
      throw Object.assign(new Error("overloaded"), { _tag: "Overloaded", mayTakeEffect: false });
    if (!isOwn && cluster.read === "updates") cluster.own = cluster.leader;
    return { revision: isOwn ? cluster.own : cluster.leader, records: [], more: false, count: 0 };
  },
  changes: async function* ({ signal }: { readonly signal: AbortSignal }) {
    await once(signal, "abort");
    yield* [];
  },
} as unknown as EtcdStore;

let server: EtcdServer;
let client: RawClient;
beforeEach(async () => {
  cluster = { leader: 1, own: 1, read: "updates" };
  const status = async () => ({ leader: 0, roles: [], sentMessages: 0 });
  const source = clusterSource({ name: "test", node: 1, members: () => [], status });
  server = await EtcdServer.start({ store, cluster: source, host: "127.0.0.1", port: 0 });
  client = new RawClient(server.port);
  await client.call("/etcdserverpb.KV/Put", [PutRequest, PutResponse], { key });
  asked = [];
});
afterEach(async () => {
  client.close();
  await server.close();
});

const request = { key, serializable: true };
const range = async (revision = 0) =>
  (await client.call("/etcdserverpb.KV/Range", [RangeRequest, RangeResponse], { ...request, revision })).header
    ?.revision;
const rangeStream = async (revision = 0) =>
  (await client.call("/etcdserverpb.KV/RangeStream", [RangeRequest, RangeStreamResponse], { ...request, revision }))
    .range_response?.header?.revision;

describe.each(Object.entries({ range, rangeStream }))("%s", (_, read) => {
  test.each(["updates", "bypasses"] as const)("sees a put, if a linearizable read %s the replica", async (how) => {
    cluster.read = how;
    expect(await read()).toBe(2);
  });

  test.each(["updates", "bypasses"] as const)(
    "finds a revision of another node, if a read %s the replica",
    async (how) => {
      cluster = { leader: 3, own: 2, read: how };
      expect(await read(3)).toBe(3);
    },
  );

  test("still sees later puts after it has named a future revision without a majority", async () => {
    cluster.read = "fails";
    await read(1000);
    cluster.read = "updates";
    await client.call("/etcdserverpb.KV/Put", [PutRequest, PutResponse], { key });
    expect(await read()).toBe(3);
  });

  test("sees what a linearizable read has got from the leader", async () => {
    cluster = { leader: 3, own: 2, read: "bypasses" };
    await client.call("/etcdserverpb.KV/Range", [RangeRequest, RangeResponse], { key });
    expect(await read()).toBe(3);
  });

  test("fails and gives no old answer if the node is too busy to ask a majority", async () => {
    cluster.read = "overloads";
    await expect(read()).rejects.toThrow("etcdserver: too many requests");
  });

  test("does not go back in time when a replica that is further behind takes over", async () => {
    expect(await read()).toBe(2);
    cluster = { leader: 2, own: 1, read: "bypasses" };
    expect([await read(), await read()]).toEqual([2, 2]);
    cluster.read = "fails";
    expect(await read()).toBe(1);
    asked = [];
    expect([await read(), asked]).toEqual([1, ["own"]]);
  });

  test("asks no other node if the replica has the put", async () => {
    cluster.own = 2;
    expect(await read()).toBe(2);
    expect(asked).not.toContain("majority");
  });

  test("is answered without a majority, and waits for one only once", async () => {
    cluster.read = "fails";
    expect(await read()).toBe(1);
    asked = [];
    expect(await read()).toBe(1);
    expect(asked).toEqual(["own"]);
  });
});

test("reads see the put again when the majority is back, although nobody has written since", async () => {
  let back = Promise.withResolvers<void>();
  const { range: answer } = store;
  const signals: (AbortSignal | undefined)[] = [];
  using _ = vi.spyOn(store, "range").mockImplementation(async (request, options) => {
    if (options?.deadlineMs === Infinity) await (signals.push(options.signal), back.promise);
    return answer(request, options);
  });
  for (let outages = 2; outages > 0; outages--) {
    back = Promise.withResolvers();
    cluster.read = "fails";
    expect([await range(), await range(1000)]).toEqual([1, 1]);
    cluster.read = "bypasses";
    back.resolve();
    expect(await range()).toBe(2);
  }
  client.close();
  await server.close();
  expect(signals).toMatchObject([{ aborted: true }, { aborted: true }]);
});

test("without a majority, a read of a future revision waits only once", async () => {
  const { range: answer } = store;
  using reading = vi
    .spyOn(store, "range")
    .mockImplementation((request, options) =>
      request.revision ? Promise.reject(new StoreError("futureRevision")) : answer(request, options),
    );
  cluster.read = "fails";
  await expect(range(1000)).rejects.toThrow("future revision");
  expect(reading.mock.calls.filter(([, options]) => options?.deadlineMs === 1000)).toHaveLength(1);
});

test("a compaction is answered only after the replica has caught up", async () => {
  using reading = vi.spyOn(store, "range");
  await client.call("/etcdserverpb.KV/Compact", [CompactionRequest, CompactionResponse], { revision: 2 });
  expect(cluster.own).toBe(2);
  // Any other linearizable read goes to the leader, and leaves the replica as it is.
  expect(reading.mock.calls.map(([, options]) => options)).toContainEqual(forwarded({ deadlineMs: 1000 }));
});

test("the writes of other nodes cost a read no further query", async () => {
  await range();
  asked = [];
  for (const revision of [3, 4]) {
    cluster.own = cluster.leader = revision;
    expect(await range()).toBe(revision);
  }
  expect(asked).toEqual(["own", "own"]);
});

test.each([
  ["NoQuorum", 2],
  ["NotPermitted", 1],
])("if the first read at the start fails with %s, the server tries %i times", async (_tag, tries) => {
  const read = vi.fn<() => Promise<void>>().mockResolvedValue();
  read.mockRejectedValueOnce(Object.assign(new Error("refused"), { _tag }));
  await new SerializableReads(store, () => 0).prepare(read);
  expect(read).toHaveBeenCalledTimes(tries);
});
