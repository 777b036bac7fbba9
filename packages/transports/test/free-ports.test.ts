import { execFileSync } from "node:child_process";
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

test("a process gets none of the ports that another one does not use yet, and still ends by itself", async () => {
  const ours = await freePorts(3);
  // The other process begins its search at our first port.
  const program = `
    import { freePorts } from ${JSON.stringify(import.meta.resolve("../src/network/free-ports.ts"))};
    Math.random = () => (${ours[0]} + 1 - 10_000) / 22_000;
    console.log(JSON.stringify(await freePorts(3)));`;
  const theirs = JSON.parse(
    execFileSync(process.execPath, ["--input-type=module", "-e", program], { encoding: "utf8", timeout: 60_000 }),
  );
  expect(new Set([...ours, ...theirs]).size).toBe(6);
});
