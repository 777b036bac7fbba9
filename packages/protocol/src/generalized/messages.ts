/**
 * The messages of Generalized Paxos, and their flow. `x4` means four receivers. Each node has a learner and an
 * acceptor.
 *
 *     becoming leader        proposer -> acceptors x4 : Probe             is the leader silent for you too?
 *                            acceptor -> proposer     : ProbeReply
 *                            proposer -> acceptors x4 : Prepare           for all instances
 *                            acceptor -> proposer     : Promised | Rejected
 *                            leader   -> acceptors x4 : Accept            a safe history: the ballot begins
 *                            leader   -> learners x4  : Accept            the same, so that no vote repeats it
 *
 *     commands commute       client   -> acceptors x4 : Request
 *                            acceptor -> learners x4  : Accepted          what it has added to its history
 *                            acceptor -> leader       : Accepted
 *                            learner  -> client       : Response
 *
 *     commands collide       leader   -> acceptors x4 : Prepare           the next ballot
 *                            acceptor -> leader       : Promised
 *                            leader   -> acceptors x4 : Accept            both commands, in an order that is safe
 *                            acceptor -> learners x4  : Accepted
 *
 *     they collide often     the same, and the Accept says that the ballot is classic
 *                            acceptor -> leader       : Request           forwarded: the leader orders them
 *                            leader   -> acceptors x4 : Append
 *                            acceptor -> learners x4  : Accepted
 *
 *     an instance is full    leader   -> acceptors x4 : Append            what each lacks, and a checkpoint
 *                            acceptor -> learners x4  : Accepted
 *                            acceptor -> leader       : Accepted
 *                            leader   -> acceptors x4 : Accept            the next instance, with the empty history
 *
 *     a message was lost     learner  -> acceptors x4 : Inquire           the leader sends this, too
 *                            acceptor -> learner      : Accepted
 *                            learner  -> leader       : Inquire           which may reach a quorum when the learner does not
 *                            leader   -> learner      : Learned
 *
 *     a learner behind       as in `log-messages.ts`: complete instances from logs, or a snapshot
 */
import type { Ballot } from "../ballot.ts";
import { layouts } from "../layout.ts";
import type { Probe, ProbeReply } from "../leader/messages.ts";
import { catchUpLayout, type CatchUpMessage, type Slot } from "../log-messages.ts";
import { serviceLayout, type ServiceMessage } from "../service.ts";
import type { Value } from "../value.ts";

export type { CatchUp, Chosen, FetchSnapshot, Slot, SnapshotPart, Trim } from "../log-messages.ts";
export type { NoQuorum, Overloaded, Redirect, Request, Response } from "../service.ts";

/** Commands in one of the orders that a history allows. An empty command is a checkpoint. */
export type Commands = readonly { readonly command: Value }[];

/**
 * Phase 1a, for every instance. Also an entry: of a proposer, the ballot that it is about to use; of an acceptor, its
 * promise.
 */
export interface Prepare {
  readonly kind: "Prepare";
  readonly ballot: Ballot;
  /** The first slot to report: 0, or the `next` of an incomplete answer. */
  readonly from: Slot;
}

/** The history that an acceptor has accepted in an instance. */
export interface InstanceReport {
  /** The first slot of the instance, which identifies it. */
  readonly slot: Slot;
  readonly ballot: Ballot;
  readonly history: Commands;
}

/** Phase 1b: the promise never to accept anything in a ballot below this one. */
export interface Promised {
  readonly kind: "Promised";
  readonly ballot: Ballot;
  /** The `from` of the Prepare that this answers. */
  readonly from: Slot;
  /** All instances up to this slot are closed, as far as the acceptor knows. It reports none of them. */
  readonly chosenThrough: Slot;
  /** Histories accepted in later instances, from `from` on, up to `next`. */
  readonly accepted: readonly InstanceReport[];
  /** The slot from which to ask for the rest; 0 if there is no more. */
  readonly next: Slot;
}

/**
 * Phase 2a: the history with which a ballot begins in an instance. The bytes of this message are the acceptor's log
 * entry.
 */
export interface Accept {
  readonly kind: "Accept";
  readonly ballot: Ballot;
  /** The first slot of the instance. */
  readonly slot: Slot;
  /** All instances up to this slot are closed, as the leader of `ballot` reports. */
  readonly commitPoint: Slot;
  /** Whether acceptors add only commands that the leader sends, and none of clients. */
  readonly isClassic: boolean;
  readonly history: Commands;
}

