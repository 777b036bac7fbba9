/**
 * Determines the addresses of a new cluster's nodes from the given hosts.
 */
import { ConfigurationError } from "@synod/calls/internal";
import { readPlace, type Place } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import { isIP } from "node:net";

/** For each node, a name or an address, with or without a port. */
export type Hosts = ReadonlyMap<number, string>;

const firstPort = 4400;

/**
 * Returns an address for each node. Without hosts, all nodes are on this machine, with different ports.
 *
 * @param taken the addresses of other nodes
 */
export const placesOf = Effect.fnUntraced(function* (
  nodes: readonly number[],
  hosts: Hosts,
  taken: readonly Place[] = [],
): Effect.fn.Return<ReadonlyMap<number, Place>, ConfigurationError> {
  const strangers = [...hosts.keys()].filter((node) => !nodes.includes(node));
  if (strangers.length > 0) {
    return yield* refuse(`there is no node ${strangers.join(", ")}; expected one of ${nodes.join(", ")}`);
  }
  const homeless = nodes.filter((node) => !hosts.has(node));
  if (hosts.size > 0 && homeless.length > 0) {
    return yield* refuse(
      `missing for node ${homeless.join(", ")}; give a host for each, such as ${homeless[0]}=10.0.0.1`,
    );
  }
  const places = new Map<number, Place>();
  for (const node of nodes) {
    const said = hosts.get(node) ?? "127.0.0.1";
    const place = readHost(said, [...taken, ...places.values()]);
    if (place === undefined)
      return yield* refuse(`expected a name or an address, with or without a port; got "${said}"`);
    places.set(node, place);
  }
  return places;
});

function refuse(message: string): ConfigurationError {
  return new ConfigurationError({ message: `host: ${message}` });
}

function readHost(said: string, taken: readonly Place[]): Place | undefined {
  const alone = said.replace(/^\[(.*)]$/, "$1");
  const place = isIP(alone) === 0 ? readPlace(said) : undefined;
  const { host, port } = place ?? { host: alone, port: freePort(alone, taken) };
  return isHost(host) && port > 0 ? { host, port } : undefined;
}

/** A node also uses the port after its own, for health and metrics. */
function freePort(host: string, taken: readonly Place[]): number {
  const ports = taken.filter((place) => place.host === host).map(({ port }) => port);
  let port = firstPort;
  while (ports.some((other) => Math.abs(other - port) < 2)) port += 2;
  return port;
}

function isHost(host: string): boolean {
  // Digits and dots are a mistyped address, and no name.
  if (/^[\d.]+$/.test(host)) return isIP(host) > 0;
  return isIP(host) > 0 || (host.length <= 253 && /^\w([\w-]{0,61}\w)?(\.\w([\w-]{0,61}\w)?)*\.?$/.test(host));
}

/**
 * The address at which a node listens that others reach at `place`: all addresses of the machine, or only loopback if
 * `place` is on loopback.
 */
export function listeningAt({ host, port }: Place): Place {
  const isLocal = host === "localhost" || host === "::1" || host.startsWith("127.");
  if (isLocal) return { host, port };
  // A host name may have IPv4 or IPv6 addresses.
  return { host: isIP(host) === 4 ? "0.0.0.0" : "::", port };
}
