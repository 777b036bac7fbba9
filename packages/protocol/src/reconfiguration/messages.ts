/**
 * The messages by which an administrator changes the members. A protocol adds them to its own.
 *
 *     administrator -> leader        : Reconfigure         add a node, remove one, or replace one
 *     leader        -> joining node  : Heartbeat           it catches up, like any learner that is behind
 *     leader        -> acceptors     : Accept              the new membership, alone in its slot s
 *     leader        -> acceptors     : Accept              no-ops up to s + alpha, unless clients send enough requests
 *     leader        -> new acceptors : Prepare             the same ballot, from s + alpha on
 *     leader        -> administrator : Reconfigured        the change is in force
 *
 * The messages by which an administrator transfers leadership to another member:
 *
 *     administrator -> leader        : Transfer            names the successor
 *     leader        -> successor     : TakeOver            once it has every chosen value; the leader proposes nothing new
 *     successor     -> acceptors     : Prepare             without probing first
 *     leader        -> administrator : Redirect            to the successor, once the leader knows that it leads
 *     successor     -> administrator : Transferred         when it leads and the administrator asks it
 */
import type { Ballot } from "../ballot.ts";
import type { LayoutsOf } from "../layout.ts";
import type { Slot } from "../log-messages.ts";

/** Requests a change. If the change has already been made, the answer is the same as after making it. */
export interface Reconfigure {
  readonly kind: "Reconfigure";
  /** The administrator's own number for this request; an answer names it. */
  readonly sequence: number;
  /** The node that joins, or 0. It must already be running. */
  readonly add: number;
  /** The node that leaves, or 0. If it is the joining node, that one only catches up once, and the change is refused. */
  readonly remove: number;
}

/** The change is in force. */
export interface Reconfigured {
  readonly kind: "Reconfigured";
  readonly sequence: number;
  /** The number of changes so far. */
  readonly number: number;
  /** The first slot that the new membership governs. */
  readonly from: Slot;
}

/**
 * The request was refused, and changes nothing. However, an earlier leader may have proposed the same change before it
 * stopped. A later leader that finds this proposal in a log finishes it.
 */
export interface ChangeRefused {
  readonly kind: "ChangeRefused";
  readonly sequence: number;
  /** The reason, as an index of `changeRefusals`. */
  readonly reason: number;
  /** If too few new members answer: the number that answered recently, and the number that is needed. */
  readonly reachable: number;
  readonly needed: number;
}

/**
 * Asks the leader to transfer leadership. If the named node itself receives this while it leads, it answers
 * Transferred.
 */
export interface Transfer {
  readonly kind: "Transfer";
  /** As in a `Reconfigure`. */
  readonly sequence: number;
  /** The member that should lead. */
  readonly node: number;
}

/** The named member leads. */
export interface Transferred {
  readonly kind: "Transferred";
  readonly sequence: number;
}

/** The leader of a ballot asks this proposer to lead in its place. */
export interface TakeOver {
  readonly kind: "TakeOver";
  readonly ballot: Ballot;
}

export type ReconfigurationMessage = Reconfigure | Reconfigured | ChangeRefused | Transfer | Transferred | TakeOver;

/** Rows of a protocol's layout. */
export const reconfigurationLayout: LayoutsOf<ReconfigurationMessage> = {
  Reconfigure: { sequence: "integer", add: "integer", remove: "integer" },
  Reconfigured: { sequence: "integer", number: "integer", from: "integer" },
  ChangeRefused: { sequence: "integer", reason: "integer", reachable: "integer", needed: "integer" },
  Transfer: { sequence: "integer", node: "integer" },
  Transferred: { sequence: "integer" },
  TakeOver: { ballot: "integer" },
};

/**
 * The index of a reason in this list is its number in a message, so add new reasons at the end and never reorder them.
 */
export const changeRefusals = [
  "another change is under way",
  "it changes nothing",
  "no such node is a member",
  "this number was used before: give the node a new one, higher than all earlier ones",
  "there would be too many members",
  "no member would be left",
  "too few of the new members answer",
  "the new node has not answered",
  "the new node has not caught up in time",
  "the node is an auxiliary, and auxiliaries cannot change",
  "too few of the new members have the whole state yet",
  "the successor has not caught up in time",
  "the successor has not begun to lead in time",
  "the node was removed while it joined",
] as const;

export type ChangeRefusal = (typeof changeRefusals)[number];
