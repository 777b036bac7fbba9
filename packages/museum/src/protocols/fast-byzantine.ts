/**
 * Bugs of Fast Byzantine Paxos: weakened rules that a single lying node of six can exploit. Most are a number that is
 * one too small.
 */
import { addressOf } from "@synod/protocol";
import * as fastByzantine from "@synod/protocol/fast-byzantine";
import { PatchedRole, quickDigest } from "@synod/stage";
import { newFastByzantineProtocol, type FastByzantineParts } from "@synod/world/protocols";
import type { FastByzantineRole } from "@synod/world/internal/protocols";
import { simulationOf, type Simulation } from "@synod/world";
import type { Exhibit } from "../exhibit.ts";

function fastByzantineWith(parts: Partial<FastByzantineParts>): Simulation {
  return simulationOf(newFastByzantineProtocol(parts));
}

/** Quorums made by hand, past the check that refuses them. */
function withQuorums(
  configuration: fastByzantine.Configuration,
  change: (quorums: fastByzantine.Quorums) => Partial<fastByzantine.Quorums>,
): fastByzantine.Configuration {
  return { ...configuration, quorums: { ...configuration.quorums, ...change(configuration.quorums) } };
}

/** An acceptor that treats every proposal as a request of a client. */
function believing(acceptor: fastByzantine.Acceptor, node: number): FastByzantineRole {
  return new PatchedRole(acceptor, () => ({
    step(from, message, step) {
      if (message.kind === "Accept") step(addressOf("proposer", node), { kind: "Known", commands: message.value });
      step(from, message);
    },
  }));
}

const smallQuorum: Exhibit = {
  name: "fast-byzantine-small-quorum",
  title: "A learner learns a value from 4f of 5f + 1 acceptors",
  story:
    "In Byzantine Paxos, two thirds of the acceptors are a quorum, because a certificate proves the votes later. In " +
    "this protocol there is no such certificate. The next leader sees n - f reports. Up to f voters may be missing " +
    "from them, and f of the reports may be lies. With 4 votes of 6 acceptors, only two of five reports may contain " +
    "the value, while the other three contain another one.",
  source: "Martin and Alvisi, Fast Byzantine Consensus 2006: a learner's quorum is ceil((a + 3f + 1) / 2)",
  simulation: fastByzantineWith({
    configuration: (configuration) => withQuorums(configuration, ({ learn }) => ({ learn: learn - 1 })),
  }),
};

const oneReport: Exhibit = {
  name: "fast-byzantine-any-report",
  title: "Any reported value counts as possibly learned, however few acceptors report it",
  story:
    "If no value has a majority of the reports, no value was learned, and the slot is free. It seems harmless that a " +
    "leader finishes a value that somebody has reported. But a lying node can report anything. Its invented value is " +
    "then chosen in an empty slot, although no client sent it. If an honest vote for another value exists, neither " +
    "value may be finished, and the log stops.",
  source: "Martin and Alvisi, Fast Byzantine Consensus 2006: what a progress certificate vouches for",
  simulation: fastByzantineWith({
    configuration: (configuration) => withQuorums(configuration, () => ({ vouch: 1 })),
  }),
  options: { nodes: 6, liars: 1, faults: ["forgery", "equivocation", "partition", "flapping"] },
};

const uncheckedCertificate: Exhibit = {
  name: "fast-byzantine-unchecked-certificate",
  title: "Acceptors trust the new leader's conclusion from its certificate",
  story:
    "The leader has collected the reports, so acceptors check only that there are enough signatures. This is " +
    "sufficient if leaders are honest. A lying leader shows true reports that prove a learned value, and still " +
    "proposes another value to some acceptors. So acceptors must evaluate the reports themselves.",
  source: "Martin and Alvisi, Fast Byzantine Consensus 2006: acceptors accept only what the certificate vouches for",
  simulation: fastByzantineWith({
    acceptor: (configuration, node) =>
      believing(
        new fastByzantine.Acceptor(
          withQuorums(configuration, () => ({ vouch: Infinity })),
          node,
          quickDigest,
        ),
        node,
      ),
  }),
  options: { nodes: 6, liars: 1, faults: ["equivocation", "partition"] },
};

