/**
 * The configuration of Multi-Paxos: its nodes, quorums, limits and times.
 */
import { majority, type QuorumSystem } from "../quorum.ts";
import { membershipOf, Memberships } from "../reconfiguration/memberships.ts";
import { limits, timing, type Bounds, type Timing } from "../limits.ts";
import type { Lease } from "./leasing.ts";

export type { Bounds, Timing };

/** The learners that get the votes (*Paxos Made Simple* §2.3): only the one on the leader's node, or all. */
export type Learning = "distinguished" | "every";

export interface Configuration {
  /**
   * The node numbers of the first members. Each has a proposer, an acceptor and a learner. Later members are chosen in
   * the log.
   */
  readonly nodes: readonly number[];
  /**
   * The nodes among them that have only an acceptor, and get no messages while all others answer (Cheap Paxos). Usually
   * empty. If there are auxiliaries, an absent main may return under its own number, with its disk.
   */
  readonly auxiliaries: readonly number[];
  /** The quorums of the first members. */
  readonly quorums: QuorumSystem;
  /**
   * The number of possible node numbers. Proposer i owns the ballots i, i + identities, i + 2 identities and so on. So
   * two proposers never share a ballot, even if members join and leave. It never changes.
   */
  readonly identities: number;
  /**
   * Alpha: a membership chosen in slot s governs from slot s + alpha on. At least `windowSlots`, and constant for the
   * life of the cluster.
   */
  readonly alphaSlots: number;
  readonly learning: Learning;
  /**
   * If set, leaders answer reads under a lease; otherwise a quorum confirms each read. It must be the same on all
   * nodes.
   */
  readonly lease?: Lease | undefined;
  /**
   * Whether a leader wakes only the nodes that it needs: to confirm a read, the quorum that answers first; with an Accept, the quorum that
   * chose the last slot; and with a new commit point, the nodes whose clients wait for writes. By default, it wakes all. The next regular
   * heartbeat goes to all nodes, so one that does not answer delays calls only until then.
   */
  readonly wakesFew?: boolean;
  /**
   * Whether a leader saves messages and syncs by delaying some of them up to a tick. Small requests wait for the slots in flight, and
   * then share the next one; `pipeline.ts` says how many slots these are.
   * Accepts may wait if the last slot was chosen without their receiver (the thrifty operation of Moraru,
   * Andersen and Kaminsky, *There Is More Consensus in Egalitarian Parliaments*, §6.2, except that every acceptor gets every value).
   * Learners get their read index in one round trip: see `read-indexes.ts`. Acceptors sync values that are chosen already
   * some ticks later, and keep older ones only on their disks.
   */
  readonly isThrifty?: boolean;
  readonly timing: Timing;
  readonly limits: Bounds;
}

/** Nodes 1 to `count`. By default, majorities are quorums, and only the leader's learner gets the votes. */
export function configurationOf(count: number, changes: Partial<Omit<Configuration, "nodes">> = {}): Configuration {
  return {
    nodes: Array.from({ length: count }, (_, index) => index + 1),
    auxiliaries: [],
    quorums: majority(count),
    identities: count,
    alphaSlots: changes.limits?.windowSlots ?? limits.windowSlots,
    learning: "distinguished",
    timing,
    limits: { ...limits, valueBytes: limits.largeValueBytes },
    ...changes,
  };
}

/** The history of a log in which nothing is chosen. @throws QuorumError */
export function firstMemberships({ nodes, auxiliaries, quorums, alphaSlots }: Configuration): Memberships {
  return Memberships.first(membershipOf(nodes, quorums, { auxiliaries }), alphaSlots);
}
