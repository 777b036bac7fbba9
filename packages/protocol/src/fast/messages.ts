/**
 * The messages of Fast Paxos for a log, and their flow. `x4` means four receivers. Each node has a learner and an
 * acceptor.
 *
 *     becoming leader        proposer -> acceptors x4 : Probe, Prepare    like the leader of any log
 *                            acceptor -> proposer     : ProbeReply, Promised | Rejected
 *                            leader   -> acceptors x4 : Accept            values that may have been chosen, slot by slot
 *                            leader   -> acceptors x4 : Any               from there on, vote for requests of clients
 *
 *     fast                   client   -> acceptors x4 : Request           each uses its next free slot
 *                            acceptor -> leader       : Accepted          a vote
 *                            acceptor -> learners x4  : Accepted
 *                            learner  -> client       : Response
 *                            learner  -> own acceptor : Learned           this value is chosen
 *
 *     coordinated recovery   leader   -> acceptors x4 : Accept            next ballot, when no value can get a quorum
 *                            acceptor -> leader, learners : Accepted
 *
 *     uncoordinated          acceptor -> acceptors x3 : Accepted          each computes the next value, and votes for it
 *                            acceptor -> leader, learners : Accepted      in the next ballot
 *
 *     a lost request         client   -> leader       : Request           after a while, besides the acceptors
 *                            leader   -> acceptors x4 : Request           for those that did not receive it
 *                            leader   -> acceptor     : Accept            the value that the others voted for in a slot
 *
 *     classic                client   -> acceptors x4 : Request
 *                            acceptor -> leader       : Request           forwarded: the leader orders them
 *                            leader   -> acceptors x4 : Accept
 *                            acceptor -> leader, learners : Accepted
 *                            learner  -> client       : Response
 *
 *     a learner is behind    as in every log: see `log-messages.ts`
 */
import type { Ballot } from "../ballot.ts";
import { layouts } from "../layout.ts";
import { electionLayout, type ElectionMessage, type Prepare, type Probe, type ProbeReply } from "../leader/messages.ts";
import type { Promised, Rejected, SlotProposal } from "../leader/messages.ts";
import { catchUpLayout, type CatchUp, type CatchUpMessage, type Chosen } from "../log-messages.ts";
import type { FetchSnapshot, Slot, SnapshotPart, Trim } from "../log-messages.ts";
import { serviceLayout, type Request, type ServiceMessage } from "../service.ts";
import type { Value } from "../value.ts";

export type { CatchUp, Chosen, FetchSnapshot, Slot, SnapshotPart, Trim };
export type { Prepare, Probe, ProbeReply, Promised, Rejected, Request, SlotProposal };

/**
 * Phase 2a of a fast ballot (*Fast Paxos* §3), for all slots from `from` on: acceptors may vote for clients' requests.
 */
export interface Any {
  readonly kind: "Any";
  readonly ballot: Ballot;
  readonly from: Slot;
}

/**
 * Phase 2a with a value. In a fast ballot it is a value that other acceptors voted for, or a no-op. An acceptor that
 * has already voted in that slot and ballot keeps its vote.
 */
export interface Accept {
  readonly kind: "Accept";
  readonly ballot: Ballot;
  readonly slot: Slot;
  /** All slots up to this one are chosen, as the leader of `ballot` reports. */
  readonly commitPoint: Slot;
  readonly value: Value;
}

/** Phase 2b: a vote. The bytes of this message are the acceptor's log entry. */
export interface Accepted {
  readonly kind: "Accepted";
  readonly ballot: Ballot;
  readonly slot: Slot;
  /** All slots up to this one are chosen, as far as the acceptor knows. */
  readonly chosenThrough: Slot;
  readonly value: Value;
}

/** A learner tells the acceptor of its own node which values are chosen. */
export interface Learned {
  readonly kind: "Learned";
  /** The slot of the first value; the others follow without a gap. */
  readonly from: Slot;
  readonly values: readonly LearnedValue[];
}

export interface LearnedValue {
  /** True when the acceptor itself has voted for this value. The value is then left out. */
  readonly isHeld: boolean;
  readonly value: Value;
}

/** A leader sends this to acceptors, proposers and learners to show that it is alive. */
export interface Heartbeat {
  readonly kind: "Heartbeat";
  /** The ballot that the leader prepared. */
  readonly ballot: Ballot;
  /** All slots up to this one are chosen. */
  readonly commitPoint: Slot;
}

/**
 * The answer of an acceptor to a heartbeat. It is also the answer to an Accept for a slot that the acceptor knows to be
 * chosen.
 */
export interface HeartbeatAck {
  readonly kind: "HeartbeatAck";
  readonly ballot: Ballot;
  /** All slots up to this one are chosen, as far as the acceptor knows. */
  readonly chosenThrough: Slot;
  /** True when the acceptor has the leader's Any, and votes for clients' requests. */
  readonly isOpen: boolean;
}

export type Message =
  | ServiceMessage
  | ElectionMessage
  | Any
  | Accept
  | Accepted
  | Learned
  | Heartbeat
  | HeartbeatAck
  | CatchUpMessage;

/**
 * What goes to stable storage: a promise as a Prepare, as in Multi-Paxos; a vote as it is sent; chosen values that the
 * log lacked; and Trim.
 */
export type Entry = Prepare | Accepted | Chosen | Trim;

/** The order of kinds and fields on the wire. */
export const layout = layouts<Message>({
  ...serviceLayout,
  ...electionLayout,
  Any: { ballot: "integer", from: "integer" },
  Accept: { ballot: "integer", slot: "integer", commitPoint: "integer", value: "bytes" },
  Accepted: { ballot: "integer", slot: "integer", chosenThrough: "integer", value: "bytes" },
  Learned: {
    from: "integer",
    values: {
      list: [
        ["isHeld", "flag"],
        ["value", "bytes"],
      ],
    },
  },
  Heartbeat: { ballot: "integer", commitPoint: "integer" },
  HeartbeatAck: { ballot: "integer", chosenThrough: "integer", isOpen: "flag" },
  ...catchUpLayout,
});