const oneLearnerBelieved: Exhibit = {
  name: "fast-byzantine-one-learner-believed",
  title: "A learner that is behind trusts the first learner that knows more",
  story:
    "Catching up looks like simple copying, because a learner that is ahead has followed the rules. A lying learner " +
    "has not, and its wrong values stay in the state of the replica for ever. If f + 1 learners report the same " +
    "value, at least one of them is honest.",
  source: "Castro and Liskov, Practical Byzantine Fault Tolerance 1999, on state transfer: f + 1 must agree",
  simulation: fastByzantineWith({
    learner: (configuration, node) =>
      new fastByzantine.Learner(
        withQuorums(configuration, () => ({ trust: 1 })),
        node,
        quickDigest,
      ),
  }),
  options: { nodes: 6, liars: 1, faults: ["forgery", "node-crash", "partition"] },
};

const inventedRequest: Exhibit = {
  name: "fast-byzantine-invented-request",
  title: "Acceptors vote for commands that no client has sent to their own nodes",
  story:
    "Agreement means that all learners learn the same value, not that a client sent it. In this protocol clients sign " +
    "nothing. So a lying leader can propose a command of its own, all honest acceptors agree on it, and every replica " +
    "runs it.",
  source:
    "Castro and Liskov, Practical Byzantine Fault Tolerance 1999, on requests: a faulty client or leader makes up none",
  simulation: fastByzantineWith({
    acceptor: (configuration, node) => believing(new fastByzantine.Acceptor(configuration, node, quickDigest), node),
  }),
  options: { nodes: 6, liars: 1, faults: ["forgery"] },
};

const oneAnswer: Exhibit = {
  name: "fast-byzantine-one-answer",
  title: "A client accepts the first answer",
  story:
    "If nodes can only crash, any replica may answer, because all replicas agree. Here, the first answer may come " +
    "from the lying replica. If two of six replicas give the same answer, at least one of them is honest.",
  source: "Castro and Liskov, Practical Byzantine Fault Tolerance 1999, on the client: it waits for f + 1 replies",
  simulation: fastByzantineWith({ access: (access) => ({ ...access, answers: 1 }) }),
};

const namesBelieved: Exhibit = {
  name: "fast-byzantine-names-believed",
  title: "A host trusts the sender's name in a frame",
  story:
    "Every message names its sender, and a host also knows by which connection the frame arrived. If nodes can only " +
    "crash, the two never differ, so a check seems unnecessary. A lying node writes other names into its frames and " +
    "votes as often as there are nodes. In the usual case, this protocol signs nothing and relies on links that " +
    "identify the sender, so the host must make this check. Synod's own host once lacked it.",
  source:
    "Castro and Liskov, Practical Byzantine Fault Tolerance 1999, on the system model: nodes verify who has sent a message; " +
    "found in this project's host, which had not looked",
  simulation: simulationOf({ ...newFastByzantineProtocol(), believesNames: true }),
};

const tooManyLiars: Exhibit = {
  name: "fast-byzantine-too-many-liars",
  title: "f + 1 nodes lie, one more than 5f + 1 nodes tolerate",
  story:
    "This is not a bug, but a broken assumption: 5f + 1 nodes tolerate f lying nodes, and not more. With two lying " +
    "nodes of six, honest nodes disagree or accept values that nobody learned. The exhibit shows that the checkers " +
    "notice this, and that the limit is real.",
  source: "Martin and Alvisi, Fast Byzantine Consensus 2006: 5f + 1 acceptors are needed",
  simulation: fastByzantineWith({ liars: (count) => count + 1 }),
  options: { nodes: 6, liars: 1, faults: ["equivocation", "forgery", "partition"] },
};

export const fastByzantineExhibits: readonly Exhibit[] = [
  smallQuorum,
  oneReport,
  uncheckedCertificate,
  oneLearnerBelieved,
  inventedRequest,
  oneAnswer,
  namesBelieved,
  tooManyLiars,
];
