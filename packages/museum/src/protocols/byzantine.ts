/** Exhibits: trusting a node that may lie. */
import { addressOf, commandsOf } from "@synod/protocol/internal";
import * as byzantine from "@synod/protocol/internal/byzantine";
import { quickDigest } from "@synod/stage";
import { byzantineWith, byzantineWithAcceptor } from "../parts/byzantine.ts";
import type { Exhibit } from "../exhibit.ts";

const pbft = "Castro and Liskov, Practical Byzantine Fault Tolerance, 1999";
const bpcon = "Lamport, Byzantizing Paxos by Refinement, 2011";

const seals = byzantine.newSeals(quickDigest);

const unsignedVerify: Exhibit = {
  name: "byzantine-unsigned-verify",
  title: "The messages with which acceptors verify a value are not signed, so any node can forge certificates",
  story:
    "Links identify the sender, so a signature that only the receiver reads seems unnecessary. But these messages are " +
    "shown to other nodes later: they prove to the next leader that a quorum had verified the value of a vote. " +
    "Without signatures, one lying node can invent votes of a higher ballot, and the next leader must propose another " +
    "value in a slot that is already chosen.",
  source: `${bpcon}; ${pbft}, §4.4`,
  simulation: byzantineWith({
    seals: {
      ...seals,
      statements(message, from) {
        const stripped: byzantine.Message =
          message.kind === "Promised"
            ? { ...message, votes: message.votes.map((vote) => ({ ...vote, certificate: [] })) }
            : message.kind === "NewView"
              ? {
                  ...message,
                  promises: message.promises.map((promise) => ({
                    ...promise,
                    votes: promise.votes.map((vote) => ({ ...vote, certificate: [] })),
                  })),
                }
              : message;
        return seals.statements(stripped, from);
      },
    },
  }),
  options: { nodes: 4, liars: 1, faults: ["forgery", "quorum-loss"] },
};

const viewWithoutProof: Exhibit = {
  name: "byzantine-view-without-proof",
  title: "Acceptors trust a new leader's claim about which values may have been chosen",
  story:
    "In Paxos, a leader that has asked a quorum knows which values it must propose, and proposes them. A lying leader " +
    "knows them, too, but may ignore them. Unless each acceptor computes the safe values itself from the signed " +
    "promises of a quorum, the leader can replace values that learners have already learned.",
  source: `${bpcon}, phase 1c; ${pbft}, §4.4: NEW-VIEW and the set O`,
  simulation: byzantineWithAcceptor(() => ({
    step(from, message, step) {
      if (message.kind !== "NewView") return step(from, message);
      step(from, { ...message, promises: message.promises.map((promise) => ({ ...promise, votes: [] })) });
    },
  })),
  options: { nodes: 4, liars: 1, faults: ["equivocation", "partition", "loss"] },
};

const quorumOfTwoF: Exhibit = {
  name: "byzantine-small-quorum",
  title: "Quorums have 2f of 3f + 1 acceptors",
  story:
    "If no node lies, a majority is enough, because two majorities share a member. But a lying member of both can " +
    "tell each something else, so two quorums must share more members than can lie. With 3f + 1 acceptors, this takes " +
    "quorums of 2f + 1. With one member fewer, a leader that tells two halves two different values gets both of them " +
    "learned.",
  source: `${bpcon}; ${pbft}, §4`,
  simulation: byzantineWith({
    configuration: (configuration) => {
      const { quorums } = configuration;
      return { ...configuration, quorums: { ...quorums, quorum: 2 * quorums.faults } };
    },
  }),
};

const oneAnswer: Exhibit = {
  name: "byzantine-one-answer",
  title: "A client accepts the first answer",
  story:
    "The agreement of the replicas is useless if the client believes a lying one. If f + 1 replicas give the same " +
    "answer, at least one of them is honest. A single answer may be wrong.",
  source: `${pbft}, §4.1`,
  simulation: byzantineWith({ access: (access) => ({ ...access, answers: 1 }) }),
};

const tooManyLiars: Exhibit = {
  name: "byzantine-too-many-liars",
  title: "f + 1 nodes lie, one more than 3f + 1 nodes tolerate",
  story:
    "This is not a bug, but a situation in which the protocol promises nothing. With one more lying node than 3f + 1 " +
    "acceptors tolerate, two quorums may have no honest node in common, and honest learners learn different values. " +
    "The exhibit shows that the checkers would notice this.",
  source: `${pbft}, §3: at most ⌊(n − 1)/3⌋`,
  simulation: byzantineWith({ liars: (count) => count + 1 }),
  violation: /^agreement:/,
};

