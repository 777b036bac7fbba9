import { addressOf } from "@synod/protocol";
import { transportCompliance } from "@synod/transports/compliance";
import { endpointOfNode, freePorts } from "@synod/transports/internal/network";
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { setImmediate } from "node:timers/promises";
import { describe, expect, onTestFinished, test } from "vitest";
import { explainDialled } from "../src/network/failures.ts";
import { loopback, networkHarness, newNetworkEnd, openGate, portHarness, until } from "./network-harness.ts";
import { OtherRelease, said } from "./other-release.ts";

describe("a network without TLS", () => {
  for (const { name, run } of transportCompliance) test(name, () => run(networkHarness(() => undefined)));
});

describe("message ports in place of sockets", () => {
  for (const { name, run } of transportCompliance) test(name, () => run(portHarness()));
});

test("above the limit of clients, another client is refused with the reason, and nodes are still accepted", async () => {
  const server = newNetworkEnd(endpointOfNode(1), { connections: 1 });
  const refusals: string[] = [];
  const events = { refused: (_place: string, why: Error) => void refusals.push(why.message) };
  const ends = [addressOf("client", 1), addressOf("client", 9), endpointOfNode(2)].map((endpoint) =>
    newNetworkEnd(endpoint, { events }),
  );
  onTestFinished(() => [server, ...ends].forEach((end) => end.close()));
  const place = await server.listen(loopback);
  const [client, late, node] = ends;
  client?.dial(place);
  await until(() => server.connected.size === 1);
  late?.dial(place);
  await until(() => refusals.length > 0);
  expect(refusals[0]).toContain("there are 1 connections already");
  node?.dial(place);
  await until(() => server.connected.has(endpointOfNode(2)));
});

test("a server that listens on all addresses is reached over IPv4, and shows callers with IPv4 addresses", async () => {
  const callers: string[] = [];
  const server = newNetworkEnd(endpointOfNode(1), {
    connections: 0,
    events: { refused: (place) => void callers.push(place) },
  });
  const client = newNetworkEnd(addressOf("client", 1));
  onTestFinished(() => [server, client].forEach((end) => end.close()));
  const { port } = await server.listen({ host: "::", port: 0 });
  client.dial({ host: "127.0.0.1", port });
  await until(() => callers.length > 0);
  expect(callers[0]).toMatch(/^127\.0\.0\.1:\d+$/);
});

test("an address that leads to a new end keeps its connection when the previous end is called elsewhere", async () => {
  const client = newNetworkEnd(addressOf("client", 1));
  const one = newNetworkEnd(endpointOfNode(1));
  const two = newNetworkEnd(endpointOfNode(2));
  const place = await one.listen(loopback);
  // Like a load balancer, which forwards each connection to a running end.
  let target = place;
  const passing: Socket[] = [];
  const balancer = createServer((socket) => {
    const onward = connect(target);
    passing.push(socket, onward);
    for (const each of [socket, onward]) each.on("error", () => each.destroy());
    socket.pipe(onward).pipe(socket);
  }).listen(loopback);
  await once(balancer, "listening");
  onTestFinished(() => {
    for (const end of [client, one, two]) end.close();
    balancer.close();
  });
  const arrived = new Promise<Uint8Array>((resolve) => two.receive(resolve));
  client.dial({ ...loopback, port: (balancer.address() as AddressInfo).port });
  await until(() => client.connected.has(endpointOfNode(1)));
  target = await two.listen(loopback);
  for (const socket of passing) socket.destroy();
  await until(() => client.connected.has(endpointOfNode(2)));
  client.dial(place);
  await until(() => client.connected.has(endpointOfNode(1)));
  expect(client.send(endpointOfNode(2), Uint8Array.of(7))).toBe(true);
  expect([...(await arrived)]).toEqual([7]);
});

test("if no address of a host answers, the error contains the reason of each", () => {
  const failures = ["connect ETIMEDOUT 10.0.0.1:4400", "connect ENETUNREACH fd00::1:4400"];
  const failure = new AggregateError(failures.map((message) => new Error(message)));
  expect(explainDialled(failure).message).toBe(failures.join("; "));
});

