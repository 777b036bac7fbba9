/** Reads the last reports of the roles. */
import type { ThreadReport } from "@synod/actors";
import type { ExecutorReport } from "@synod/actors/internal";
import type { NodeRole, RoleStatus } from "@synod/protocol";

interface Reports {
  readonly threads: readonly ThreadReport[];
}

/** The status of a role; empty when the role does not run. */
export function statusOf({ threads }: Reports, role: NodeRole): RoleStatus {
  return threads.flatMap(({ roles }) => roles).find((one) => one.role === role)?.status ?? {};
}

/** It has figures only while it is in charge. The proposer must agree, because the report of a blocked state thread is old. */
export function executorOf(seen: Reports): ExecutorReport | undefined {
  const executor = seen.threads.find((each) => each.executor !== undefined)?.executor;
  const leads = statusOf(seen, "proposer")["state"] === "leading";
  const isInCharge = leads && executor?.figures?.epoch === statusOf(seen, "learner")["epoch"];
  return isInCharge ? executor : executor && { ...executor, figures: undefined };
}

/**
 * The number of slots that the node knows to be chosen but has not applied. Undefined for protocols without slots, and
 * for a node outside the view, because it does not learn how far the others are.
 */
export function lagOf(seen: Reports): number | undefined {
  const { delivered, known, state } = statusOf(seen, "learner");
  if (delivered === undefined || state === "joining") return undefined;
  const chosen = Math.max(Number(known ?? 0), Number(statusOf(seen, "proposer")["commitPoint"] ?? 0));
  return Math.max(0, chosen - Number(delivered));
}
