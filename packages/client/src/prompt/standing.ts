import type { NodeRole, RoleStatus } from "@synod/protocol";

/**
 * Whether the other nodes can rely on a node if one of them fails. A new or returned member votes at once. But until it has
 * the slots that were chosen without it, it cannot take the place of the nodes that chose them.
 */
export function standingOf(
  node: number,
  statusOf: (role: NodeRole) => RoleStatus,
): "member" | "catching up" | "no member" {
  const { members, memberFrom = 1 } = statusOf("proposer");
  const { chosenThrough = 0 } = statusOf("acceptor");
  if (members !== undefined && !String(members).split(",").includes(String(node))) return "no member";
  return Number(chosenThrough) + 1 < Number(memberFrom) ? "catching up" : "member";
}
