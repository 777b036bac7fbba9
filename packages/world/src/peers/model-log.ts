/** What the log of a cluster has chosen, and what the checkers remember about its nodes. */
import type { peerNames } from "@synod/node-state/internal";
import type { NodeView } from "@synod/protocol/internal";

export type Members = Omit<NodeView, "met">;

export interface ModelLog {
  readonly members: Members;
  /** The state of the machine `synod/peers`. */
  readonly claims: ReturnType<typeof peerNames.initial>;
  /** For each node that has had a disk, the name of its peer. */
  readonly owners: Readonly<Record<number, string>>;
  /** For each node, the machines whose nodes have met it, except those that were put back from a copy since. */
  readonly witnesses: Readonly<Record<number, readonly number[]>>;
}

export function firstMembers(count: number): Members {
  return { membership: 0, members: Array.from({ length: count }, (_, index) => index + 1), highest: count };
}

/** The members after a change; undefined if a leader refuses it whoever runs. */
export function membersAfter(
  { membership, members, highest }: Members,
  add: number,
  remove: number,
): Members | undefined {
  if ((remove !== 0 && !members.includes(remove)) || (add !== 0 && add <= highest)) return undefined;
  const next = [...members.filter((node) => node !== remove), ...(add === 0 ? [] : [add])];
  return { membership: membership + 1, members: next, highest: Math.max(highest, add) };
}

export function hasMajority({ members }: Members, nodes: readonly (number | undefined)[]): boolean {
  return 2 * members.filter((node) => nodes.includes(node)).length > members.length;
}
