/**
 * The configuration of Fast Paxos: its nodes, quorums, limits and times.
 */
import { limits, timing, type Bounds, type Timing } from "../limits.ts";
import type { Access } from "../service.ts";
import type { Recovery } from "./ballots.ts";
import { fastMajority, type FastQuorums } from "./quorums.ts";

export type { Bounds, Timing };

/** When a leader gives up fast ballots, and for how long. */
export interface FallBack {
  /** The number of recent slots in which the leader counts collisions. */
  readonly windowSlots: number;
  /** The number of collisions among these that it tolerates. */
  readonly mostCollisions: number;
  /** How long it then uses classic ballots after it has finished the open slots, in ticks. */
  readonly classicTicks: number;
}

export interface Configuration {
  /** Node numbers from 1 without a gap; each has a proposer, an acceptor and a learner. */
  readonly nodes: readonly number[];
  readonly quorums: FastQuorums;
  /** How acceptors recover from collisions in a leader's fast terms. */
  readonly recovery: Recovery;
  readonly fallBack: FallBack;
  readonly timing: Timing;
  readonly limits: Bounds;
}

export const fallBack: FallBack = { windowSlots: 32, mostCollisions: 8, classicTicks: 200 };

/** Nodes 1 to `count`. By default, recovery is coordinated and quorums are as small as possible. */
export function configurationOf(count: number, changes: Partial<Omit<Configuration, "nodes">> = {}): Configuration {
  return {
    nodes: Array.from({ length: count }, (_, index) => index + 1),
    quorums: fastMajority(count),
    recovery: "coordinated",
    fallBack,
    timing,
    limits,
    ...changes,
  };
}

/**
 * Clients send requests to all acceptors. Acceptors could order two requests of one session differently, so a session
 * has only one request under way.
 */
export function accessOf({ nodes }: Configuration): Access {
  return { nodes, requests: "acceptors", acceptors: nodes, reads: "logged", answers: 1, requestsUnderWay: 1 };
}
