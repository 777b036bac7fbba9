/**
 * Sentences for each kind of message: what it does, and why it is sent. `{ballot}` stands for a field of the message or
 * one of its `Facts`. `<asks|ask>` depends on the number of senders. Text in brackets is left out if a field in it (or
 * the field before its question mark) is empty.
 */
import { byProtocol, type Sentence, type Sentences } from "./protocol-sentences.ts";

export type { Sentence } from "./protocol-sentences.ts";

const service: Sentences = {
  Request: [
    "{from} [isPassedOn?<has|have> a client's request, and ]<asks|ask> {to}[ for {value}][ to run “{command}”].",
    "[!isPassedOn?A command runs once it is chosen in a slot of the log.][isPassedOn?Another role has to propose or accept it.]",
  ],
  Response: [
    "{from} <answers|answer> {to}[: {value}][: {reply}].",
    "If all nodes keep the rules, the value is chosen, and no client gets another one.",
  ],
  Read: [
    "{from} <asks|ask> {to} for a read.",
    "A read takes no slot in the log, but the leader must be sure that it still leads.",
  ],
  ReadAt: [
    "{from} <lets|let> {to} answer the read once it has run the commands up to slot {slot}.",
    "The leader knows that no other node led when the read came.",
  ],
  Redirect: [
    "{from} [leader?<sends|send> {to} on to node {leader}][!leader?<tells|tell> {to} that <it knows|they know> no leader].",
    "Only the leader proposes.",
  ],
  NoQuorum: [
    "{from} <tells|tell> {to} that only {reachable} of the {needed} acceptors it needs answer.",
    "Without a quorum nothing can be chosen. The client can try again later.",
  ],
};

const consensus: Sentences = {
  Prepare: [
    "{from} <asks|ask> {to} to promise ballot {ballot}[isForMembers?, from slot {fromSlot} on].",
    "[!isForMembers?Phase 1. A ballot is the paper's proposal number. Before it proposes a value, a proposer must find out what may be chosen already.][isForMembers?The members have changed. Phase 1 must reach a quorum of those that are to choose now.]",
  ],
  Promised: [
    "{from} <promises|promise> ballot {ballot} to {to}[isForMembers?, from slot {fromSlot} on][, and <tells|tell> of {acceptedValue}, accepted in ballot {acceptedBallot}][, and <tells|tell> of {list}].",
    "An acceptor that has promised a ballot accepts nothing in a lower one.",
  ],
  Rejected: [
    "{from} <refuses|refuse> ballot {ballot}: ballot {promised} is promised.",
    "A promise binds. The proposer has to try again with a higher ballot.",
  ],
  Accept: [
    "{from} <asks|ask> {to} to accept[ {value}][ in slot {slot}] in ballot {ballot}.",
    "Phase 2. If the promises told of accepted values, the proposer must take the one of the highest ballot. Otherwise it is free to choose.",
  ],
  Accepted: [
    "{from} [!isReport?<accepts|accept>][isReport?<tells|tell> {to}][isAgain? once more][isReport? that <it has|they have> accepted] [{value}][!value?a value][ in slot {slot}] in ballot {ballot}.",
    "[!isAgain?This is an acceptor's vote. A value is chosen once a quorum has accepted it in the same ballot.][isAgain?The first message may have been lost.]",
  ],
  AcceptedValue: [
    "{from} <gives|give> {to} the accepted value, {value}.",
    "The value goes only to the learner on the same node. The other messages name the slot alone.",
  ],
  Learned: [
    "{from} <tells|tell> {to} [through?that <it knows|they know> what is chosen up to slot {through}][!through?what is chosen][ in slot {slot}][: {value}].",
    "A chosen value never changes, so that any learner may pass it on.",
  ],
  Inquire: ["{from} <asks|ask> {to} what was decided.", "The votes may have been lost."],
};

