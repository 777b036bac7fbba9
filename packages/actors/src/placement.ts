/** Decides which roles share a thread. The roles themselves run the same code in either case. */
import { addressOf, rolesPerNode, type Address, type NodeRole } from "@synod/protocol/internal";
import type { Endpoint } from "@synod/transports";
import { availableParallelism } from "node:os";

export const placements = ["role", "node", "cluster"] as const;

/**
 * One thread for each role, one for all roles of a node, or one for all nodes. With the last, a put wakes two threads instead of five,
 * and V8 compiles the roles only once.
 */
export type Placement = (typeof placements)[number];

/**
 * The best placement for this machine. With one processor, more threads are no faster, and each needs about 20 MB.
 *
 * @param processors by default, the number that this process may use
 */
export function usualPlacement(processors = availableParallelism()): Placement {
  return processors > 1 ? "role" : "node";
}

/** Roles of a node that run in the same worker thread, and that start and stop together. */
export interface ThreadPlan {
  /** The endpoint of the thread. Plans with the same endpoint share a thread. */
  readonly endpoint: Endpoint;
  readonly node: number;
  readonly roles: readonly NodeRole[];
}

export function planThreads(
  nodes: readonly { readonly node: number; readonly roles: readonly NodeRole[] }[],
  placement: Placement,
): readonly ThreadPlan[] {
  return nodes.flatMap(({ node, roles }): readonly ThreadPlan[] =>
    placement === "role"
      ? roles.map((role) => ({ endpoint: addressOf(role, node), node, roles: [role] }))
      : [{ endpoint: endpointOf(addressOf("proposer", node), placement), node, roles }],
  );
}

/**
 * The thread of a node has the address of the node's proposer as its endpoint, even if the node has no proposer. The
 * thread of a whole cluster has that of node 0, which does not exist.
 */
const collapsedRole = addressOf("proposer", 0);

/** The endpoint of all clients of the process. */
export const clientsEndpoint: Endpoint = addressOf("client", 0);

/** The endpoint of the thread in which the role with an address runs. */
export const routes: Readonly<Record<Placement, (address: Address) => Endpoint>> = {
  role: (address) => (address % rolesPerNode === 0 ? clientsEndpoint : address),
  node(address) {
    const role = address % rolesPerNode;
    return role === 0 ? clientsEndpoint : address - role + collapsedRole;
  },
  cluster: (address) => (address % rolesPerNode === 0 ? clientsEndpoint : collapsedRole),
};

export function endpointOf(address: Address, placement: Placement): Endpoint {
  return routes[placement](address);
}
