import { once } from "node:events";
import { createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { EtcdConnection } from "../src/index.ts";

test("a signal ends the attempts to connect without waiting for the answer of the endpoint", async () => {
  const stopping = new AbortController();
  let attempts = 0;
  const server = createServer((_, response) => {
    attempts += 1;
    stopping.abort(new Error("stopped"));
    response.addTrailers({ "grpc-status": "0" });
    response.end(Buffer.alloc(5));
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const endpoint = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  await expect(EtcdConnection.open({ endpoints: [endpoint, endpoint] }, stopping.signal)).rejects.toThrow("stopped");
  expect(attempts).toBe(1);
});
