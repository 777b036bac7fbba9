/**
 * The messages of Multi-Paxos, and their flow. `x3` means three receivers. Each node has a learner and an acceptor.
 *
 *     becoming leader        proposer -> acceptors x3 : Probe             is the leader silent for you too?
 *                            acceptor -> proposer     : ProbeReply
 *                            proposer -> acceptors x3 : Prepare           once, for all slots from `from` on
 *                            acceptor -> proposer     : Promised | Rejected
 *
 *     steady state           client   -> leader       : Request
 *                            leader   -> acceptors x3 : Accept            one slot, one batch, and the commit point
 *                            acceptor -> leader       : Accepted          a vote: no value
 *                            leader   -> own learner  : Learned           a quorum has voted
 *                            acceptor -> own learner  : Learned           when the commit point reaches the slot
 *                            learner  -> client       : Response
 *
 *     each learner counts    acceptor -> learners     : Accepted          in place of Learned: a vote for all of them
 *                            acceptor -> own learner  : AcceptedValue     a vote, and the value, once
 *
 *     waiting at other nodes leader   -> acceptors x2 : Heartbeat         the commit point, for their writes and watches
 *
 *     reads                  client   -> leader       : Read
 *                            leader   -> acceptors x3 : Heartbeat         am I still the leader?
 *                            acceptor -> leader       : HeartbeatAck      with a ClockReading where leaders have leases
 *                            leader   -> learner      : ReadAt            once a phase 2 quorum said yes
 *                            learner  -> client       : Response
 *
 *     that may be old        client   -> learner      : StaleRead         answered at once if the learner has recently
 *                            learner  -> leader       : Read              asked the leader; see stale-reads.ts
 *                            leader   -> acceptors x2 : ReadIndex         one after the other; see read-indexes.ts
 *
 *     a learner behind       learner  -> acceptor     : CatchUp           from the log
 *                            acceptor -> learner      : Chosen
 *                            learner  -> own acceptor : Chosen            values that its log lacked
 *                            acceptor -> acceptor     : CatchUp           likewise, when only its log is behind
 *                            acceptor -> own learner  : CatchUp           answered by a Trim, once a snapshot covers the slot
 *                            learner  -> learner      : FetchSnapshot     when the log no longer goes back so far
 *                            learner  -> learner      : SnapshotPart
 *                            learner  -> acceptors    : Trim              its snapshot covers everything up to here
 *                            leader   -> learner      : CatchUp           likewise, when members change and it is missing
 *                            learner  -> own acceptor : KeepLog           its next snapshot is due only after a long log
 *                            learner  -> own acceptor : Restored          it has started from a snapshot; the log is to stay
 */
import type { Ballot } from "../ballot.ts";
import type { Value } from "../value.ts";
import { layouts } from "../layout.ts";
import { electionLayout, type Prepare, type Probe, type ProbeReply as Reply } from "../leader/messages.ts";
import type { Promised as Promise1b, Rejected, SlotProposal } from "../leader/messages.ts";
import { reconfigurationLayout, type ReconfigurationMessage } from "../reconfiguration/messages.ts";
import { catchUpLayout, type CatchUp, type Chosen, type FetchSnapshot } from "../log-messages.ts";
import type { Slot, SnapshotPart, Trim as SlotTrim } from "../log-messages.ts";
import { serviceLayout, type NoQuorum, type Overloaded, type Read, type Redirect } from "../service.ts";
import type { Request, Response, StaleRead } from "../service.ts";

export type { Prepare, Probe, Rejected, SlotProposal };
export type { CatchUp, Chosen, FetchSnapshot, Slot, SnapshotPart };
export type { ChangeRefused, Reconfigure, Reconfigured, TakeOver, Transfer } from "../reconfiguration/messages.ts";
export type { NoQuorum, Overloaded, Read, Redirect, Request, Response, StaleRead };

/** Phase 1b, with the memberships of the slots that it reports. */
export interface Promised extends Promise1b {
  /** The history of memberships after slot `chosenThrough`, from `Memberships.bytes`. */
  readonly memberships: Uint8Array;
  /** As in a `HeartbeatAck`. */
  readonly missingThrough: Slot;
}

/** Phase 2a: the bytes of this message are the acceptor's log entry. */
export interface Accept {
  readonly kind: "Accept";
  readonly ballot: Ballot;
  readonly slot: Slot;
  /** All slots up to this one are chosen, as the leader of `ballot` reports. */
  readonly commitPoint: Slot;
  readonly value: Value;
}

/** Phase 2b: a vote. */
export interface Accepted {
  readonly kind: "Accepted";
  readonly ballot: Ballot;
  readonly slot: Slot;
}

/**
 * A value is chosen: to the learner of a node from its proposer, which has counted the votes, or from its acceptor, which
 * hears of the commit point. It never leaves a node.
 */
export interface Learned {
  readonly kind: "Learned";
  readonly slot: Slot;
  readonly value: Value;
}

/** Phase 2b to the learner on the acceptor's own node, where each learner counts votes: the vote with the value. */
export interface AcceptedValue {
  readonly kind: "AcceptedValue";
  readonly ballot: Ballot;
  readonly slot: Slot;
  /** The commit point of the Accept. */
  readonly commitPoint: Slot;
  readonly value: Value;
}