const leadership: Sentences = {
  TakeOver: [
    "{from} <asks|ask> {to} to lead.",
    "A node may try to lead at any time. Promises and quorums keep that safe.",
  ],
  Probe: [
    "{from} <hears|hear> no leader, and <asks|ask> {to} about one.",
    "A Prepare would stop a leader that still works. So the proposer asks first.",
  ],
  ProbeReply: [
    "{from} <tells|tell> {to} that <it hears|they hear> [leaderSilent?no leader][!leaderSilent?a leader].",
    "A proposer tries to lead only when a quorum hears no leader either.",
  ],
  Heartbeat: [
    "{from} <shows|show> that it leads[isForRead?, and <asks|ask> {to} whether that is still so].",
    "[!isForRead?As long as the others hear a leader, none of them tries to lead.][isForRead?Another node may lead without its knowledge, and have written what the read must show.]",
  ],
  HeartbeatAck: [
    "{from} <confirms|confirm> to {to} that <it has|they have> promised no higher ballot.",
    "[!isForRead?So the leader knows that it still leads.][isForRead?A quorum of these answers shows that nobody else leads. Now the read can be answered.]",
  ],
  ClockReading: [
    "{from} <tells|tell> {to} what their clocks show.",
    "A lease is safe only while all clocks run at about the same speed.",
  ],
};

const catchingUp: Sentences = {
  CatchUp: [
    "{from} <asks|ask> {to} for what was chosen from slot {fromSlot} on.",
    "A node that was away, or has just started, may have missed something.",
  ],
  Chosen: [
    "{from} <sends|send> {to} what <it regards|they regard> as chosen[!values?: nothing so far].",
    "A chosen value never changes, so that any node that has it may send it.",
  ],
  Trim: [
    "{from} <tells|tell> {to} that the log up to slot {slot} is not needed any more.",
    "What was chosen there is on other disks, as a snapshot or in other logs.",
  ],
  FetchSnapshot: ["{from} <asks|ask> {to} for its snapshot.", "The logs do not go back far enough."],
  SnapshotPart: [
    "{from} <sends|send> {to} a part of its snapshot.",
    "A snapshot replaces the commands that led to it.",
  ],
};

const members: Sentences = {
  Reconfigure: [
    "{from} <asks|ask> {to} to change the members: {list}.",
    "The members are a value, too: they are chosen in a slot of the log.",
  ],
  Reconfigured: [
    "{from} <tells|tell> {to} that the change holds from slot {fromSlot} on.",
    "The new members choose that slot and every later one.",
  ],
  ChangeRefused: ["{from} <refuses|refuse> the change that {to} asked for.", "Too few of the new members answer."],
};

const lying: Sentences = {
  Vouched: [
    "{from} <tells|tell> {to} that a client has asked for this command.",
    "An acceptor takes part only in what a client really asked for.",
  ],
  Known: [
    "{from} <tells|tell> {to} what clients have asked for.",
    "An acceptor accepts only commands that a client has really sent, and no-ops.",
  ],
  Verify: [
    "{from} <tells|tell> {to} what the leader proposed to <it|them> in slot {slot}.",
    "A lying leader may propose one value to some acceptors and another to the rest. So they compare before they accept.",
  ],
  Served: ["{from} <tells|tell> {to} which commands are done.", "So nobody suspects the leader of ignoring them."],
  Standing: ["{from} <tells|tell> {to} how far the log goes.", "The roles of one node trust each other."],
  Doubted: ["{from} <doubts|doubt> the leader of ballot {ballot}.", "It has not done what a client asked for."],
  Suspected: [
    "{from} <asks|ask> for ballot {ballot}, and with it for another leader.",
    "One node may lie about the leader. So it takes more suspicions than there may be liars.",
  ],
  Suspect: [
    "{from} <suspects|suspect> the leader of ballot {ballot}.",
    "One node may lie about the leader. So it takes more suspicions than there may be liars.",
  ],
  NewView: [
    "{from} <begins|begin> to lead ballot {ballot}, and <shows|show> the signed promises.",
    "No acceptor has to trust the new leader: the signatures prove what it may propose.",
  ],
  Certificate: [
    "{from} <shows|show> {to} the signed reports of the others.",
    "Each acceptor can see for itself what may be proposed.",
  ],
  Wanted: [
    "{from} <asks|ask> {to} for a value of which it knows only the digest.",
    "Proofs carry digests, because values may be large.",
  ],
  Payload: ["{from} <sends|send> {to} the value.", "Its digest shows that it is the right one."],
  Checkpoint: [
    "{from} <tells|tell> {to} that their disks have everything up to slot {slot}.",
    "The log before that can go.",
  ],
  Stable: [
    "{from} <tells|tell> {to} that enough disks have everything up to slot {through}.",
    "The votes up to there are not needed any more.",
  ],
};

