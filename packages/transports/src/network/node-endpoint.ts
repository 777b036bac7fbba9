/** The endpoints of roles on a network. A node shares one with its roles and its own clients, and so do the clients of any other process. */
import { addressOf, firstClientOfNodes, homeOf, nodeOf, roleOf, type Address } from "@synod/protocol/internal";
import type { Endpoint } from "../transport.ts";

/** Each process has this many consecutive numbers for its clients. */
export const clientsOfProcess = 256;

export function endpointOfNode(node: number): Endpoint {
  return addressOf("proposer", node);
}

export function networkEndpointOf(address: Address): Endpoint {
  const number = nodeOf(address);
  const home = homeOf(address);
  return roleOf(address) === "client" && home === 0
    ? addressOf("client", number - (number % clientsOfProcess))
    : endpointOfNode(home);
}

/**
 * Chooses the first number for the clients of a process at random. Another process rarely has the same number; if it
 * does, the nodes notice.
 */
export function drawClientNumbers(random: () => number): number {
  const places = firstClientOfNodes / clientsOfProcess;
  return clientsOfProcess * (1 + Math.floor(random() * (places - 1)));
}
