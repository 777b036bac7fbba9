/**
 * The messages of Fast Byzantine Paxos, and their flow, with six nodes of which one may lie. `x6` means six receivers.
 * Messages between the roles of a node stay on the node.
 *
 *     common case            client   -> proposers x6 : Request
 *                            proposer -> own acceptor : Known             clients asked for these commands
 *                            leader   -> acceptors x6 : Accept            one slot, one batch
 *                            acceptor -> learners x6  : Accepted          a vote, also to the leader
 *                            acceptor -> own learner  : AcceptedValue     a vote, with the value
 *                            learner  -> client       : Response          after 5 equal votes; the client waits for 2
 *
 *     progress               learner  -> learners x6  : Learned           its disk has everything up to here
 *                            learner  -> own roles    : Stable            3 learners have it: votes are not needed
 *                            learner  -> own proposer : Served            these requests are answered
 *
 *     a suspected leader     proposer -> proposers x6 : Suspect           a request waits too long; 3 of these end it
 *                            next     -> acceptors x6 : Prepare           with the 3 suspicions
 *                            acceptor -> next         : Promised          its votes, signed
 *                            next     -> acceptor     : Wanted            asks for a value that may have been learned
 *                            acceptor -> next         : Payload
 *                            next     -> acceptors x6 : Certificate       5 Promised; each acceptor evaluates them
 *                            next     -> acceptors x6 : Accept            only values that the certificate allows
 *                            acceptor -> own proposer : Standing          regularly, after the first ballot
 *
 *     a learner is behind    learner  -> learners x2  : CatchUp           then others, if these do not help
 *                            learner  -> learner      : Chosen            believed when 2 report the same
 *                            learner  -> learners x5  : FetchSnapshot     when 2 logs no longer go back so far
 *                            learner  -> learner      : SnapshotPart      believed when 2 send the same
 *
 * The larger quorum of learners, 4f+1 of 5f+1, replaces the round of Verify and saves a message delay. A value with
 * that many votes has the majority in any n-f reports, whichever nodes lie; see `certificate.ts`.
 *
 * A connection reliably shows which node a message comes from. So only statements that one node shows about another are
 * signed: suspicions and reports. While no leader is suspected, nothing is signed.
 *
 * Unlike in other protocols, learners keep a log of chosen values. The value of an acceptor's vote need not be the
 * chosen one, and a learner believes only f+1 equal reports. So votes may be dropped once 2f+1 learners have the value.
 */
import type { Ballot } from "../ballot.ts";
import { layouts, type Fields } from "../layout.ts";
import { namedValueLayout, type Payload, type Wanted } from "../named-values.ts";
import { catchUpLayout, type CatchUp, type CatchUpMessage, type Chosen } from "../log-messages.ts";
import type { FetchSnapshot, Slot, SnapshotPart, Trim } from "../log-messages.ts";
import { serviceLayout, type Request, type ServiceMessage } from "../service.ts";
import type { Value } from "../value.ts";

export type { CatchUp, Chosen, FetchSnapshot, Payload, Request, Slot, SnapshotPart, Trim, Wanted };

/** A message that other nodes show as proof, with the signature of its sender. */
interface Signed {
  readonly signature: Uint8Array;
}

/** A proposer tells the acceptor of its node which commands clients have sent. The acceptor votes for no others. */
export interface Known {
  readonly kind: "Known";
  /** The commands, one after the other. */
  readonly commands: Value;
}

/** A leader's proposal. The bytes of this message are the acceptor's log entry. */
export interface Accept {
  readonly kind: "Accept";
  readonly ballot: Ballot;
  readonly slot: Slot;
  readonly value: Value;
}

/** A vote. */
export interface Accepted {
  readonly kind: "Accepted";
  readonly ballot: Ballot;
  readonly slot: Slot;
  /** The digest of the value. */
  readonly digest: Uint8Array;
}

/** A vote with its value, to the learner of the acceptor's own node. */
export interface AcceptedValue {
  readonly kind: "AcceptedValue";
  readonly ballot: Ballot;
  readonly slot: Slot;
  readonly digest: Uint8Array;
  readonly value: Value;
}