/** A leader sends this to acceptors, proposers and learners to show that it is alive. */
export interface Heartbeat {
  readonly kind: "Heartbeat";
  readonly ballot: Ballot;
  /** All slots up to this one are chosen. */
  readonly commitPoint: Slot;
  /**
   * The number of this heartbeat in its ballot. It shows which answers arrived after a read. 0 when the heartbeat only tells
   * the commit point, and needs no answer.
   */
  readonly round: number;
  /** The history of memberships after slot `commitPoint`, from `Memberships.bytes`. */
  readonly memberships: Uint8Array;
}

/** The answer to a heartbeat: the acceptor has not promised a higher ballot. */
export interface HeartbeatAck {
  readonly kind: "HeartbeatAck";
  readonly ballot: Ballot;
  readonly round: number;
  /** All slots up to this one are chosen, as far as the acceptor knows. */
  readonly chosenThrough: Slot;
  /**
   * The acceptor's log has dropped chosen values up to this slot, relying on snapshots of other nodes, and the learner
   * of its own node may not have such a snapshot. 0 when the node has every value that it knows to be chosen.
   */
  readonly missingThrough: Slot;
}

/** The reading of the acceptor's clock. It follows a `HeartbeatAck` that grants a lease. */
export interface ClockReading {
  readonly kind: "ClockReading";
  readonly ballot: Ballot;
  readonly round: number;
  /** The time since some moment in the past, in thousandths of a tick. */
  readonly shown: number;
}

/** The answer to a Probe. From it, a proposer that was away also learns who the current members are. */
export interface ProbeReply extends Reply {
  /** All slots up to this one are chosen, as far as the acceptor knows. */
  readonly chosenThrough: Slot;
  /** The history of memberships after slot `chosenThrough`, from `Memberships.bytes`. */
  readonly memberships: Uint8Array;
}

/**
 * A learner's snapshot is durable, as in other protocols. The dropped part of the log may contain changes of members,
 * so this message contains their history.
 */
export interface Trim extends SlotTrim {
  /** The history of memberships after `slot`, from `Memberships.bytes`. */
  readonly memberships: Uint8Array;
}

/** A learner asks the acceptor of its own node to keep this much of the log, even above `limits.logBytes`. It never leaves a node. */
interface KeepLog {
  readonly kind: "KeepLog";
  readonly sizeBytes: number;
}

/** A learner has started from a durable snapshot of `slot`. Unlike a Trim, this drops no log. It never leaves a node. */
interface Restored {
  readonly kind: "Restored";
  readonly slot: Slot;
}

/** A confirmed read. The learner must answer it from a state that includes `slot`. */
export interface ReadAt {
  readonly kind: "ReadAt";
  readonly slot: Slot;
  /** The address of the client. */
  readonly client: number;
  readonly query: Uint8Array;
}

/** The leader's answer to the question of a learner. It becomes a `ReadAt` when it has passed the acceptor of that learner's node. */
export interface ReadIndex {
  readonly kind: "ReadIndex";
  readonly ballot: Ballot;
  /** All slots up to this one are chosen, and the read must see no later one. */
  readonly commitPoint: Slot;
  /** The node of the learner. */
  readonly node: number;
  readonly query: Uint8Array;
}

export type Message =
  | Request
  | Response
  | Redirect
  | Overloaded
  | NoQuorum
  | Prepare
  | Promised
  | Accept
  | Accepted
  | AcceptedValue
  | Rejected
  | Heartbeat
  | HeartbeatAck
  | Probe
  | ProbeReply
  | Read
  | ReadAt
  | CatchUp
  | Chosen
  | Trim
  | FetchSnapshot
  | SnapshotPart
  | ReconfigurationMessage
  | StaleRead
  | ClockReading
  | Learned
  | ReadIndex
  | KeepLog
  | Restored;

/**
 * What goes to stable storage: a promise, as a Prepare whose `from` is the first slot that the acceptor does not know
 * to be chosen; a vote, as the Accept; chosen values that the log lacked; and Trim.
 */
export type Entry = Prepare | Accept | Chosen | Trim;

const { Read: read, ...service } = serviceLayout;

/** The order of kinds and fields on the wire. */
export const layout = layouts<Message>({
  ...service,
  Prepare: electionLayout.Prepare,
  Promised: { ...electionLayout.Promised, memberships: "bytes", missingThrough: "integer" },
  Accept: { ballot: "integer", slot: "integer", commitPoint: "integer", value: "bytes" },
  Accepted: { ballot: "integer", slot: "integer" },
  AcceptedValue: { ballot: "integer", slot: "integer", commitPoint: "integer", value: "bytes" },
  Rejected: electionLayout.Rejected,
  Heartbeat: { ballot: "integer", commitPoint: "integer", round: "integer", memberships: "bytes" },
  HeartbeatAck: { ballot: "integer", round: "integer", chosenThrough: "integer", missingThrough: "integer" },
  Probe: electionLayout.Probe,
  ProbeReply: { ...electionLayout.ProbeReply, chosenThrough: "integer", memberships: "bytes" },
  Read: read,
  ReadAt: { slot: "integer", client: "integer", query: "bytes" },
  ...catchUpLayout,
  Trim: { slot: "integer", memberships: "bytes" },
  ...reconfigurationLayout,
  StaleRead: { sequence: "integer", staleMs: "integer", query: "bytes" },
  ClockReading: { ballot: "integer", round: "integer", shown: "integer" },
  Learned: { slot: "integer", value: "bytes" },
  ReadIndex: { ballot: "integer", commitPoint: "integer", node: "integer", query: "bytes" },
  KeepLog: { sizeBytes: "integer" },
  Restored: { slot: "integer" },
});
