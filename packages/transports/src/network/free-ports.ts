/** Chooses ports for nodes that run on one machine. */
import { createServer } from "node:net";

const [firstPort, pairs] = [10_000, 11_000];

/**
 * A returned port may stay unused for long, and look free to the next caller. So a process takes consecutive ports: it
 * repeats none, and meets the ports of another process less often than with random ones.
 */
let nextPair: number | undefined;

/**
 * Returns free ports on loopback; the port after each is free, too. They are below the range from which systems choose
 * ports for outgoing connections. Otherwise such a connection could take the port of a node while the node restarts.
 */
export async function freePorts(count: number): Promise<readonly number[]> {
  const ports = new Set<number>();
  while (ports.size < count) {
    nextPair ??= Math.floor(Math.random() * pairs);
    const port = firstPort + 2 * (nextPair++ % pairs);
    if ((await isFree(port)) && (await isFree(port + 1))) ports.add(port);
  }
  return [...ports];
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once("error", (failure) => {
      if ("code" in failure && failure.code === "EADDRINUSE") resolve(false);
      else reject(failure);
    });
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
  });
}
