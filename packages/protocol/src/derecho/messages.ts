/**
 * The messages of atomic multicast as in Derecho, and their flow (Jha and others, *Derecho: Fast State Machine
 * Replication for Cloud Services*, 2019, cited here as *Derecho*; file names refer to its authors' code,
 * github.com/Derecho-Project/derecho). A node has a single role, the member, which sends, holds and delivers. Clients
 * know it by the address of a learner, because it learns the order and answers them.
 *
 *     steady state        client  -> member        : Request       to any member
 *                         member  -> other members : Multicast     in its next turns
 *                         member  -> members       : Row           it holds all slots up to here
 *                         member  -> client        : Response      once all members hold it
 *
 *     plain messages      client  -> its member    : Publish       for all clients, not for the state machine
 *                         member  -> client        : Published     once all members hold it
 *                         client  -> any member    : Follow
 *                         member  -> client        : Delivered     in the same order for all
 *
 *     a view ends         member  -> members       : Row           promised: it holds nothing more in this view
 *                         member  -> members       : Row           accepted: the last slot, and the next members
 *                         member  -> members       : View          the end is decided
 *
 *     a node joins        node    -> members       : CatchUp       first it gets the state, like a learner
 *                         node    -> members       : Join          until it is in a view
 *
 * A Row replaces a member's write into the table that all members read (*Derecho*, appendix A.1.1). Its counters only
 * grow within a view, so late or repeated rows change nothing.
 */
import type { Ballot } from "../ballot.ts";
import { layouts } from "../layout.ts";
import { catchUpLayout, type CatchUpMessage, type Slot, type Trim } from "../log-messages.ts";
import { serviceLayout, type NoQuorum, type Overloaded, type Redirect, type ServiceMessage } from "../service.ts";
import type { Value } from "../value.ts";

/** A node as a member. A node that has lost its log returns with another `life`, and is then a different member. */
export interface Place {
  readonly node: number;
  readonly life: number;
}

/** The values of a sender's next rounds. */
export interface Multicast {
  readonly kind: "Multicast";
  readonly view: number;
  /**
   * The slot of the first value. Members take turns, so the distance between the sender's slots is the number of
   * members.
   */
  readonly from: Slot;
  /** An empty value is a null: the sender has no message for that turn. */
  readonly values: readonly { readonly value: Value }[];
}

/** The row of a member. Also a log entry: what the member has promised and accepted. */
export interface Row {
  readonly kind: "Row";
  readonly view: number;
  /** It holds all slots up to here. */
  readonly held: Slot;
  /**
   * If it is above 0, the member has frozen: it holds no further slots in this view, and accepts no end of the view in
   * a lower ballot.
   */
  readonly promised: Ballot;
  /** The ballot of the end of this view that it has accepted, or 0. */
  readonly accepted: Ballot;
  /** Part of that end: the last slot that counts. */
  readonly through: Slot;
  /** Part of that end: the members of the next view. */
  readonly next: readonly Place[];
  /**
   * Nodes that have asked this member to join. In the log of a node outside all views, it is the identity with which
   * the node asks.
   */
  readonly joiners: readonly Place[];
}

/** A decided view. Also a log entry of its members. */
export interface View {
  readonly kind: "View";
  /** Views are numbered from 1. */
  readonly number: number;
  /** The last slot of the earlier views. */
  readonly after: Slot;
  /** The members, in the order of their turns. */
  readonly members: readonly Place[];
}

/** A node that is in no view asks to join the next one. */
export interface Join {
  readonly kind: "Join";
  readonly life: number;
  /**
   * The newest view that the node knows. It shows that the node receives messages; otherwise the node would block a
   * view that admits it.
   */
  readonly view: number;
  /** It holds all slots up to here. */
  readonly held: Slot;
}

/** Only a log entry: values that a member holds. They replace everything that it held from that slot on. */
export interface Held {
  readonly kind: "Held";
  readonly from: Slot;
  readonly values: readonly { readonly value: Value }[];
}

/** A client sends plain messages through a member. */
export interface Publish {
  readonly kind: "Publish";
  readonly sequence: number;
  /** The messages, as written by `encodeMessages`. */
  readonly value: Value;
}

/** All members hold these messages, and deliver them. */
export interface Published {
  readonly kind: "Published";
  readonly sequence: number;
}

/** A client asks for the plain messages that a member delivers from a slot on. */
export interface Follow {
  readonly kind: "Follow";
  readonly from: Slot;
  /** The client gets an answer when the member has delivered this slot, even if there are no messages. */
  readonly through: Slot;
}

export interface Delivered {
  readonly kind: "Delivered";
  /** The slot for which the client asked. */
  readonly asked: Slot;
  /**
   * The first slot that the answer covers. It is later than `asked` if the member no longer has the slots before it.
   */
  readonly from: Slot;
  /** The slot for which to ask next. */
  readonly next: Slot;
  readonly values: readonly { readonly value: Value }[];
  /** The view in which these messages were delivered, and its members; 0 and no members when unknown. */
  readonly view: number;
  readonly members: readonly Place[];
}

export type PlainMessage = Publish | Published | Follow | Delivered | Redirect | Overloaded | NoQuorum;

export type Message =
  | ServiceMessage
  | CatchUpMessage
  | Multicast
  | Row
  | View
  | Join
  | Held
  | Publish
  | Published
  | Follow
  | Delivered;

/** What goes to stable storage. */
export type Entry = Held | Row | View | Trim;

const places = { list: [["node", "integer"] as const, ["life", "integer"] as const] };

/** The order of kinds and fields on the wire. */
export const layout = layouts<Message>({
  ...serviceLayout,
  ...catchUpLayout,
  Multicast: { view: "integer", from: "integer", values: { list: [["value", "bytes"]] } },
  Row: {
    view: "integer",
    held: "integer",
    promised: "integer",
    accepted: "integer",
    through: "integer",
    next: places,
    joiners: places,
  },
  View: { number: "integer", after: "integer", members: places },
  Join: { life: "integer", view: "integer", held: "integer" },
  Held: { from: "integer", values: { list: [["value", "bytes"]] } },
  Publish: { sequence: "integer", value: "bytes" },
  Published: { sequence: "integer" },
  Follow: { from: "integer", through: "integer" },
  Delivered: {
    asked: "integer",
    from: "integer",
    next: "integer",
    values: { list: [["value", "bytes"]] },
    view: "integer",
    members: places,
  },
});
