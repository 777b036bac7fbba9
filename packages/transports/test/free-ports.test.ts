import { once } from "node:events";
import { createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { freePorts } from "../src/network/free-ports.ts";

test("callers in one process never get the same port, even if they do not use theirs yet", async () => {
  const ports = (await Promise.all([freePorts(200), freePorts(200)])).flat();
  expect(new Set(ports.flatMap((port) => [port, port + 1])).size).toBe(800);
});

test("a port is not returned if the one after it is in use", async () => {
  const [last = 0] = await freePorts(1);
  const server = createServer().listen(last + 3, "127.0.0.1");
  onTestFinished(() => void server.close());
  // If another program has the port, it is in use as well.
  await once(server, "listening").catch((failure) => expect(failure.code).toBe("EADDRINUSE"));
  expect(await freePorts(2)).not.toContain(last + 2);
});
