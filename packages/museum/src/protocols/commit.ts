/**
 * Exhibits: mistakes in Paxos Commit, and one in two-phase commit (Gray and Lamport, *Consensus on Transaction Commit*
 * 2006).
 */
import * as commit from "@synod/protocol/internal/commit";
import { PatchedRole, rewrite, type NewPatch } from "@synod/stage/internal";
import { newPaxosCommitProtocol, newTwoPhaseProtocol, type PaxosCommitParts } from "@synod/world/protocols";
import type { Simulation } from "@synod/world";
import type { Exhibit } from "../exhibit.ts";
import { changed } from "../parts/changed.ts";

type Message = commit.paxosCommit.Message;
type CommitPatch = NewPatch<Message, commit.paxosCommit.Entry, never>;

function commitWith(parts: Partial<PaxosCommitParts>): Simulation {
  return changed(newPaxosCommitProtocol, parts);
}

function withParticipant(patch: CommitPatch): Simulation {
  return commitWith({
    participant: (configuration, node) =>
      new PatchedRole(new commit.paxosCommit.Participant(configuration, node), patch),
  });
}

function withLeader(patch: CommitPatch): Simulation {
  return commitWith({
    leader: (configuration, node) =>
      new PatchedRole(new commit.paxosCommit.Leader(configuration, node, () => node), patch),
  });
}

const heuristicAbort: Exhibit = {
  name: "heuristic-abort",
  title: "A participant that has voted for a transaction aborts it after a long wait",
  story:
    "X/Open's XA allows a resource manager that waits too long to finish a prepared transaction by itself. XA calls " +
    "this a heuristic decision, and the resource manager reports it later. Its locks are free, but the transaction " +
    "may have committed elsewhere. So two-phase commit no longer blocks, but is no longer atomic. In Paxos Commit, a " +
    "vote is the first proposal of an instance of Paxos, and acceptors may already have accepted it.",
  source: "X/Open, Distributed Transaction Processing: The XA Specification 1991, heuristic decisions",
  simulation: commitWith({
    participant(configuration, node) {
      const participant = new commit.paxosCommit.Participant(configuration, node);
      return new PatchedRole<Message, commit.paxosCommit.Entry, never>(participant, () => ({
        output(out) {
          for (const { to, message } of out.send.splice(0)) {
            if (message.kind !== "Inquire") out.send.push({ to, message });
            else participant.step(to, { kind: "Decision", transaction: message.transaction, committed: false }, out);
          }
        },
      }));
    },
  }),
};

const voteBeforeSync: Exhibit = {
  name: "commit-vote-before-sync",
  title: "A participant sends its vote before the data of the transaction is on its disk",
  story:
    'A participant is "prepared" when it can commit after any failure. If it says so too early and loses its data in ' +
    "a power failure, it is asked to commit writes that it no longer has. The data must be on disk before the vote is " +
    "sent.",
  source: "Gray and Lamport 2006, §3: a prepared participant has what it takes to commit on stable storage",
  simulation: withParticipant(() => ({
    output: (out) => {
      out.send.push(...out.sendAfterPersist.splice(0));
    },
  })),
};

const halfTransaction: Exhibit = {
  name: "half-a-transaction",
  title: "After a crash, a participant votes although it has lost a part of the transaction",
  story:
    "Until a participant votes, the writes of a transaction are only in memory, and a restart loses them. If a client " +
    "then repeats a write, or sends another one, the participant opens the transaction again and does not know that " +
    "earlier writes are missing. So a coordinator tells each participant how many writes it was sent, and a " +
    "participant with fewer writes aborts.",
  source: "Gray and Lamport 2006, §2: a participant may abort at any time before it is prepared, a crash included",
  simulation: withParticipant(() => {
    /** By transaction: the sequences of the Puts of this life. */
    const held = new Map<number, Set<number>>();
    return {
      step(from, message, step) {
        if (message.kind === "Put") {
          held.set(message.transaction, (held.get(message.transaction) ?? new Set()).add(message.sequence));
        }
        if (message.kind !== "VoteRequest") return step(from, message);
        const writes = held.get(message.transaction)?.size ?? 0;
        step(from, { ...message, participants: message.participants.map(({ node }) => ({ node, writes })) });
      },
    };
  }),
  options: { nodes: 3, faults: ["role-crash", "crowding", "loss"] },
};

