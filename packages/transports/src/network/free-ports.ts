/** Chooses ports for nodes that run on one machine. */
import { createSocket, type Socket } from "node:dgram";
import { once, type EventEmitter } from "node:events";
import { createServer } from "node:net";

const address = "127.0.0.1";
const firstPort = 10_000;
const pairs = 11_000;
const maxReservations = 100;

/** A process takes consecutive ports, so that it repeats none. */
let nextPair: number | undefined;
const reservations: Socket[] = [];

/**
 * Returns free ports on loopback; the port after each is free, too. They are below the range from which systems choose
 * ports for outgoing connections. Otherwise such a connection could take the port of a node while the node restarts.
 *
 * The process reserves its last 100 ports with a UDP socket each. So callers in other processes do not get them, even while
 * nothing listens there.
 */
export async function freePorts(count: number): Promise<readonly number[]> {
  const ports = new Set<number>();
  while (ports.size < count) {
    nextPair ??= Math.floor(Math.random() * pairs);
    const port = firstPort + 2 * (nextPair++ % pairs);
    // The reservation comes first, because `isFree` occupies the port for a moment.
    if ((await reserve(port)) && (await isFree(port)) && (await isFree(port + 1))) ports.add(port);
  }
  return [...ports];
}

/** Binds the UDP port of the same number. That leaves the TCP port free, and ends with the process. */
async function reserve(port: number): Promise<boolean> {
  const socket = createSocket("udp4").unref();
  const isReserved = await listens(socket.bind({ address, port, exclusive: true }));
  if (!isReserved) socket.close();
  else if (reservations.push(socket) > maxReservations) reservations.shift()?.close();
  return isReserved;
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer().listen(port, address);
  if (!(await listens(server))) return false;
  await once(server.close(), "close");
  return true;
}

/** False if the port is in use. */
async function listens(socket: EventEmitter): Promise<boolean> {
  try {
    await once(socket, "listening");
    return true;
  } catch (failure) {
    if (failure instanceof Error && "code" in failure && failure.code === "EADDRINUSE") return false;
    throw failure;
  }
}
