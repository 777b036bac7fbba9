/** Endpoints on loopback, each connected with each other. */
import type { Endpoint, Transport } from "@synod/transports";
import type { TransportHarness } from "@synod/transports/compliance";
import { NetworkTransport, type Gate, type NetworkOptions, type TlsKeys } from "@synod/transports/network";
import { setImmediate } from "node:timers/promises";
import { MessageChannel } from "node:worker_threads";

/** Admits every connection. */
export const openGate: Gate = { introduce: () => ({}), admit: () => ({ about: {} }), recognise: () => undefined };

export const loopback = { host: "127.0.0.1", port: 0 };

export async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await setImmediate();
}

export function newNetworkEnd(endpoint: Endpoint, options: Partial<NetworkOptions> = {}): NetworkTransport {
  return new NetworkTransport({
    endpoint,
    instance: `life of ${endpoint}`,
    tls: undefined,
    gate: openGate,
    ...options,
  });
}

/** Ends in one process, which need no sockets. The port of an address is the index of an end. */
export function portHarness(): TransportHarness {
  const pathBytes = 1024 * 1024;
  return {
    pathBytes,
    turn: () => setImmediate(),
    async connect(endpoints): Promise<ReadonlyMap<Endpoint, Transport>> {
      const portTo = async (place: string) => {
        const { port1, port2 } = new MessageChannel();
        ends[Number(place.split(":")[1])]?.accept(port2);
        return port1;
      };
      const ends: NetworkTransport[] = endpoints.map((endpoint) => newNetworkEnd(endpoint, { pathBytes, portTo }));
      for (const [i, end] of ends.entries()) for (let port = 0; port < i; port++) end.dial({ ...loopback, port });
      await until(() => ends.every(({ connected }) => connected.size === ends.length - 1));
      return new Map(endpoints.map((endpoint, i) => [endpoint, ends[i] as Transport]));
    },
  };
}

export function networkHarness(keysOf: (endpoint: Endpoint) => TlsKeys | undefined): TransportHarness {
  const pathBytes = 1024 * 1024;
  return {
    pathBytes,
    turn: () => setImmediate(),
    async connect(endpoints): Promise<ReadonlyMap<Endpoint, Transport>> {
      const ends = endpoints.map((endpoint) => newNetworkEnd(endpoint, { pathBytes, tls: keysOf(endpoint) }));
      for (const [i, end] of ends.entries()) {
        const place = await end.listen(loopback);
        for (const later of ends.slice(i + 1)) later.dial(place);
      }
      await until(() => ends.every(({ connected }) => connected.size === ends.length - 1));
      return new Map(endpoints.map((endpoint, i) => [endpoint, ends[i] as Transport]));
    },
  };
}
