/**
 * Exhibits: messages of an earlier leadership that arrive late.
 */
import type { Exhibit } from "../exhibit.ts";
import { atLeader } from "../parts/at-leader.ts";
import { multiWithAcceptor, multiWithProposer } from "../parts/multi.ts";

const trimmedSlotAlwaysAccepted: Exhibit = {
  name: "trimmed-slot-always-accepted",
  title: "An acceptor votes for any proposal in a slot that it has dropped from its log, for that slot is chosen",
  story:
    "A slot that a snapshot covers is chosen, so the vote of this acceptor is needed for nothing but to let a leader go on. " +
    "But the leader may be an old one, which proposes another value there. With two such votes it takes that value for " +
    "chosen and answers its client. Also where a vote changes nothing, the promise comes first.",
  source: "Paxos Made Simple §2.2, P1a",
  simulation: multiWithAcceptor((status) => ({
    step(from, message, step, out) {
      if (message.kind !== "Accept" || message.slot > Number(status()["trimmedThrough"])) return step(from, message);
      const { ballot, slot } = message;
      if (ballot >= Number(status()["ballot"])) return step(from, message);
      out.sendAfterPersist.push({ to: from, message: { kind: "Accepted", ballot, slot } });
    },
  })),
  // The others elect another leader, and drop those slots before the old proposals arrive.
  options: {
    nodes: 3,
    seconds: 4,
    schedule: [atLeader("leader-changes", { index: 0, name: "late-frames", afterMs: 500, ms: 2000 })],
  },
};

const heartbeatsNumberedAgain: Exhibit = {
  name: "heartbeats-numbered-again",
  title: "A leader that is elected again mistakes answers to its earlier heartbeats for answers to its new ones",
  story:
    "A read waits until a quorum has answered a heartbeat that was sent after the read arrived, so heartbeats have numbers. " +
    "Each time a node becomes leader, it counts from 1 again. This leader compares only the numbers, not the ballots. An " +
    "answer to the hundredth heartbeat of its earlier term arrives late, and confirms the first hundred rounds of reads of " +
    "the new term, even if another node was elected long ago. In etcd, a repeated read had the number of the first " +
    "attempt, and late answers confirmed it in the same way.",
  source: "etcd-io/etcd issue 20418 (2025); antflydb/antfly pull request 599 (2026); Ongaro 2014 (dissertation), §6.4",
  simulation: multiWithProposer((status) => ({
    step(from, message, step) {
      if (message.kind !== "HeartbeatAck") return step(from, message);
      step(from, { ...message, ballot: Number(status().ballot) });
    },
  })),
  options: { nodes: 3, cornerCases: true },
};

const voteOfAnEarlierBallot: Exhibit = {
  name: "vote-of-an-earlier-ballot",
  title: "A leader that is elected again counts votes for its earlier proposals as votes for its new ones",
  story:
    "A vote goes to the proposer that has asked for it, so it seems enough that it names the slot. But the same node may " +
    "lead again with a higher ballot, and propose in the same slot, before the vote arrives. This leader does not compare " +
    "the ballots. It takes its new proposal for chosen, although the voters may never have seen it, and the next leader " +
    "is free to choose another value.",
  source: "Paxos Made Simple §2.2: a value is chosen when a majority has accepted a single proposal",
  simulation: multiWithProposer((status) => ({
    step: (from, message, step) =>
      step(from, message.kind === "Accepted" ? { ...message, ballot: Number(status().ballot) } : message),
  })),
};

export const oldLeaderExhibits: readonly Exhibit[] = [
  trimmedSlotAlwaysAccepted,
  heartbeatsNumberedAgain,
  voteOfAnEarlierBallot,
];
