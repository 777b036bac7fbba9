/** The leader's node makes another member the leader, so that no client waits for an election. */
import { addressOf, tickMilliseconds, type RoleStatus, type Transfer } from "@synod/protocol/internal";
import { performance } from "node:perf_hooks";
import { setTimeout } from "node:timers/promises";
import type { RoleHost } from "./slow/slow-connections.ts";

/** The time for one successor. */
const successorMs = 500;
/** The time for all successors together. */
const maxMs = 2000;

/**
 * Resolves when another node leads, or none can.
 *
 * @param status the status of this node's proposer
 */
export async function handOver(
  host: RoleHost,
  node: number,
  connected: readonly number[],
  status: () => RoleStatus,
): Promise<void> {
  const listOf = (name: string): readonly number[] => String(status()[name]).split(",").map(Number);
  // Those that have chosen the last slot are near.
  const isFirst = (each: number): boolean => listOf("lastVoters").includes(each);
  const successors = listOf("members")
    .filter((each) => connected.includes(each) && !listOf("witnesses").includes(each))
    .toSorted((one, other) => Number(isFirst(other)) - Number(isFirst(one)));
  // Only protocols whose members can change have transfers, and only they report this.
  if (status()["state"] !== "leading" || status()["highestNode"] === undefined) return;
  const proposer = addressOf("proposer", node);
  const since = performance.now();
  for (
    let elapsed = 0;
    elapsed < Math.min(maxMs, successors.length * successorMs);
    elapsed = performance.now() - since
  ) {
    const { leader } = status();
    if (leader !== node && leader !== 0) return;
    const transfer: Transfer = {
      kind: "Transfer",
      sequence: 1,
      node: successors[Math.floor(elapsed / successorMs)] ?? 0,
    };
    host.send(proposer, proposer, transfer);
    await setTimeout(tickMilliseconds / 2);
  }
}
