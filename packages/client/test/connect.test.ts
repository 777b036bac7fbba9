/**
 * Tests connections to a node in another process, which the test simulates.
 */
import { Closed } from "@synod/calls/internal";
import { leaderAccess } from "@synod/protocol";
import { endpointOfNode, freePorts, NetworkTransport, parsePlace } from "@synod/transports/internal/network";
import { once } from "node:events";
import { createConnection, createServer, type AddressInfo } from "node:net";
import { pipeline } from "node:stream";
import { MessageChannel } from "node:worker_threads";
import { expect, onTestFinished, test, vi } from "vitest";
import { connect, Unreachable } from "../src/index.ts";
import { ClientNetwork } from "../src/remote/network.ts";

/** A node that accepts every client and then stays silent. Returns its address. */
async function newNode(
  protocol: string,
  more = {},
  number = 1,
): Promise<{ readonly node: NetworkTransport; readonly endpoints: string[] }> {
  const about = { cluster: "one", protocol, access: leaderAccess([1]), may: "administer", ...more };
  const node = new NetworkTransport({
    endpoint: endpointOfNode(number),
    instance: "first",
    tls: undefined,
    gate: { introduce: () => ({}), admit: () => ({ about }), recognise: () => undefined },
  });
  onTestFinished(() => node.close());
  const { port } = await node.listen({ host: "127.0.0.1", port: 0 });
  return { node, endpoints: [`127.0.0.1:${port}`] };
}

test("a cluster closes once, with all its clients, however often `close` is called", async () => {
  const { node, endpoints } = await newNode("multi");
  const cluster = await connect({ endpoints, tls: "plain" });
  const clients = [cluster.client()];
  const closed = [cluster.close(), cluster.close()];
  clients.push(cluster.client());
  await Promise.all(closed);
  clients.push(cluster.client());
  for (const client of clients) await expect(client.put("city", "Vienna")).rejects.toBeInstanceOf(Closed);
  await expect(cluster.remove(1)).rejects.toBeInstanceOf(Closed);
  await expect.poll(() => node.connected.size).toBe(0);
});

test("clients ask no witness, even if it is the only node that they reach", async () => {
  const [own, down] = await freePorts(2);
  const nodes = { 1: `127.0.0.1:${own}`, 2: `127.0.0.1:${down}` };
  const { endpoints } = await newNode("cheap", { nodes, access: { ...leaderAccess([2]), witnesses: [1] } });
  const network = await ClientNetwork.open({ endpoints, tls: undefined, token: undefined, deadlineMs: 5000 });
  onTestFinished(() => network.close());
  expect(network.nodes.all).toEqual([1, 2]);
  expect(network.access).toMatchObject({ nodes: [2], reachable: [2] });
});

test("a question waits for a distant node whose first connection is still being opened", async () => {
  const distant = await newNode("multi", {}, 2);
  const relay = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void relay.close());
  await once(relay, "listening");
  const called = once(relay, "connection");
  const { endpoints } = await newNode("multi", { nodes: { 2: `127.0.0.1:${(relay.address() as AddressInfo).port}` } });
  const network = await ClientNetwork.open({ endpoints, tls: undefined, token: undefined, deadlineMs: 5000 });
  onTestFinished(() => network.close());
  const ask = vi.spyOn(network.questions, "ask").mockImplementation(async () => network.nodes.isConnected(2));
  const answer = network.ask(2, "status");
  expect(ask).not.toHaveBeenCalled();
  const [socket] = await called;
  const onward = createConnection(parsePlace(distant.endpoints[0] ?? ""));
  pipeline(socket, onward, socket, () => undefined);
  expect(await answer).toBe(true);
});

