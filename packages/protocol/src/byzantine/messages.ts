/**
 * The messages of Byzantine Paxos, and their flow, with 3f + 1 nodes, of which f may lie in any way. The protocol is
 * Lamport's *Byzantizing Paxos by Refinement* (2011), with the change of leaders and the log of Castro and Liskov,
 * *Practical Byzantine Fault Tolerance* (1999). The roles of one node trust each other, because a node lies as a whole
 * or not at all.
 *
 *     steady state        client   -> proposers x4 : Request          to all, so that none can suppress it
 *                         proposer -> own acceptor : Vouched          a client asked for this command
 *                         leader   -> acceptors x4 : Accept           one slot, one batch
 *                         acceptor -> acceptors x4 : Verify           it received this value from the leader
 *                         acceptor -> learners x4  : Accepted         2f + 1 verified the same value: a vote
 *                         acceptor -> own learner  : AcceptedValue    the value, once
 *                         learners -> client       : Response         the client believes f + 1 equal answers
 *                         learner  -> own acceptor : Learned          these values are chosen
 *                         acceptor -> own proposer : Served           these commands are done
 *
 *     a late request      proposer -> proposers    : Relayed          f + 1 relays count like the client's request
 *                         proposer -> own acceptor : Doubted          later still: the leader is silent, or lies
 *
 *     a new leader        acceptor -> acceptors    : Suspected        with f + 1 of these, an acceptor moves on
 *                         acceptor -> next leader  : Promised         its votes, each with 2f + 1 Verify as proof
 *                         leader   -> acceptor     : Wanted           asks for the value of a vote
 *                         acceptor -> leader       : Payload
 *                         leader   -> acceptors x4 : NewView          2f + 1 Promised: what may have been chosen
 *                         acceptor -> own proposer : Standing         the current ballot
 *
 *     checkpoints         acceptor -> acceptors x4 : Checkpoint       its log is complete up to here, on stable storage
 *                         acceptor -> own learner  : Known            f + 1 acceptors report that more is chosen
 *
 *     a learner is behind learner  -> acceptors x4 : CatchUp          believes f + 1 equal answers,
 *                         acceptor -> learner      : Chosen           or the one of its own node's acceptor
 *                         learner  -> own acceptor : Chosen           values that its log lacked
 *                         learner  -> learners x3  : FetchSnapshot    when f + 1 logs no longer go back so far
 *                         learner  -> learner      : SnapshotPart     believed when f + 1 are equal
 *                         learner  -> acceptors    : Trim             its snapshot covers everything up to here
 *
 * Why this is safe:
 * - Two quorums have an honest acceptor in common, which verifies only one value for a slot and ballot. So two values
 *   never both have 2f + 1 Verify. These are the certificate of a vote, which can be shown to any node.
 * - An acceptor votes only with a certificate, and 2f + 1 votes choose a value. Any 2f + 1 Promised include one from an
 *   honest acceptor that voted for the chosen value, and it must show the certificate. So only the value with the
 *   certificate of the highest ballot may have been chosen below. Every acceptor computes this itself from NewView.
 * - A Verify is on stable storage before it leaves, like a vote, because an acceptor that forgets acts like a lying
 *   one.
 * - A value that no client asked for cannot be chosen, although clients sign nothing: an acceptor verifies a command
 *   only when its own proposer received it from the client, or when f + 1 proposers relay it, and only as often as
 *   that. A served command may be proposed twice more, because its client may have asked again; sessions run it only
 *   once.
 * - A NewView begins at the highest slot up to which 2f + 1 acceptors, and so f + 1 honest ones, have the log, proved
 *   by their Checkpoints. Below it every node can catch up; above it all honest acceptors still have their
 *   certificates.
 * - No node proposes or verifies beyond a window above that slot, which limits all memory.
 *
 * A connection reliably shows which node a message comes from. Statements that are shown to third parties are signed in
 * addition, and so are those from which a role concludes what other nodes have. See `seals.ts`.
 */
import type { Ballot } from "../ballot.ts";
import { layouts } from "../layout.ts";
import { namedValueLayout, type Payload, type Wanted } from "../named-values.ts";
import { catchUpLayout, type CatchUp, type CatchUpMessage, type Chosen } from "../log-messages.ts";
import type { FetchSnapshot, Slot, SnapshotPart, Trim } from "../log-messages.ts";
import { serviceLayout, type Overloaded, type Request, type Response, type ServiceMessage } from "../service.ts";
import type { Value } from "../value.ts";

