/**
 * Tests a node that has restarted and cannot reach the others. As in etcd, it answers serializable reads from its own data,
 * but only when it knows the users and roles.
 */
import { once } from "node:events";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { clusterSource, EtcdConnection, EtcdServer } from "../src/index.ts";
import { awaitNewestWrites, withMajorityFirst } from "../src/internal.ts";
import { Nothing, StatusResponse } from "../src/messages/cluster.ts";
import { RangeRequest, RangeResponse } from "../src/messages/kv.ts";
import { WatchRequest, WatchResponse } from "../src/messages/watch.ts";
import { encodeFrame } from "../src/protobuf/encode.ts";
import type { Context } from "../src/services/context.ts";
import { newNode } from "./beside-replica.ts";
import { healthPages } from "../src/services/health.ts";
import { post } from "./json-calls.ts";
import { answerOf, messagesOf, RawClient } from "./raw-client.ts";

const key = Buffer.from("a");
let node: ReturnType<typeof newNode>;

/** The leaders that the next reports of the nodes name; afterwards none. */
let leaders: number[] = [];

let server: EtcdServer;
let client: RawClient;
beforeEach(async () => {
  node = newNode();
  leaders = [];
  await node.put(["a"]);
  node.state.hasMajority = false;
  const status = async () => ({ leader: leaders.shift() ?? 0, roles: [], sentMessages: 0 });
  const cluster = clusterSource({ name: "test", node: 1, members: () => [], status });
  server = await EtcdServer.startOn(node.ownStore, { cluster, host: "127.0.0.1", port: 0 });
  client = new RawClient(server.port);
});
afterEach(async () => {
  client.close();
  await server.close();
});

const read = (serializable: boolean) =>
  client.call("/etcdserverpb.KV/Range", [RangeRequest, RangeResponse], { key, serializable });

test("serializable reads are answered if the node has reached a majority since its start, others are not", async () => {
  node.state.hasMajority = true;
  await read(true);
  node.state.hasMajority = false;
  expect(await read(true)).toMatchObject({ count: 1, header: { revision: 2 } });
  await expect(read(false)).rejects.toThrow("14: etcdserver: request timed out");
});

test("the first serializable read is answered if the majority was lost after the node learned the users", async () => {
  node.state.hasMajority = true;
  // The node reads the users for this call, but its answer has no revision.
  await post(server, "cluster/member/list");
  node.state.hasMajority = false;
  expect(await read(true)).toMatchObject({ count: 1 });
});

test("nobody can read before the node knows the users, which may be newer than its own data", async () => {
  const enabled = { isEnabled: true, revision: 2, users: {}, roles: {} };
  node.state.isBehind = true;
  await node.elsewhere.writeAccounts(0, Buffer.from(JSON.stringify(enabled)));
  await expect(read(true)).rejects.toThrow("14: etcdserver: request timed out");
  node.state.hasMajority = true;
  await expect(read(true)).rejects.toThrow("3: etcdserver: user name is empty");
});

const page = async (name: string): Promise<string> => {
  const answer = await fetch(`http://127.0.0.1:${server.port}/${name}`);
  return `${answer.status} ${await answer.text()}`;
};

test("a probe says that there is no leader if the node notices that only during the probe", async () => {
  leaders = [2];
  expect(await page("health")).toBe('503 {"health":"false","reason":"RAFT NO LEADER"}');
});

test("the node is alive, but not ready", async () => {
  expect(await page("livez")).toBe("200 ok\n");
  expect(await page("livez?verbose")).toBe("200 [+]serializable_read ok\nok\n");
  expect(await page("readyz")).toMatch(
    /^503 \[\+\]data_corruption ok\n\[\+\]serializable_read ok\n\[-\]linearizable_read failed.*\n\[\+\]non_learner ok\n$/,
  );
  expect(await page("readyz?exclude=linearizable_read")).toBe("200 ok\n");
  expect(await page("readyz/non_learner")).toBe("200 ok\n");
  expect(await page("health?serializable=true")).toBe('200 {"health":"true","reason":""}');
  expect(await page("health")).toBe('503 {"health":"false","reason":"RAFT NO LEADER"}');
});

const hasLeader = { hasleader: "true" };

test("calls and streams that require a leader are refused", async () => {
  const refused = { status: "14", text: "etcdserver: no leader" };
  const request = encodeFrame(RangeRequest, { key, serializable: true });
  expect(await client.send("/etcdserverpb.KV/Range", request, hasLeader)).toMatchObject(refused);
  expect(await client.send("/etcdserverpb.Watch/Watch", Buffer.alloc(0), hasLeader)).toMatchObject(refused);
  node.state.hasMajority = true;
  expect(await client.send("/etcdserverpb.KV/Range", request, hasLeader)).toMatchObject({ status: "0" });
});