/** A proposer suspects the leaders of all ballots up to this one. */
export interface Suspect extends Signed {
  readonly kind: "Suspect";
  readonly ballot: Ballot;
}

/** A Suspect, as other nodes show it. */
export interface Suspicion extends Signed {
  readonly node: number;
  readonly ballot: Ballot;
}

/**
 * The next leader asks for votes, and proves that the previous ballot has ended. Also the log entry with which a
 * proposer remembers a ballot.
 */
export interface Prepare {
  readonly kind: "Prepare";
  readonly ballot: Ballot;
  readonly suspicions: readonly Suspicion[];
}

/** The last vote of an acceptor in a slot. */
export interface Vote {
  readonly slot: Slot;
  readonly ballot: Ballot;
  readonly digest: Uint8Array;
}

/** An acceptor promises to vote in no lower ballot, and reports its votes. */
export interface Promised extends Signed {
  readonly kind: "Promised";
  readonly ballot: Ballot;
  /** All slots up to here are on disk at 2f+1 learners, so their votes are not reported. */
  readonly stableThrough: Slot;
  readonly votes: readonly Vote[];
}

/** A Promised, as other nodes show it. */
export interface Report extends Signed {
  readonly node: number;
  readonly stableThrough: Slot;
  readonly votes: readonly Vote[];
}

/** The progress certificate of a ballot: n-f reports, from which each acceptor determines what may be proposed. */
export interface Certificate {
  readonly kind: "Certificate";
  readonly ballot: Ballot;
  readonly reports: readonly Report[];
}

/** A learner has all slots up to this one on stable storage. */
export interface Learned {
  readonly kind: "Learned";
  readonly through: Slot;
}

/** A learner tells the other roles of its node that 2f+1 learners have all slots up to this one. */
export interface Stable {
  readonly kind: "Stable";
  readonly through: Slot;
}

/** A learner tells the proposer of its node which requests were chosen. */
export interface Served {
  readonly kind: "Served";
  /** The commands, one after the other. */
  readonly commands: Value;
}

/** An acceptor tells the proposer of its node its ballot, because the proposer may have restarted. */
export interface Standing {
  readonly kind: "Standing";
  readonly ballot: Ballot;
}

export type Message =
  | ServiceMessage
  | CatchUpMessage
  | Known
  | Accept
  | Accepted
  | AcceptedValue
  | Suspect
  | Prepare
  | Promised
  | Wanted
  | Payload
  | Certificate
  | Learned
  | Stable
  | Served
  | Standing;

/**
 * What goes to stable storage. A proposer stores the ballots that it has led. An acceptor stores its promises as
 * Prepare, its votes as Accept, and the slots that it has dropped as Trim. A learner stores chosen values, and the
 * slots that it has dropped.
 */
export type Entry = Prepare | Accept | Chosen | Trim;

const votes: { readonly list: Fields } = {
  list: [
    ["slot", "integer"],
    ["ballot", "integer"],
    ["digest", "bytes"],
  ],
};

/** The order of kinds and fields on the wire. */
export const layout = layouts<Message>({
  ...serviceLayout,
  Known: { commands: "bytes" },
  Accept: { ballot: "integer", slot: "integer", value: "bytes" },
  Accepted: { ballot: "integer", slot: "integer", digest: "bytes" },
  AcceptedValue: { ballot: "integer", slot: "integer", digest: "bytes", value: "bytes" },
  Suspect: { ballot: "integer", signature: "bytes" },
  Prepare: {
    ballot: "integer",
    suspicions: {
      list: [
        ["node", "integer"],
        ["ballot", "integer"],
        ["signature", "bytes"],
      ],
    },
  },
  Promised: { ballot: "integer", stableThrough: "integer", votes, signature: "bytes" },
  ...namedValueLayout,
  Certificate: {
    ballot: "integer",
    reports: {
      list: [
        ["node", "integer"],
        ["stableThrough", "integer"],
        ["votes", votes],
        ["signature", "bytes"],
      ],
    },
  },
  Learned: { through: "integer" },
  Stable: { through: "integer" },
  Served: { commands: "bytes" },
  ...catchUpLayout,
  Standing: { ballot: "integer" },
});