const verifyBeforeSync: Exhibit = {
  name: "byzantine-verify-before-sync",
  title: "An acceptor reports that it has verified a value before this is on disk",
  story:
    "Verifying a value is not yet a vote, so it seems to need no sync. But an acceptor that forgets which value it " +
    "has verified may verify another value after a restart. It then behaves like a lying node without intention. " +
    "Together with one node that really lies, two certificates for the same slot and ballot are possible.",
  source: `${bpcon}; Paxos Made Simple §2.5 on stable storage`,
  simulation: byzantineWithAcceptor(() => ({
    output(out) {
      const early = out.sendAfterPersist.filter(({ message }) => message.kind === "Verify");
      const late = out.sendAfterPersist.filter(({ message }) => message.kind !== "Verify");
      out.send.push(...early);
      out.sendAfterPersist.splice(0, out.sendAfterPersist.length, ...late);
    },
  })),
};

const leaderBelieved: Exhibit = {
  name: "byzantine-invented-request",
  title: "Acceptors trust the leader's claim that a client sent the request",
  story:
    "Agreement alone does not prevent a lying leader from proposing a command that no client sent: all nodes then " +
    "agree on it. Either clients must sign their requests, or each acceptor must verify only requests that its own " +
    "node, or at least one honest node, has received from the client.",
  source: `${pbft}, §4.2: a request is authenticated; ${bpcon}: only a proposed value is chosen`,
  simulation: byzantineWithAcceptor((_configuration, node) => ({
    step(from, message, step) {
      if (message.kind === "Accept") {
        for (const command of commandsOf(message.value) ?? []) {
          step(addressOf("proposer", node), { kind: "Vouched", digest: quickDigest(command) });
        }
      }
      step(from, message);
    },
  })),
  options: { nodes: 4, liars: 1, faults: ["forgery"] },
};

const oneLogBelieved: Exhibit = {
  name: "byzantine-one-log-believed",
  title: "A learner that is behind accepts the first log or snapshot that it gets",
  story:
    "A node that cannot change a chosen value can still send a wrong value to a learner that catches up. If f + 1 " +
    "nodes report the same, at least one of them is honest. A report of a single node proves nothing.",
  source: `${pbft}, §4.3: a checkpoint is proved by what a quorum says of it`,
  simulation: byzantineWith({
    learner: (configuration, node) => {
      const { quorums } = configuration;
      return new byzantine.Learner({ ...configuration, quorums: { ...quorums, faults: 0 } }, node);
    },
  }),
  options: { nodes: 4, liars: 1, faults: ["forgery", "node-crash", "partition"] },
};

const voteToldAsChosen: Exhibit = {
  name: "byzantine-vote-told-as-chosen",
  title: "An acceptor sends its own votes as chosen values to a learner that is behind",
  story:
    "An acceptor's log contains its votes, and most of them are chosen sooner or later. But its last vote may belong " +
    "to a ballot that failed. One honest log that reports such a vote and one lying node that reports the same are f " +
    "+ 1 nodes, so a learner accepts the value. The same happens if the acceptor treats a snapshot of its own learner " +
    "as proof that all earlier votes were chosen: if the learner has caught up from others, the snapshot contains " +
    "other values.",
  source: `found by the checker of what acceptors say was chosen; ${pbft}, §4.3: a checkpoint is proved by what a quorum says`,
  simulation: byzantineWithAcceptor(() => {
    const votes = new Map<number, byzantine.AcceptedValue>();
    return {
      output(out) {
        for (const { message } of out.sendAfterPersist) {
          if (message.kind === "AcceptedValue") votes.set(message.slot, message);
        }
      },
      step(from, message, step, out) {
        step(from, message);
        const vote = message.kind === "CatchUp" ? votes.get(message.from) : undefined;
        if (vote === undefined) return;
        const { slot, value } = vote;
        out.send.push({ to: from, message: { kind: "Chosen", from: slot, values: [{ value }], trimmedThrough: 0 } });
      },
    };
  }),
};

export const byzantineExhibits: readonly Exhibit[] = [
  unsignedVerify,
  viewWithoutProof,
  quorumOfTwoF,
  verifyBeforeSync,
  leaderBelieved,
  oneLogBelieved,
  voteToldAsChosen,
  oneAnswer,
  tooManyLiars,
];