const minorityDecides: Exhibit = {
  name: "commit-by-minority",
  title: "A leader regards a vote as chosen when one acceptor has accepted it",
  story:
    "With a single acceptor, Paxos Commit is two-phase commit, and this acceptor's answer is the decision. With " +
    "several acceptors, a vote that only one has accepted is not chosen yet. If a leader commits after one answer and " +
    "dies, the other leaders may ask a majority without this acceptor. This majority has never received the vote, so " +
    "they abort.",
  source: "Gray and Lamport 2006, §4.2 and §5",
  simulation: commitWith({ quorums: (quorums) => ({ ...quorums, phase1: 1, phase2: 1 }) }),
};

const abortWithoutPhase1: Exhibit = {
  name: "abort-without-phase-1",
  title: 'A leader that waits too long for a vote proposes "aborted" in a new ballot without phase 1',
  story:
    "The vote may have been chosen although this leader has not received it. The purpose of the new ballot is to find " +
    "this out. A leader that skips phase 1, because it already knows what it wants to propose, overwrites a result " +
    "that another leader has told a client.",
  source: "Gray and Lamport 2006, §4.2: the leader's higher ballot begins with phase 1",
  simulation: withLeader(() => ({
    output(out) {
      rewrite(out.sendAfterPersist, ({ to, message }) => {
        if (message.kind !== "Prepare") return { to, message };
        const { transaction, ballot, participants } = message;
        const votes = participants.map(({ node }) => ({ participant: node, prepared: false }));
        const leader = ((ballot - 2) % 3) + 1;
        return { to, message: { kind: "Accept", transaction, ballot, leader, participants, votes } as const };
      });
    },
  })),
};

const silenceIsConsent: Exhibit = {
  name: "silence-is-consent",
  title: 'A leader proposes "prepared" for a participant of which no acceptor has heard',
  story:
    "If no acceptor has accepted a value in an instance, Paxos allows a leader to propose any value. A leader that " +
    "wants transactions to commit may choose the wrong one. The participant may have aborted, and only the " +
    "participant itself may say that it is prepared.",
  source: "Gray and Lamport 2006, §4.2: a leader proposes Aborted in a free instance",
  simulation: withLeader(() => ({
    output(out) {
      rewrite(out.sendAfterPersist, ({ to, message }) => {
        if (message.kind !== "Accept") return { to, message };
        const votes = message.votes.map(({ participant }) => ({ participant, prepared: true }));
        return { to, message: { ...message, votes } };
      });
    },
  })),
};

const decisionBeforeSync: Exhibit = {
  name: "decision-before-sync",
  title: "The coordinator of two-phase commit announces its decision before the decision is on its disk",
  story:
    "In two-phase commit, only the coordinator knows its decision. If it tells one participant, loses power, and " +
    "restarts without the record, it treats the transaction as undecided and tells the other participants to abort. " +
    "In Paxos Commit, the acceptors have the votes on their disks, so a leader has nothing to write.",
  source: "Gray and Lamport 2006, §3; Mohan, Lindsay and Obermarck, Transaction Management in R* 1986",
  simulation: changed(newTwoPhaseProtocol, {
    coordinator: (configuration, node) =>
      new PatchedRole(new commit.twoPhase.Coordinator(configuration, node), () => ({
        output: (out) => {
          out.send.push(...out.sendAfterPersist.splice(0));
        },
      })),
  }),
};

export const commitExhibits: readonly Exhibit[] = [
  heuristicAbort,
  voteBeforeSync,
  halfTransaction,
  minorityDecides,
  abortWithoutPhase1,
  silenceIsConsent,
  decisionBeforeSync,
];