test("when too many bytes wait for all clients, those that do not read are disconnected", async () => {
  const hungUp: number[] = [];
  const server = newNetworkEnd(endpointOfNode(1), {
    clientsBytes: 2 ** 21,
    events: { hungUp: (endpoint) => void hungUp.push(endpoint) },
  });
  const reading = newNetworkEnd(addressOf("client", 1));
  const place = await server.listen(loopback);
  const idle = await OtherRelease.dials(place);
  onTestFinished(() => [server, reading].forEach((end) => end.close()));
  onTestFinished(() => idle.leaves());
  reading.dial(place);
  idle.says(said("client-hello.txt"));
  // After this it reads nothing more.
  await idle.hears();
  await until(() => server.connected.size === 2);
  while (hungUp.length === 0) {
    for (const endpoint of server.connected.keys()) server.send(endpoint, new Uint8Array(2 ** 17));
    await setImmediate();
  }
  expect(hungUp).toEqual([JSON.parse(said("client-hello.txt")).endpoint]);
  await until(() => server.connected.size === 1);
  expect(server.connected.has(addressOf("client", 1))).toBe(true);
});

async function connected(options: Parameters<typeof newNetworkEnd>[1] = {}) {
  const server = newNetworkEnd(endpointOfNode(1), options);
  const client = newNetworkEnd(endpointOfNode(2), options);
  onTestFinished(() => [server, client].forEach((end) => end.close()));
  const arrived: Uint8Array[] = [];
  server.receive((frame) => void arrived.push(frame));
  client.dial(await server.listen(loopback));
  await until(() => client.connected.size === 1);
  return { client, arrived };
}

test("large frames that are parts of one Buffer arrive as they were when they were sent", async () => {
  const { client, arrived } = await connected();
  const buffer = Buffer.alloc(600_000);
  for (let index = 0; index < 24; index++) {
    expect(client.send(endpointOfNode(1), buffer.fill(index).subarray(0, 500_000))).toBe(true);
  }
  await until(() => arrived.length === 24);
  expect(arrived.filter((frame, index) => Buffer.alloc(500_000, index).equals(frame)).length).toBe(24);
});

test("a frame that the other end would refuse is dropped, and the next one arrives", async () => {
  const { client, arrived } = await connected({ pathBytes: 64 * 1024 * 1024 });
  expect(client.send(endpointOfNode(1), new Uint8Array(16 * 1024 * 1024 + 1))).toBe(false);
  expect(client.send(endpointOfNode(1), Uint8Array.of(7))).toBe(true);
  await until(() => arrived.length === 1);
  expect([...(arrived[0] ?? [])]).toEqual([7]);
});

test.each(["admit", "recognise"])("a gate whose %s fails refuses the connection", async (method) => {
  const gate = { ...openGate, [method]: () => JSON.parse("{") };
  const refusal = Promise.withResolvers<Error>();
  const server = newNetworkEnd(endpointOfNode(1), { gate });
  const client = newNetworkEnd(endpointOfNode(2), { gate, events: { refused: (_place, why) => refusal.resolve(why) } });
  onTestFinished(() => [server, client].forEach((end) => end.close()));
  client.dial(await server.listen(loopback));
  expect((await refusal.promise).message).toContain("the greeting caused an error: SyntaxError");
  expect(client.connected.size).toBe(0);
});

test("close frees every port, and ends the attempts to listen", async () => {
  const server = newNetworkEnd(endpointOfNode(1));
  const next = newNetworkEnd(endpointOfNode(1));
  onTestFinished(() => next.close());
  const places = (await freePorts(2)).map((port) => ({ ...loopback, port }));
  for (const place of places) await server.listen(place);
  const begun = server.listen(loopback);
  server.close();
  await expect(begun).rejects.toThrow("the transport is closed");
  await expect(server.listen(places[0] ?? loopback)).rejects.toThrow("the transport is closed");
  for (const place of places) expect(await next.listen(place)).toEqual(place);
  // The port is in use now. Without a lookup of the host, that error comes before the close.
  await expect(server.listen({ host: "::", port: places[0]?.port ?? 0 })).rejects.toThrow("the transport is closed");
  await setImmediate();
});
