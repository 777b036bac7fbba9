/**
 * How a proposer becomes the leader of a log, in every protocol that has one: it asks whether there already is a
 * leader, and then prepares once for all slots. A protocol adds its own messages to these.
 *
 *     becoming leader        proposer -> acceptors    : Probe             is the leader silent for you too?
 *                            acceptor -> proposer     : ProbeReply
 *                            proposer -> acceptors    : Prepare           once, for all slots from `from` on
 *                            acceptor -> proposer     : Promised | Rejected
 */
import type { Ballot } from "../ballot.ts";
import type { LayoutsOf } from "../layout.ts";
import type { Slot } from "../log-messages.ts";
import type { Value } from "../value.ts";

/** Phase 1a, once for every slot from `from` on (*Paxos Made Simple* §3). */
export interface Prepare {
  readonly kind: "Prepare";
  readonly ballot: Ballot;
  /** The first slot that the proposer asks about. */
  readonly from: Slot;
}

/** A proposal that an acceptor reports: the highest-numbered one it has accepted for the slot. */
export interface SlotProposal {
  readonly slot: Slot;
  readonly ballot: Ballot;
  readonly value: Value;
}

/** Phase 1b: the promise never to accept a ballot below this one. */
export interface Promised {
  readonly kind: "Promised";
  readonly ballot: Ballot;
  /** The `from` of the Prepare that this answers. */
  readonly from: Slot;
  /** The acceptor knows all slots up to this one to be chosen, and does not report them. */
  readonly chosenThrough: Slot;
  /** Accepted proposals from slot `from` on, in slot order, up to `next`. */
  readonly accepted: readonly SlotProposal[];
  /** The slot from which to ask for the rest; 0 if there is no more. */
  readonly next: Slot;
}

/** An acceptor ignored a message whose ballot is below its promise. */
export interface Rejected {
  readonly kind: "Rejected";
  /** The refused ballot. */
  readonly ballot: Ballot;
  /** The ballot that it has promised. */
  readonly promised: Ballot;
}

/**
 * A proposer that receives no heartbeats asks whether the acceptors receive any, so that it does not disturb a working
 * leader.
 */
export interface Probe {
  readonly kind: "Probe";
  /** The number of this probe, counted by its proposer. */
  readonly round: number;
}

export interface ProbeReply {
  readonly kind: "ProbeReply";
  readonly round: number;
  /** The highest ballot promised, or that of a later leader whose heartbeat has arrived. */
  readonly promised: Ballot;
  /** True when the acceptor has received no heartbeat for an election time. */
  readonly leaderSilent: boolean;
}

export type ElectionMessage = Prepare | Promised | Rejected | Probe | ProbeReply;

/** Rows of a protocol's layout. */
export const electionLayout: LayoutsOf<ElectionMessage> = {
  Prepare: { ballot: "integer", from: "integer" },
  Promised: {
    ballot: "integer",
    from: "integer",
    chosenThrough: "integer",
    accepted: {
      list: [
        ["slot", "integer"],
        ["ballot", "integer"],
        ["value", "bytes"],
      ],
    },
    next: "integer",
  },
  Rejected: { ballot: "integer", promised: "integer" },
  Probe: { round: "integer" },
  ProbeReply: { round: "integer", promised: "integer", leaderSilent: "flag" },
};
