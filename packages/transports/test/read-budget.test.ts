/** A node reads the large frames of many clients over several turns of the event loop. */
import { addressOf, limits } from "@synod/protocol";
import { endpointOfNode } from "@synod/transports/internal/network";
import { Socket } from "node:net";
import { setImmediate } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { Connection } from "../src/network/connection.ts";
import { ReadBudget } from "../src/network/read-budget.ts";
import { chunkOf } from "../src/network/stream.ts";
import { loopback, newNetworkEnd, until } from "./network-harness.ts";

/** Each connection gets a frame of its size, in three chunks and in the same turn. */
async function receive(sizes: readonly number[]) {
  const readBudget = new ReadBudget();
  const arrived: number[] = [];
  const ends = sizes.map((sizeBytes, client) => {
    const socket = new Socket();
    vi.spyOn(socket, "write").mockReturnValue(true);
    const connection = new Connection({
      socket,
      readBudget,
      endpoint: addressOf("client", client + 1),
      instance: "test",
      pathBytes: limits.pathBytes,
      frameBytes: limits.clientFrameBytes,
      arrived: () => void arrived.push(client),
      heard: () => undefined,
      closed: () => undefined,
    });
    return { socket, connection, sizeBytes };
  });
  await setImmediate();
  for (const { socket, sizeBytes } of ends) {
    const bytes = chunkOf(new Uint8Array(sizeBytes));
    for (const chunk of [bytes.subarray(0, 100), bytes.subarray(100, 200), bytes.subarray(200)]) socket.push(chunk);
  }
  return { arrived, ends, readBudget };
}

test("large frames above the budget arrive in later turns, in order, and a small one passes them", async () => {
  const { arrived } = await receive([1.1e6, 1.1e6, 1.1e6, 1.1e6, 65_536, 1.1e6]);
  expect(arrived).toEqual([0, 1, 4]);
  await setImmediate();
  expect(arrived).toEqual([0, 1, 4, 2, 3]);
  await setImmediate();
  expect(arrived).toEqual([0, 1, 4, 2, 3, 5]);
});

test("a new large frame does not pass those that wait", async () => {
  const { arrived, readBudget } = await receive(Array.from({ length: 30 }, () => 220_000));
  await setImmediate();
  const late = new Socket();
  readBudget.spend(late, 220_000);
  expect([arrived.length, late.isPaused()]).toEqual([20, true]);
});

test("a connection that waits for its turn does not count as silent", async () => {
  const { ends } = await receive([1.1e6, 1.1e6, 1.1e6]);
  for (const { connection } of ends) for (let tick = 0; tick < 6; tick++) connection.tick();
  expect(ends.map(({ socket }) => socket.destroyed)).toEqual([true, true, false]);
});

test.each([
  { name: "a client count", endpoint: addressOf("client", 1), counts: true },
  { name: "another node do not count", endpoint: endpointOfNode(2), counts: false },
])("the frames of $name", async ({ endpoint, counts }) => {
  using spend = vi.spyOn(ReadBudget.prototype, "spend");
  const server = newNetworkEnd(endpointOfNode(1));
  const sender = newNetworkEnd(endpoint);
  onTestFinished(() => [server, sender].forEach((end) => end.close()));
  const arrived = new Promise<number>((resolve) => server.receive(({ length }) => resolve(length)));
  sender.dial(await server.listen(loopback));
  await until(() => sender.connected.size === 1);
  sender.send(endpointOfNode(1), new Uint8Array(1e6));
  expect([await arrived, spend.mock.calls.length > 0]).toEqual([1e6, counts]);
});
