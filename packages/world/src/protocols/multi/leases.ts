/**
 * Draws the leases of a run. Some runs have them, with different durations. They allow for the worst clocks of the
 * simulated world.
 */
import { nodeOf, type Address } from "@synod/protocol";
import type * as multi from "@synod/protocol/multi";
import type { Randomness } from "../../base/randomness.ts";

/** One clock may run 10 % fast and another one 10 % slow, which is a difference of 18.2 %. */
const worstDrift = 0.19;

/** @param isMild whether a new leader must be elected well before the deadline of a call */
export function drawLease(randomness: Randomness, isMild: boolean): multi.Lease | undefined {
  if (randomness.chance(0.6)) return undefined;
  return { ticks: randomness.pick([3, 20, 60, isMild ? 20 : 150]), drift: worstDrift };
}

/**
 * The node near which a client is. A client that reaches all nodes learns of a new leader immediately. Only a client
 * that still reads from the old leader can notice an old answer.
 */
export function siteAmong(nodes: readonly number[], client: Address): number {
  return nodes[nodeOf(client) % nodes.length] ?? 0;
}

/**
 * Whether clients mostly read. A leader cannot answer reads while a command is unfinished. So a lease is only tested if
 * there are no commands for a while.
 */
export function drawMostlyReads(randomness: Randomness): boolean {
  return randomness.chance(0.5);
}

/** With such long times, a node continues to lead when it is cut off, while others soon try to lead. */
const patientTicks = 300;

/**
 * The configuration of one node's proposer. Election times may differ between nodes, and leases must not depend on
 * them.
 */
export function withPatience(configuration: multi.Configuration, randomness: Randomness): multi.Configuration {
  if (configuration.lease === undefined || randomness.chance(0.5)) return configuration;
  return {
    ...configuration,
    timing: { ...configuration.timing, electionTicks: patientTicks, timeoutTicks: patientTicks },
  };
}