const transactions: Sentences = {
  Begin: ["{from} <begins|begin> a transaction.", "It gets a number."],
  Begun: ["{from} <gives|give> {to} transaction {transaction}.", "Every message about it names this number."],
  Put: ["{from} <writes|write> {value} to {key} at {to}.", "The participant locks the key until the transaction ends."],
  PutReply: ["{from} <tells|tell> {to} that the key is locked and the write is kept.", "It is not visible yet."],
  Get: ["{from} <reads|read> {key} at {to}.", "A read shows committed values only."],
  GetReply: [
    "{from} <answers|answer> {to}[!busy?: {value}][isNothing?: there is no value][busy?: the key is locked].",
    "A participant tells only what is committed.",
  ],
  Commit: [
    "{from} <asks|ask> {to} to commit transaction {transaction}.",
    "Either all participants commit it, or none does.",
  ],
  VoteRequest: [
    "{from} <asks|ask> {to} to vote on transaction {transaction}.",
    "A participant that votes yes may not abort on its own any more.",
  ],
  Vote: [
    "{from} <votes|vote> yes on transaction {transaction}.",
    "From now on the participant is in doubt: it must wait for the decision, and keeps its keys locked.",
  ],
  Decision: [
    "{from} <tells|tell> {to} that transaction {transaction} is [committed?committed][!committed?aborted].",
    "A participant that knows the decision unlocks its keys.",
  ],
  Outcome: [
    "{from} <leaves|leave> the outcome of transaction {transaction} with {to}.",
    "It must be remembered until every participant knows it.",
  ],
  PreCommit: [
    "{from} <announces|announce> that all have voted yes on transaction {transaction}.",
    "Participants that know this can finish without the coordinator.",
  ],
  PreCommitted: [
    "{from} <knows|know> that all have voted yes.",
    "The coordinator commits when all have said so. Those that are silent it takes for crashed.",
  ],
  StateRequest: [
    "{from} <asks|ask> {to} how far the transaction is.",
    "The coordinator is silent. Three-phase commit takes it for crashed, though it may be alive behind a cut link.",
  ],
  State: [
    "{from} <tells|tell> {to} that <it has|they have> voted yes, and [preCommitted?<knows|know>][!preCommitted?<does|do> not know] that all have.",
    "If any of them knows that all have voted yes, they commit; otherwise they abort.",
  ],
};

const primaryBackup: Sentences = {
  Ping: ["{from} <reports|report> to {to}.", "The view server takes a silent server for dead."],
  View: [
    "{from} <tells|tell> {to}[: server {primary} is the primary][, server {backup} its backup].",
    "A server that is cut off does not hear this, and goes on as before.",
  ],
  Forward: [
    "{from} <forwards|forward> the write to {to}.",
    "The backup must have the write before the client is answered. A primary whose backup is silent takes it for dead, and goes on alone.",
  ],
  Forwarded: ["{from} <has|have> the write, too.", "Now the client can be answered."],
  NotPrimary: ["{from} <refuses|refuse> {to}: it is not the primary.", "Only the primary may answer."],
};

const multicast: Sentences = {
  Multicast: [
    "{from} <sends|send> {list} to {to}, in slot {fromSlot}.",
    "The members take turns: each knows which slots are its own, and no leader is needed. One with nothing to say sends a no-op.",
  ],
  Row: [
    "{from} <tells|tell> {to} that <it holds|they hold> everything up to slot {held}[promised?. <It has|They have> frozen][accepted?, and <accepts|accept> that the view ends after slot {through}].",
    "[!promised?What all members hold can be delivered.][promised?The view is to end. Its members hold nothing more until they have agreed on where it ends, and on the next members.]",
  ],
  Join: ["{from} <asks|ask> {to} to be let in again.", "The others went on without it."],
};

const fast: Sentences = {
  Any: [
    "{from} <lets|let> {to} accept whatever clients ask for, from slot {fromSlot} on.",
    "This is a fast ballot: requests skip the leader, which saves a message delay.",
  ],
  Append: [
    "{from} <asks|ask> {to} to add {list} to the history of ballot {ballot}.",
    "They go behind what the acceptor already has.",
  ],
};

export const sentences: Sentences = {
  ...service,
  ...consensus,
  ...leadership,
  ...catchingUp,
  ...members,
  ...lying,
  ...transactions,
  ...primaryBackup,
  ...multicast,
  ...fast,
};

/** The sentence for a message in a protocol; undefined for an unknown message. */
export function sentenceOf({ kind }: { readonly kind: string }, protocol: string): Sentence | undefined {
  return byProtocol[protocol]?.[kind] ?? sentences[kind];
}