/** The address of a machine that is gone: nothing answers there, and nothing refuses. */
async function silentAddress(): Promise<string> {
  const server = createServer((socket) => socket.on("error", () => undefined)).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test("a client does not wait for a node that has left", async () => {
  const { endpoints } = await newNode("multi", { nodes: { 2: await silentAddress() }, members: [1], highest: 2 });
  const network = await ClientNetwork.open({ endpoints, tls: undefined, token: undefined, deadlineMs: 5000 });
  onTestFinished(() => network.close());
  const ask = vi.spyOn(network.questions, "ask");
  const answer = network.ask(2, "status");
  expect(ask).toHaveBeenCalled();
  await expect(answer).rejects.toThrow("node 2 is not connected");
});

test("a client calls the address of a node that has left once a minute, while it reaches a member", async () => {
  const left = await silentAddress();
  const reused = await silentAddress();
  const joining = await silentAddress();
  const nodes = { 2: reused, 3: reused, 4: left, 5: joining };
  const { node, endpoints } = await newNode("multi");
  const network = await ClientNetwork.open({ endpoints, tls: undefined, token: undefined, deadlineMs: 5000 });
  onTestFinished(() => network.close());
  const dial = vi.spyOn(NetworkTransport.prototype, "dial");
  onTestFinished(() => dial.mockRestore());
  const pauses = () =>
    [left, reused, joining].map((at) => dial.mock.calls.findLast(([{ port }]) => at.endsWith(`:${port}`))?.[1]);
  for (const client of node.connected.keys()) node.say(client, JSON.stringify({ nodes, members: [1, 2], highest: 4 }));
  await expect.poll(pauses).toEqual([60_000, undefined, undefined]);
  // A witness does not know the members.
  network.nodes.learn({ nodes, members: [], highest: 0 });
  expect(pauses()).toEqual([60_000, undefined, undefined]);
  node.close();
  await expect.poll(pauses).toEqual([undefined, undefined, undefined]);
});

test("a user's client changes to a recovered cluster only without its own majority, and that of a peer never", async () => {
  const recovered = await newNode("multi", { generation: 306 }, 2);
  const { node, endpoints } = await newNode("multi", {
    nodes: { 2: recovered.endpoints[0] },
    members: [1],
    highest: 1,
  });
  const settings = { endpoints, tls: undefined, token: undefined, deadlineMs: 5000 };
  const ofUser = await ClientNetwork.open(settings);
  const ofPeer = await ClientNetwork.open({ ...settings, generation: 0 });
  onTestFinished(() => [ofUser, ofPeer].forEach((network) => network.close()));
  const now = performance.now.bind(performance);
  const later = vi.spyOn(performance, "now").mockImplementation(() => now() + 60_000);
  onTestFinished(() => later.mockRestore());
  await expect(ofUser.ask(2, "status")).rejects.toThrow("the earlier one still answers");
  expect(ofUser.nodes.mayWork).toBe(true);

  for (const client of node.connected.keys())
    node.say(client, JSON.stringify({ nodes: {}, members: [1, 2, 3], highest: 3 }));
  await expect.poll(() => [...ofUser.endpoints], { timeout: 10_000 }).toEqual([endpointOfNode(2)]);
  expect([...ofPeer.endpoints]).toEqual([endpointOfNode(1)]);
  const direct = { ...settings, endpoints: recovered.endpoints, generation: 0, deadlineMs: 1000 };
  await expect(ClientNetwork.open(direct)).rejects.toBeInstanceOf(Unreachable);
});

test("a client in the thread of an old node does not change to the recovered cluster", async () => {
  const recovered = await newNode("multi", { generation: 306 }, 2);
  const { node, endpoints } = await newNode("multi", { nodes: { 2: recovered.endpoints[0] } });
  const openPort = () => {
    const { port1, port2 } = new MessageChannel();
    node.accept(port2);
    return port1;
  };
  const local = { node: 1, openPort };
  const network = await ClientNetwork.open({ endpoints, tls: undefined, token: undefined, deadlineMs: 5000, local });
  onTestFinished(() => network.close());
  expect([...network.endpoints]).toEqual([endpointOfNode(1)]);
});

test("a client has few requests under way over a network, so that each contains more calls", async () => {
  const { endpoints } = await newNode("multi");
  const network = await ClientNetwork.open({ endpoints, tls: undefined, token: undefined, deadlineMs: 5000 });
  onTestFinished(() => network.close());
  expect(leaderAccess([1]).requestsUnderWay).toBe(4);
  expect(network.access).toMatchObject({ requestsUnderWay: 2, readsUnderWay: 2, isPipelined: true });
});

test("a client finds two nodes again that have swapped their addresses", async () => {
  const about = { cluster: "one", protocol: "multi", access: leaderAccess([1, 2]), nodes: {} };
  const start = async (number: number, port = 0) => {
    const gate = { introduce: () => ({}), admit: () => ({ about }), recognise: () => undefined };
    const node = new NetworkTransport({ endpoint: endpointOfNode(number), instance: "node", tls: undefined, gate });
    onTestFinished(() => node.close());
    const place = await node.listen({ host: "127.0.0.1", port });
    return { node, port: place.port, address: `127.0.0.1:${place.port}` };
  };
  const [one, two] = await freePorts(2);
  const first = await start(1, one);
  const second = await start(2, two);
  const endpoints = [first.address, second.address];
  about.nodes = { 1: first.address, 2: second.address };
  const network = await ClientNetwork.open({ endpoints, tls: undefined, token: undefined, deadlineMs: 5000 });
  onTestFinished(() => network.close());
  await expect.poll(() => [...network.endpoints]).toHaveLength(2);
  const dial = vi.spyOn(NetworkTransport.prototype, "dial");
  onTestFinished(() => dial.mockRestore());
  for (const { node } of [first, second]) node.close();
  // The client tries its endpoints at once, and the addresses of both nodes a second later.
  await expect.poll(() => dial.mock.calls.length).toBeGreaterThanOrEqual(4);
  about.nodes = { 1: second.address, 2: first.address };
  await start(2, first.port);
  await expect.poll(() => [...network.endpoints]).toHaveLength(1);
  await start(1, second.port);
  await expect.poll(() => [...network.endpoints]).toHaveLength(2);
});

test("a node with an unknown protocol is refused", async () => {
  const { node, endpoints } = await newNode("raft");
  const failure = await connect({ endpoints, tls: "plain" }).catch((error: unknown) => error);
  expect(failure).toBeInstanceOf(Unreachable);
  expect(failure).toHaveProperty("message", expect.stringContaining("the cluster uses the protocol raft"));
  await expect.poll(() => node.connected.size).toBe(0);
});

test("the name of a file in place of the authority is refused, and no node is blamed", async () => {
  const connecting = connect({ endpoints: ["127.0.0.1:1"], tls: { authority: "authority.pem" } });
  await expect(connecting).rejects.toThrow("the authority contains no certificate");
});

test.each([undefined, null, false, ""])(
  "tls: %j is refused, because any public server would get the token",
  async (tls) => {
    await expect(connect({ endpoints: [], tls: tls as never })).rejects.toThrow('tls: expected keys, or "plain"');
  },
);

test("invalid keys are refused, and the message says what was expected", async () => {
  const tls = { authority: "", certificate: "none", key: "none" };
  const failure = await connect({ endpoints: ["127.0.0.1:1"], tls }).catch((error: unknown) => error);
  expect(failure).toBeInstanceOf(Unreachable);
  expect(failure).toHaveProperty("message", expect.stringMatching(/^tls: expected PEM texts of .*: Error: /));
});

test.each([
  ["20.20.2", "connect needs Node 22.19 or newer; this is 20.20.2"],
  ["22.18.0", "connect needs Node 22.19 or newer; this is 22.18.0"],
  ["22.19.0", "endpoints: expected at least one HOST:PORT"],
])("under Node %s it rejects: %s", async (node, message) => {
  vi.spyOn(process, "versions", "get").mockReturnValue({ ...process.versions, node });
  onTestFinished(() => void vi.restoreAllMocks());
  await expect(connect({ endpoints: [], tls: "plain" })).rejects.toThrow(message);
});
