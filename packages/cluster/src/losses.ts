/**
 * Finds out what was lost when a cluster starts from its folder: the disk of a node, a log, or a key. A node that lacks
 * its promises must not take part under its old number. The others continue if they can still decide.
 */
import type { ActorState, NodePlan, Plan, RoleRecovery } from "@synod/actors/internal";
import type { NodeRole, RoleReport } from "@synod/protocol";
import { StorageError } from "@synod/storage";
import * as Effect from "effect/Effect";
import { lostViewOf } from "./last-view.ts";

export interface Found {
  /** The options with which the cluster was created. */
  readonly plan: Plan;
  /** The present nodes. */
  readonly nodes: readonly NodePlan[];
  readonly actors: readonly ActorState[];
  readonly recoveries: readonly { readonly node: number; readonly recovery: RoleRecovery }[];
  /** The reports of running roles. */
  readonly reports: readonly RoleReport[];
  /** The lowest number that a new node may have. */
  readonly nextNode: number;
}

interface Loss {
  readonly node: number;
  readonly role: NodeRole;
  readonly why: string;
}

/**
 * A sentence for each node that lost data, with the remedy. Fails when too few nodes are left.
 */
export function lossesOf(folder: string, found: Found): Effect.Effect<readonly string[], StorageError> {
  const losses = found.actors.flatMap(({ plan: { node }, failed }) =>
    Array.from(failed, ([role, { message: why }]): Loss => ({ node, role, why })),
  );
  // Another node must still have the data that this role lacks.
  const lacking = found.recoveries.flatMap(({ node, recovery: { role, lacks } }): readonly Loss[] =>
    lacks === undefined ? [] : [{ node, role, why: lacks }],
  );
  const incomplete = [...losses, ...lacking];
  const down = losses.map(({ node }) => node);
  const lostView = found.plan.rejoins ? lostViewOf(found.reports, down) : undefined;
  if (!canDecide(found, incomplete) || lostView !== undefined) {
    const all = new Set(incomplete.map(({ node, why }) => `node ${node}: ${why}`));
    const detail = ["too few nodes are left to decide anything", ...(lostView ?? []), ...all].join("; ");
    return Effect.fail(new StorageError("corrupt", folder, detail));
  }
  const notices = found.nodes.flatMap((node) => {
    const own = losses.filter((loss) => loss.node === node.node);
    return own[0] === undefined ? [] : [showLoss(found, node, own, own[0].why)];
  });
  return Effect.succeed(notices);
}

function canDecide({ plan, nodes }: Found, losses: readonly Loss[]): boolean {
  // Only the log knows the members. A quorum shrinks at most by the number of nodes that have left.
  const acceptors = Math.max(1, plan.leastAcceptors - Math.max(0, plan.nodes.length - nodes.length));
  const roles = new Set(nodes.flatMap((node) => node.roles));
  return [...roles].every((role) => {
    const all = nodes.filter((node) => node.roles.includes(role)).length;
    const lost = losses.filter((loss) => loss.role === role).length;
    return all - lost >= (role === "acceptor" ? acceptors : 1);
  });
}

function showLoss({ plan, nextNode }: Found, { node, roles }: NodePlan, own: readonly Loss[], why: string): string {
  const lost = own.map(({ role }) => role).join(" and ");
  const what = own.length === roles.length ? "does not start" : `starts without its ${lost}`;
  // A joining node can replace only one with the same roles.
  const isReplaceable = plan.joiners?.roles.every((role) => roles.includes(role)) === true;
  const remedy = isReplaceable
    ? `for a new node in its place: replace ${node} ${nextNode}`
    : plan.rejoins
      ? "to let it join again with the state of the others, remove its log"
      : "to repair it, restore the whole folder from a copy";
  return `node ${node} ${what}: ${why}; the other nodes continue; ${remedy}`;
}