export type {
  CatchUp,
  Chosen,
  FetchSnapshot,
  Overloaded,
  Payload,
  Request,
  Response,
  Slot,
  SnapshotPart,
  Trim,
  Wanted,
};

/** A proposer tells its own acceptor that a client has sent this command. */
export interface Vouched {
  readonly kind: "Vouched";
  /** The digest of the command. */
  readonly digest: Uint8Array;
}

/** A proposer forwards a client's command that was not served in time to the other proposers. */
export interface Relayed {
  readonly kind: "Relayed";
  readonly command: Value;
}

/** A proposer tells its own acceptor that the leader of this ballot does not serve requests. */
export interface Doubted {
  readonly kind: "Doubted";
  readonly ballot: Ballot;
}

/** An acceptor informs its own proposer of its ballot and slots. */
export interface Standing {
  readonly kind: "Standing";
  /** Its last ballot that a quorum has asked for; 0 if it has not heard of one since a restart. */
  readonly ballot: Ballot;
  /** The last slot of the stable checkpoint. */
  readonly stable: Slot;
  /** All slots up to here are chosen, and their values are in the acceptor's log or in its learner's snapshot. */
  readonly chosenThrough: Slot;
}

/** An acceptor informs its own proposer that these commands are done, because all slots up to `through` are chosen. */
export interface Served {
  readonly kind: "Served";
  readonly through: Slot;
  readonly commands: readonly { readonly digest: Uint8Array }[];
}

/**
 * Phase 2a: a proposal of the leader of `ballot`. Also a log entry: the proposal that an acceptor is about to verify.
 */
export interface Accept {
  readonly kind: "Accept";
  readonly ballot: Ballot;
  readonly slot: Slot;
  /** The commands, one after the other; empty for a no-op. */
  readonly value: Value;
  readonly signature: Uint8Array;
}

/**
 * An acceptor tells all others which proposal it received from the leader. Only the first one for a ballot and slot
 * counts.
 */
export interface Verify {
  readonly kind: "Verify";
  readonly ballot: Ballot;
  readonly slot: Slot;
  /** The digest of the value. */
  readonly digest: Uint8Array;
  readonly signature: Uint8Array;
}

/** A Verify of another acceptor, as a row of a certificate. */
export interface Witness {
  readonly acceptor: number;
  readonly signature: Uint8Array;
}

/** Phase 2b: a vote, cast when a quorum has verified the same value. */
export interface Accepted {
  readonly kind: "Accepted";
  readonly ballot: Ballot;
  readonly slot: Slot;
  readonly digest: Uint8Array;
  readonly signature: Uint8Array;
}

/** A log entry: a quorum has verified the same value as this acceptor, which now votes for it. */
export interface Certified {
  readonly kind: "Certified";
  readonly ballot: Ballot;
  readonly slot: Slot;
  readonly certificate: readonly Witness[];
}

/** An acceptor sends its vote to the learner of its own node, with the value. */
export interface AcceptedValue {
  readonly kind: "AcceptedValue";
  readonly slot: Slot;
  readonly digest: Uint8Array;
  readonly value: Value;
}

/** An acceptor suspects the leader, and asks for this ballot or a higher one. */
export interface Suspected {
  readonly kind: "Suspected";
  readonly ballot: Ballot;
  readonly signature: Uint8Array;
}

/** A log entry: an acceptor has entered this ballot, and verifies and votes in no lower one. */
export interface Entered {
  readonly kind: "Entered";
  readonly ballot: Ballot;
}

/** The Checkpoint of one acceptor, as a row of a proof. */
export interface CheckpointRow {
  readonly acceptor: number;
  readonly slot: Slot;
  readonly signature: Uint8Array;
}

/**
 * Phase 1b, to the leader of `ballot`: the acceptor will not vote below this ballot any more, and reports its votes.
 */
export interface Promised {
  readonly kind: "Promised";
  readonly ballot: Ballot;
  /** The last slot of its stable checkpoint. */
  readonly stable: Slot;
  readonly checkpoints: readonly CheckpointRow[];
  /**
   * Its last vote in each slot above that, in slot order. The votes contain digests, because the values together may be
   * large.
   */
  readonly votes: readonly VoteRow[];
  readonly signature: Uint8Array;
}

/** A Promised as a row of a NewView. */
export interface PromiseRow {
  readonly acceptor: number;
  readonly stable: Slot;
  readonly checkpoints: readonly CheckpointRow[];
  readonly votes: readonly VoteRow[];
  readonly signature: Uint8Array;
}