test("a large request that requires a leader is refused before it has arrived", async () => {
  const stream = client.open("/etcdserverpb.KV/Range", hasLeader);
  stream.write(encodeFrame(RangeRequest, { key: Buffer.alloc(100_000) }).subarray(0, 32 * 1024));
  expect(await answerOf(stream)).toMatchObject({ status: "14", text: "etcdserver: no leader" });
});

test("a request above 2 MiB is refused before it has arrived", async () => {
  const stream = client.open("/etcdserverpb.KV/Range");
  stream.write(encodeFrame(RangeRequest, { key: Buffer.alloc(3_000_000) }).subarray(0, 32 * 1024));
  const text = "grpc: received message larger than max (3000005 vs. 2097152)";
  expect(await answerOf(stream)).toMatchObject({ status: "8", text });
});

test("a stream that requires a leader ends, and another one stays open without reporting progress", async () => {
  node.state.hasMajority = true;
  const [strict, other] = [hasLeader, {}].map((headers) => client.open("/etcdserverpb.Watch/Watch", headers));
  if (strict === undefined || other === undefined) throw new Error("two streams were opened");
  const ended = answerOf(strict);
  for (const stream of [strict, other]) {
    stream.write(encodeFrame(WatchRequest, { create_request: { key } }));
    await once(stream, "response");
  }
  node.state.hasMajority = false;
  other.write(encodeFrame(WatchRequest, { progress_request: {} }));
  expect(await ended).toMatchObject({ status: "14", text: "etcdserver: no leader" });
  other.write(encodeFrame(WatchRequest, { cancel_request: {} }));
  const answers = messagesOf(other, WatchResponse);
  expect([await answers.next(), await answers.next()]).toMatchObject([
    { value: { created: true } },
    { value: { canceled: true } },
  ]);
});

test("the status says that there is no leader, and has details only if the node can check the caller", async () => {
  const status = () => client.call("/etcdserverpb.Maintenance/Status", [Nothing, StatusResponse], {});
  const errors = ["etcdserver: no leader"];
  expect(await status()).toMatchObject({ leader: 0n, errors, header: { revision: 0 } });
  node.state.hasMajority = true;
  await read(true);
  node.state.hasMajority = false;
  expect(await status()).toMatchObject({ leader: 0n, errors, header: { revision: 2 } });
});

test("an import from a member without a majority is refused", async () => {
  node.state.hasMajority = true;
  using source = await EtcdConnection.open({ endpoints: [`127.0.0.1:${server.port}`] });
  await awaitNewestWrites(source);
  node.state.hasMajority = false;
  await expect(awaitNewestWrites(source)).rejects.toThrow("may lack the newest writes");
});

test("a copy prefers the endpoint that has a majority, and keeps the order if none has", async () => {
  const status = async () => ({ leader: 2, roles: [], sentMessages: 0 });
  const cluster = clusterSource({ name: "test", node: 2, members: () => [], status });
  const { state, ownStore } = newNode();
  await using other = await EtcdServer.startOn(ownStore, { cluster, host: "127.0.0.1", port: 0 });
  const endpoints = [server, other].map(({ port }) => `127.0.0.1:${port}`);
  expect(await withMajorityFirst({ endpoints })).toEqual({ endpoints: endpoints.toReversed() });
  state.hasMajority = false;
  expect(await withMajorityFirst({ endpoints })).toEqual({ endpoints });
});

test("a member with a failed role is neither healthy nor ready, but alive", async () => {
  node.state.hasMajority = true;
  const pages = async (failedNode: number) => {
    const failed = { node: failedNode, role: "acceptor", running: false, failure: "EIO", report: undefined } as const;
    const status = async () => ({ leader: 3, roles: [failed], sentMessages: 0 });
    const cluster = clusterSource({ name: "test", node: 1, members: () => [], status });
    await using member = await EtcdServer.startOn(node.ownStore, { cluster, host: "127.0.0.1", port: 0 });
    const paths = ["/health", "/readyz", "/livez", "/health?serializable=true"];
    const answers = await Promise.all(paths.map((path) => fetch(`http://127.0.0.1:${member.port}${path}`)));
    const { errors = [] } = await post(member, "maintenance/status");
    return [...answers.map((answer) => answer.status), errors];
  };
  expect(await pages(1)).toEqual([503, 503, 200, 200, [expect.stringContaining("acceptor")]]);
  expect(await pages(2)).toEqual([200, 200, 200, 200, []]);
});

test("/health starts its read before the status has answered, because each may take a round trip", async () => {
  node.state.hasMajority = true;
  using range = vi.spyOn(node.ownStore, "status");
  const { promise: viewed, resolve } = Promise.withResolvers<void>();
  const view = () => viewed.then(() => ({ leader: 3n }));
  const context = { store: node.ownStore, access: { known: async () => undefined }, cluster: {}, view };
  const answer = healthPages(context as unknown as Context).get("/health")?.(new URLSearchParams());
  expect(range).toHaveBeenCalledOnce();
  resolve();
  expect(await answer).toMatchObject({ status: 200 });
});
