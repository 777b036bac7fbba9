/**
 * A peer is a process with a name and a list of addresses. It runs at most one node at a time, and gets a node with a new
 * number whenever it has lost the promises of the old one. Peers only ask each other for their state:
 *
 *     peer -> every listed address : what is your state?       one round, then one step, then the next round
 *
 *     all are new and list each other      each proposes the same founders
 *     all have proposed them               each starts one of the first nodes
 *     a majority of members lists a peer   it takes a new number from the log, and replaces its former self or is added
 *     a member is in no list any more      it is removed
 *
 * If members are announced, as in etcd, the lists only form the cluster. Then the log says who belongs to it.
 */

/** A peer with its present folder. Two processes may have one name, for example while a peer moves to another machine. */
export interface PeerIdentity {
  readonly name: string;
  /** Identifies the peer's data folder. */
  readonly token: string;
}

/** One of the peers with which a cluster begins. Its node has the number of its place among them, from 1. */
export interface Founder extends PeerIdentity {
  /** Set for the only founder of a recovered cluster: the name that the cluster keeps, and its generation. */
  readonly recovered?: { readonly cluster: string; readonly generation: number } | undefined;
}

/** What a peer keeps in its data folder. */
export interface PeerRecord {
  /** Random, and made when the folder is first used. */
  readonly token: string;
  /** The founders of the cluster to which the peer belongs, or has belonged. They also identify the cluster. */
  readonly founders?: readonly Founder[] | undefined;
  /** The number of its node. */
  readonly node?: number | undefined;
  /** Whether the folder has data of a cluster that is not known any more, because the record was damaged. */
  readonly hasOldData?: boolean | undefined;
  /** Whether its old data was set aside instead, because the cluster was recovered without this peer. */
  readonly isSetAside?: boolean | undefined;
}

/**
 * Whether a node reaches a majority of the members, with or without a leader. It is "new" in the first seconds after the node's start, in
 * which a recovered cluster may still stop it. It is "interrupted" in the first seconds after a working one was lost, in which it may return.
 */
export type Majority = "none" | "new" | "working" | "interrupted";

/** What a running node knows about its cluster. */
export interface NodeView {
  /** The number of changes of members so far, the members after them, and the highest number that a member has had. */
  readonly membership: number;
  readonly members: readonly number[];
  readonly highest: number;
  /** The other nodes with which it has ever been connected. */
  readonly met: readonly number[];
  /** Whether it knows no leader. After a restart, it shows the first members until it hears of later ones. */
  readonly lacksLeader?: boolean;
  readonly majority?: Majority;
}

export interface PeerState extends PeerRecord {
  readonly name: string;
  /** The number of members that it wants; undefined if it does not say. */
  readonly size?: number | undefined;
  /** The peers that have answered at its listed addresses in its last round, sorted by name. */
  readonly listed: readonly PeerIdentity[];
  /** The founders with which it is willing to begin a cluster. */
  readonly proposal?: readonly Founder[] | undefined;
  /** Undefined unless its node runs, and has its promises. */
  readonly view?: NodeView | undefined;
}

/** A member that an administrator has announced, with the nodes that its peer has claimed. */
export interface Announced {
  readonly nodes: readonly number[];
  /** Whether its first node waits until an administrator adds it. */
  readonly needsPromotion: boolean;
}

/** The result of asking all listed addresses. Each question was sent after the peer's previous step. */
export interface Round {
  /** This peer's own state now. */
  readonly own: Omit<PeerState, "listed" | "proposal">;
  /** One state for each listed process that has answered, which may include this one. */
  readonly answers: readonly PeerState[];
  /** Describes the addresses without an answer. */
  readonly silent: readonly string[];
  /** Whether the peer's node has lost its promises, or was removed. */
  readonly isLost: boolean;
  /** The names of the nodes that joined later, as the log has them; undefined unless this peer's node waits to join. */
  readonly names?: ReadonlyMap<number, string> | undefined;
  /** The announced members, read from the log after the answers; undefined if the log has not answered. */
  readonly announced?: readonly Announced[] | undefined;
  readonly nowMs: number;
}

export type PeerStep =
  /** Everything is as it should be. */
  | { readonly kind: "rest" }
  | { readonly kind: "wait"; readonly reason: string }
  /** Create the folder of this first node, record it, and start it. */
  | { readonly kind: "found"; readonly founders: readonly Founder[]; readonly node: number }
  /** Take a number above those of the view from the log of this cluster, create its folder, record it, and start it. */
  | { readonly kind: "claim"; readonly founders: readonly Founder[]; readonly view: NodeView }
  /** Ask the leader for this change of members; 0 for no node. With the same node twice, that node only catches up. */
  | { readonly kind: "change"; readonly add: number; readonly remove: number }
  /** The node is no member and never will be. Stop it; it counts as lost. */
  | { readonly kind: "retire" };
