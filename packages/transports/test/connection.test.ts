/** The greeting, the flow control and the silence of a single connection. */
import { addressOf } from "@synod/protocol";
import { endpointOfNode } from "@synod/transports/internal/network";
import { Socket } from "node:net";
import { setImmediate } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { Connection } from "../src/network/connection.ts";
import { hear } from "../src/network/greeting.ts";
import { chunkOf, creditChunk } from "../src/network/stream.ts";
import { loopback, newNetworkEnd, until } from "./network-harness.ts";

const client = addressOf("client", 1);
const node = endpointOfNode(1);
const textChunk = (text: string): Uint8Array => chunkOf(Buffer.from(text), "text");

/** A connection at which these bytes have arrived. */
async function afterReceiving(endpoint: number, chunk: Uint8Array) {
  const socket = new Socket();
  const write = vi.spyOn(socket, "write").mockReturnValue(true);
  const ignore = (): void => undefined;
  const limits = { pathBytes: 1024, frameBytes: 1024 };
  const listeners = { arrived: ignore, heard: ignore, closed: ignore };
  const connection = new Connection({ socket, endpoint, instance: "test", ...limits, ...listeners });
  socket.push(chunk);
  await setImmediate();
  return { socket, connection, write };
}

test("texts are reported as taken, or they would fill the path for ever", async () => {
  const { write } = await afterReceiving(node, textChunk("x".repeat(100)));
  expect(write.mock.calls).toEqual([[creditChunk(100)]]);
});

test("an end that reports more bytes as taken than were sent is disconnected", async () => {
  const { socket } = await afterReceiving(client, creditChunk(1));
  expect(socket.destroyed).toBe(true);
});

test("a connection ends after five silent seconds", async () => {
  const { socket, connection } = await afterReceiving(node, textChunk("{}"));
  for (let tick = 0; tick < 5; tick++) connection.tick();
  expect(socket.destroyed).toBe(false);
  connection.tick();
  expect(socket.destroyed).toBe(true);
});

test("bytes that arrive together with the greeting stay in the socket", async () => {
  const socket = new Socket();
  const heard = hear(socket, 5000, "silence");
  socket.push(Buffer.of(2, 0, 0, 0, 10, 11, 12, 13));
  expect([...(await heard)]).toEqual([10, 11]);
  expect(socket.read()).toEqual(Buffer.of(12, 13));
});

test("the end of a connection that was replaced does not remove its successor", async () => {
  const closed = vi.fn<(endpoint: number) => void>();
  const called = newNetworkEnd(node, { events: { closed } });
  const first = newNetworkEnd(client, { events: { closed: () => first.close() } });
  const second = newNetworkEnd(client);
  onTestFinished(() => [called, first, second].forEach((end) => end.close()));
  const place = await called.listen(loopback);
  first.dial(place);
  await until(() => first.isConnected(node));
  second.dial(place);
  await until(() => second.isConnected(node) && !first.isConnected(node));
  await setImmediate();
  expect([called.isConnected(client), closed.mock.calls]).toEqual([true, []]);
});
