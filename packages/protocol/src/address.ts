/**
 * An address names the sender or the receiver of a message: a role on a node.
 *
 * An address is one small integer, so it can be compared, used as a key, and written to a frame as it is. Nodes are
 * numbered from 1. A client has an address like a node of its own.
 */
export type Role =
  | "client"
  | "proposer"
  | "acceptor"
  | "learner"
  /** Roles of the commit protocols: a coordinator asks for votes, a participant votes. */
  | "coordinator"
  | "participant"
  /** Roles of primary-backup: a server stores the data, the view server names the primary. */
  | "server"
  | "view-server";

/** A role that a node has. */
export type NodeRole = Exclude<Role, "client">;

/** A role on a node, as `node * 8 + index of the role`. */
export type Address = number;

/** The index of a role in this list is its number in an address, so add new roles at the end and never reorder them. */
const roles: readonly Role[] = [
  "client",
  "proposer",
  "acceptor",
  "learner",
  "coordinator",
  "participant",
  "server",
  "view-server",
];

/** All roles that nodes can have, in the order in which they are shown. */
export const nodeRoles: readonly NodeRole[] = roles.filter((role) => role !== "client");

/** The number of addresses that each node has. The client has index 0. */
export const rolesPerNode = 8;

/** The greatest node (or client) number: an address fits in 32 bits. */
export const maxNode = 2 ** 29 - 1;

export function addressOf(role: Role, node: number): Address {
  return node * rolesPerNode + roles.indexOf(role);
}

export function nodeOf(address: Address): number {
  return Math.floor(address / rolesPerNode);
}

export function roleOf(address: Address): Role {
  const role = roles[address % rolesPerNode];
  if (role === undefined) throw new RangeError(`address ${address} names no role`);
  return role;
}

/** The highest numbers of clients belong to the nodes. Each node has this many, for sessions of its own. */
export const clientsOfNode = 4;
export const firstClientOfNodes = maxNode + 1 - 2 ** 19;

/** The number of a client that runs in the process of a node. */
export function clientOfNode(node: number, index: number): number {
  return firstClientOfNodes + node * clientsOfNode + index;
}

/** The node in whose process an address is; 0 for any other client. */
export function homeOf(address: Address): number {
  const number = nodeOf(address);
  if (address % rolesPerNode !== 0) return number;
  return number < firstClientOfNodes ? 0 : Math.floor((number - firstClientOfNodes) / clientsOfNode);
}

/** Whether an address is that of a role on one of the nodes from 1 to `highestNode`. */
export function isOnNode(address: Address, role: NodeRole, highestNode: number): boolean {
  const node = (address - roles.indexOf(role)) / rolesPerNode;
  return Number.isInteger(node) && node >= 1 && node <= highestNode;
}

/** The default case of a switch over the roles of a protocol. */
export function noSuchRole(role: NodeRole): never {
  throw new RangeError(`this protocol has no ${role}`);
}

/** Whether an address belongs to a role of a node. Addresses in bytes from outside may not. */
export function isAddress(address: number): boolean {
  return Number.isInteger(address) && address >= rolesPerNode && address < (maxNode + 1) * rolesPerNode;
}

/** `acceptor 2`, as it is shown to people. */
export function showAddress(address: Address): string {
  return `${roleOf(address)} ${nodeOf(address)}`;
}
