import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import { expect, test } from "vitest";
import { EtcdConnection } from "../src/index.ts";

test("a signal ends the attempts to connect to silent endpoints", async () => {
  const stopping = new AbortController();
  let attempts = 0;
  await using server = createServer((socket) => {
    attempts += 1;
    socket.on("error", () => undefined).resume();
    stopping.abort(new Error("stopped"));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const endpoint = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  await expect(EtcdConnection.open({ endpoints: [endpoint, endpoint] }, stopping.signal)).rejects.toThrow("stopped");
  expect(attempts).toBe(1);
});