export interface VoteRow {
  readonly slot: Slot;
  readonly ballot: Ballot;
  readonly digest: Uint8Array;
  readonly certificate: readonly Witness[];
}

/** The leader of `ballot` begins, and proves which values it must propose first. */
export interface NewView {
  readonly kind: "NewView";
  readonly ballot: Ballot;
  readonly promises: readonly PromiseRow[];
  readonly signature: Uint8Array;
}

/** An acceptor's log, or its learner's snapshot, contains all chosen values up to `slot`, on stable storage. */
export interface Checkpoint {
  readonly kind: "Checkpoint";
  readonly slot: Slot;
  readonly signature: Uint8Array;
}

/** A log entry: the checkpoints of a quorum. */
export interface Stable {
  readonly kind: "Stable";
  readonly slot: Slot;
  readonly checkpoints: readonly CheckpointRow[];
}

/**
 * A learner tells its own acceptor which values are chosen. If the acceptor has voted for another value, it must fetch
 * the chosen one.
 */
export interface Learned {
  readonly kind: "Learned";
  /** The slot of the first value. The others follow without a gap. */
  readonly from: Slot;
  readonly values: readonly { readonly digest: Uint8Array }[];
}

/** A log entry: this log, or its learner's snapshot, contains all chosen values up to `slot`. */
export interface Complete {
  readonly kind: "Complete";
  readonly slot: Slot;
}

/** An acceptor tells its own learner that all slots up to `slot` are chosen, as some honest acceptor knows. */
export interface Known {
  readonly kind: "Known";
  readonly slot: Slot;
}

export type Message =
  | ServiceMessage
  | Vouched
  | Relayed
  | Doubted
  | Standing
  | Served
  | Accept
  | Verify
  | Accepted
  | Certified
  | AcceptedValue
  | Suspected
  | Entered
  | Promised
  | Wanted
  | Payload
  | NewView
  | Checkpoint
  | Stable
  | Learned
  | Complete
  | Known
  | CatchUpMessage;

/**
 * What goes to stable storage. A proposer stores only the ballots that it leads, as Entered. All other entries belong
 * to acceptors.
 */
export type Entry = Entered | Accept | Certified | Stable | Complete | Chosen | Trim;

const witnesses = {
  list: [
    ["acceptor", "integer"],
    ["signature", "bytes"],
  ],
} as const;

const checkpointRows = {
  list: [
    ["acceptor", "integer"],
    ["slot", "integer"],
    ["signature", "bytes"],
  ],
} as const;

const voteRows = {
  list: [
    ["slot", "integer"],
    ["ballot", "integer"],
    ["digest", "bytes"],
    ["certificate", witnesses],
  ],
} as const;

/** The order of kinds and fields on the wire. */
export const layout = layouts<Message>({
  ...serviceLayout,
  Vouched: { digest: "bytes" },
  Relayed: { command: "bytes" },
  Doubted: { ballot: "integer" },
  Standing: { ballot: "integer", stable: "integer", chosenThrough: "integer" },
  Served: { through: "integer", commands: { list: [["digest", "bytes"]] } },
  Accept: { ballot: "integer", slot: "integer", value: "bytes", signature: "bytes" },
  Verify: { ballot: "integer", slot: "integer", digest: "bytes", signature: "bytes" },
  Accepted: { ballot: "integer", slot: "integer", digest: "bytes", signature: "bytes" },
  Certified: { ballot: "integer", slot: "integer", certificate: witnesses },
  AcceptedValue: { slot: "integer", digest: "bytes", value: "bytes" },
  Suspected: { ballot: "integer", signature: "bytes" },
  Entered: { ballot: "integer" },
  Promised: {
    ballot: "integer",
    stable: "integer",
    checkpoints: checkpointRows,
    votes: voteRows,
    signature: "bytes",
  },
  ...namedValueLayout,
  NewView: {
    ballot: "integer",
    promises: {
      list: [
        ["acceptor", "integer"],
        ["stable", "integer"],
        ["checkpoints", checkpointRows],
        ["votes", voteRows],
        ["signature", "bytes"],
      ],
    },
    signature: "bytes",
  },
  Checkpoint: { slot: "integer", signature: "bytes" },
  Stable: { slot: "integer", checkpoints: checkpointRows },
  Learned: { from: "integer", values: { list: [["digest", "bytes"]] } },
  Complete: { slot: "integer" },
  Known: { slot: "integer" },
  ...catchUpLayout,
});
