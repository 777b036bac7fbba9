/** The nodes of a cluster, from the reports of their roles. */
import type { NodeRow, Views } from "@synod/cli/console-api";
import type { ClusterStatus, RoleState } from "@synod/client";
import { membersOf } from "@synod/client/internal/prompt";
import type { Source } from "./source.ts";

export async function nodesView(source: Source): Promise<Views["nodes"]> {
  const status = await source.cluster.status();
  // A protocol without proposers needs no leader.
  const lacksLeader = status.leader === 0 && status.roles.some(({ role }) => role === "proposer");
  return { nodes: nodeRowsOf(status, source), lacksLeader };
}

function nodeRowsOf({ leader, roles }: ClusterStatus, { addressOf }: Source): readonly NodeRow[] {
  const members = membersOf(roles);
  const chosenSlot = Math.max(0, ...numbersOf(roles, "commitPoint"), ...numbersOf(roles, "known"));
  return Array.from(
    Map.groupBy(roles, ({ node }) => node),
    ([node, own]): NodeRow => {
      const stopped = own.filter(({ running }) => !running);
      const isDown = stopped.length === own.length;
      const [appliedSlot] = numbersOf(own, "delivered");
      const partly =
        isDown || stopped.length === 0 ? undefined : `stopped: ${stopped.map(({ role }) => role).join(", ")}`;
      return {
        node,
        address: addressOf?.(node),
        state:
          members?.includes(node) === false ? "no member" : isDown ? "down" : node === leader ? "leader" : "member",
        failure: own.find(({ failure }) => failure !== undefined)?.failure ?? partly,
        appliedSlot,
        lagSlots: appliedSlot === undefined ? undefined : Math.max(0, chosenSlot - appliedSlot),
        logBytes: isDown ? undefined : numbersOf(own, "logBytes").reduce((sum, bytes) => sum + bytes, 0),
      };
    },
  );
}

function numbersOf(roles: readonly RoleState[], field: string): readonly number[] {
  return roles.flatMap(({ report }) => report?.status[field] ?? []).map(Number);
}