/**
 * Phase 2a of a classic ballot: commands that follow the leader's earlier ones. In a fast ballot: the commands that an
 * acceptor lacks in an instance that is about to be closed, and the checkpoint. The acceptor must add them exactly
 * after the commands that it has reported.
 */
export interface Append {
  readonly kind: "Append";
  readonly ballot: Ballot;
  /** The first slot of the instance. */
  readonly slot: Slot;
  /** The number of commands in the acceptor's history before these. */
  readonly from: number;
  readonly commands: Commands;
}

/**
 * Phase 2b: a vote for a growing history. It contains the commands after those reported before. Also a log entry of the
 * acceptor: the commands that it has added.
 */
export interface Accepted {
  readonly kind: "Accepted";
  readonly ballot: Ballot;
  /** The first slot of the instance. */
  readonly slot: Slot;
  /** The number of commands in the history before these, including those that began the ballot. */
  readonly from: number;
  readonly commands: Commands;
}

/** Asks an acceptor for the history that it has accepted in this instance, or the leader for the chosen one. */
export interface Inquire {
  readonly kind: "Inquire";
  /** The first slot of the instance. */
  readonly slot: Slot;
  /** The ballot whose votes the sender knows. */
  readonly ballot: Ballot;
  /** The number of commands that the sender knows of the history in that ballot. */
  readonly from: number;
}

/** A leader tells a learner which commands are chosen in an instance, as far as it knows. */
export interface Learned {
  readonly kind: "Learned";
  /** The first slot of the instance. */
  readonly slot: Slot;
  readonly history: Commands;
}

/** An acceptor ignored a message whose ballot is below its promise. */
export interface Rejected {
  readonly kind: "Rejected";
  /** The refused ballot. */
  readonly ballot: Ballot;
  /** The ballot that it has promised. */
  readonly promised: Ballot;
}

/** A leader sends this to acceptors, proposers and learners to show that it is alive. */
export interface Heartbeat {
  readonly kind: "Heartbeat";
  readonly ballot: Ballot;
  /** All instances up to this slot are closed. */
  readonly commitPoint: Slot;
  /** The number of chosen commands in the next instance, as far as the leader knows. */
  readonly chosen: number;
}

/** The answer to a heartbeat: the acceptor has not promised a higher ballot. */
export interface HeartbeatAck {
  readonly kind: "HeartbeatAck";
  readonly ballot: Ballot;
  /** All instances up to this slot are closed, as far as the acceptor knows. */
  readonly chosenThrough: Slot;
  /** The first slot of the instance in which it adds commands, or 0. */
  readonly slot: Slot;
  /** The number of commands that it has accepted there. */
  readonly accepted: number;
}

export type Message =
  | ServiceMessage
  | Prepare
  | Promised
  | Accept
  | Append
  | Accepted
  | Inquire
  | Learned
  | Rejected
  | Heartbeat
  | HeartbeatAck
  | Probe
  | ProbeReply
  | CatchUpMessage;

/**
 * What goes to stable storage at an acceptor: a promise, the history with which a ballot begins, and added commands.
 */
export type Entry = Prepare | Accept | Accepted | Extract<CatchUpMessage, { readonly kind: "Chosen" | "Trim" }>;

/** The order of kinds and fields on the wire. */
export const layout = layouts<Message>({
  ...serviceLayout,
  Prepare: { ballot: "integer", from: "integer" },
  Promised: {
    ballot: "integer",
    from: "integer",
    chosenThrough: "integer",
    accepted: {
      list: [
        ["slot", "integer"],
        ["ballot", "integer"],
        ["history", { list: [["command", "bytes"]] }],
      ],
    },
    next: "integer",
  },
  Accept: {
    ballot: "integer",
    slot: "integer",
    commitPoint: "integer",
    isClassic: "flag",
    history: { list: [["command", "bytes"]] },
  },
  Append: { ballot: "integer", slot: "integer", from: "integer", commands: { list: [["command", "bytes"]] } },
  Accepted: { ballot: "integer", slot: "integer", from: "integer", commands: { list: [["command", "bytes"]] } },
  Inquire: { slot: "integer", ballot: "integer", from: "integer" },
  Learned: { slot: "integer", history: { list: [["command", "bytes"]] } },
  Rejected: { ballot: "integer", promised: "integer" },
  Heartbeat: { ballot: "integer", commitPoint: "integer", chosen: "integer" },
  HeartbeatAck: { ballot: "integer", chosenThrough: "integer", slot: "integer", accepted: "integer" },
  Probe: { round: "integer" },
  ProbeReply: { round: "integer", promised: "integer", leaderSilent: "flag" },
  ...catchUpLayout,
});
