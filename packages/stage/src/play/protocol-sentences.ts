/**
 * Sentences for messages that mean something different in one protocol than in others. `sentences.ts` explains the
 * format.
 */
export type Sentence = readonly [deed: string, reason: string];
export type Sentences = Readonly<Record<string, Sentence>>;

const inDoubt: Sentences = {
  Inquire: [
    "{from} <asks|ask> {to} what was decided.",
    "A participant that has voted yes may end the transaction only when it knows the decision.",
  ],
};

/** Messages with another meaning than in the other protocols. */
export const byProtocol: Readonly<Partial<Record<string, Sentences>>> = {
  basic: {
    Request: [
      "{from} [isPassedOn?<has|have> a client's request, and ]<asks|ask> {to} for {value}.",
      "[!isPassedOn?A client only asks. What is chosen may be another client's value.][isPassedOn?Only the distinguished proposer proposes, so that two proposers cannot stop each other.]",
    ],
    Inquire: [
      "{from} [toProposer?<has|have> {to} make a proposal][!toProposer?<asks|ask> {to} what was decided].",
      "[toProposer?A proposal finds what is chosen, and has all learners told of it.][!toProposer?The votes may have been lost.]",
    ],
  },
  byzantine: {
    Accept: [
      "{from} <proposes|propose> {value} to {to} in slot {slot} of ballot {ballot}.",
      "An acceptor does not accept this yet. First it compares with the others.",
    ],
    Accepted: [
      "{from} <accepts|accept> the value of slot {slot} in ballot {ballot}.",
      "A quorum has been shown the same value. It is chosen once a quorum has accepted it.",
    ],
    Promised: [
      "{from} <promises|promise> ballot {ballot} to {to}[votes?, and <shows|show> signed proof of what <it|they> accepted].",
      "An acceptor that has promised a ballot accepts nothing in a lower one.",
    ],
    Response: ["{from} <answers|answer> {to}[: {reply}].", "One node may lie. The client believes two equal answers."],
  },
  "fast-byzantine": {
    Accepted: [
      "{from} <accepts|accept> the value of slot {slot} in ballot {ballot}.",
      "One acceptor may lie. So a learner waits for five equal votes of six.",
    ],
    Promised: [
      "{from} <promises|promise> ballot {ballot} to {to}, and <reports|report> whether <it has|they have> accepted anything.",
      "The reports are signed, so that the new leader cannot change them.",
    ],
    Accept: [
      "{from} <proposes|propose>[ {value}] to {to} in slot {slot} of ballot {ballot}.",
      "After a change of leaders the signed reports decide what may be proposed.",
    ],
    Response: ["{from} <answers|answer> {to}[: {reply}].", "One node may lie. The client believes two equal answers."],
  },
  fast: {
    Accepted: [
      "{from} [!isReport?<accepts|accept>][isReport?<tells|tell> {to}][isAgain? once more][isReport? that <it has|they have> accepted] [{value}][!value?a value] in slot {slot}, in ballot {ballot}.",
      "In a fast ballot acceptors may accept different values. One is chosen if a fast quorum accepts the same.",
    ],
    Accept: [
      "{from} <asks|ask> {to} to accept {value} in slot {slot}, in ballot {ballot}.",
      "The leader proposes what may be chosen already. Where nothing can be, it is free to pick.",
    ],
  },
  generalized: {
    Promised: [
      "{from} <promises|promise> ballot {ballot} to {to}, and <tells|tell> of <its history|their histories>.",
      "An acceptor that has promised a ballot adds nothing in a lower one.",
    ],
    Accepted: [
      "{from} [list?<adds|add> {list} to <its|their> history, in ballot {ballot}][!list?<tells|tell> {to} that <it has|they have> accepted the history of ballot {ballot} so far].",
      "Commands that do not interfere may come in any order. What a quorum has in common is chosen.",
    ],
    Accept: [
      "{from} <sends|send> {to} the history with which ballot {ballot} goes on.",
      "It holds all that may be chosen already. Commands that collided are in one order there.",
    ],
    Response: [
      "{from} <answers|answer> {to}[: {reply}].",
      "The command is chosen. All replicas run commands that interfere in the same order.",
    ],
  },
  "two-phase": inDoubt,
  "three-phase": {
    Inquire: ["{from} <asks|ask> {to} what was decided.", "The coordinator may be back, and know."],
  },
  commit: {
    ...inDoubt,
    Promised: [
      "{from} <promises|promise> ballot {ballot} to {to}[, and <has|have> accepted {list}].",
      "An acceptor that has promised a ballot accepts nothing in a lower one.",
    ],
    Accept: [
      "{from} <asks|ask> {to} to accept {list}, in ballot {ballot}.",
      "Each participant's vote is a value that acceptors choose. So it survives the leader.",
    ],
    Accepted: [
      "{from} <accepts|accept> {list}, in ballot {ballot}.",
      "The transaction commits once a quorum has accepted a yes of every participant.",
    ],
    VoteRequest: [
      "{from} <asks|ask> {to} to vote on transaction {transaction}.",
      "The votes go to the acceptors, not to the leader alone.",
    ],
  },
  "primary-backup": {
    Put: [
      "{from} <writes|write> {value} to {key} at {to}.",
      "A primary has its backup write it first, if there is one.",
    ],
    PutReply: ["{from} <tells|tell> {to} that the write is done.", "The client relies on it from now on."],
    Get: ["{from} <reads|read> {key} at {to}.", "The client believes that this server is the primary."],
    GetReply: [
      "{from} <answers|answer> {to}[: {value}].",
      "It answers from its own copy, and does not check whether it is still the primary.",
    ],
  },
  lock: {
    Lock: [
      "{from} <asks|ask> the lock service for the lock.",
      "The lock expires when its holder is silent for too long.",
    ],
    Locked: [
      "The lock service gives the lock to {to}, with token {token}.",
      "Each holder gets a higher token than the one before.",
    ],
    Write: [
      "{from} <writes|write> {value} to the storage[, with token {token}].",
      "The client believes that it holds the lock.",
    ],
    Written: ["The storage tells {to} that the write is done.", "It is in the storage now."],
    Refused: [
      "The storage refuses {to}: it has seen token {highest}, and this one is {token}.",
      "The lock has gone to another client since.",
    ],
  },
  derecho: {
    Request: ["{from} <asks|ask> {to} to run “{command}”.", "Each member sends what its own clients ask for."],
    Response: ["{from} <answers|answer> {to}[: {reply}].", "All members hold the command, so that none can miss it."],
    View: [
      "{from} <tells|tell> {to} that the members are {list} from now on.",
      "A majority of the old members has agreed on it.",
    ],
    Chosen: ["{from} <sends|send> {to} what was delivered.", "A member that was away needs it before it joins again."],
  },
};
