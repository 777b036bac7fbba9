/** Scenarios of Byzantine Paxos with four nodes, one of which may lie. */
import { nodeOf } from "@synod/protocol";
import { lieOf } from "../watching/lie.ts";
import type { Scenario } from "../trace/trace.ts";
import { quickDigest } from "../simulated/digest.ts";
import { byzantineScenario, type ByzantinePlay } from "./casts/byzantine.ts";
import { collapsed } from "./casts/learned.ts";
import { liesOf } from "./casts/lying-nodes.ts";

/** Long enough for a request to be answered by all. */
const oneRequest = 7;

const noOp = new Uint8Array(0);

function oneLine(play: ByzantinePlay): string {
  play.request("A");
  play.stage.run(oneRequest);
  return "Request, Accept, Verify, Accepted, Response: five delays; the client believes two equal answers.";
}

function untilAnswered(play: ByzantinePlay, text = "A"): void {
  play.request(text);
  play.awaitAnswers(2);
  play.stage.run(play.stage.now + 2);
}

export const byzantineScenarios: readonly Scenario[] = [
  byzantineScenario("no-failure", "Nobody lies: five message delays, one of them to verify", undefined, oneLine),
  byzantineScenario(
    "collapsed-roles",
    "The roles of a node share a thread: the same code and messages, fewer delays",
    undefined,
    (play) => {
      play.stage.slow(collapsed);
      return oneLine(play);
    },
  ),
  byzantineScenario(
    "lying-acceptor",
    "Acceptor 4 verifies and votes for another value: the three others are a quorum",
    liesOf("acceptor", 4, (_from, { to, message }) =>
      message.kind === "Verify" || message.kind === "Accepted"
        ? { to, message: { ...message, digest: quickDigest(noOp) } }
        : { to, message },
    ),
    oneLine,
  ),
  byzantineScenario(
    "silent-leader",
    "The leader is silent: the others suspect it, and the next leader shows three promises",
    liesOf("proposer", 1, () => undefined),
    (play) => {
      untilAnswered(play);
      return "Two suspicions end ballot 1, three promises begin ballot 2; no single node can do either.";
    },
  ),
  byzantineScenario(
    "equivocating-leader",
    "The leader proposes A to two acceptors and a no-op to two: neither gets a quorum, and another node leads",
    liesOf("proposer", 1, (_from, { to, message }) => {
      if (message.kind !== "Accept") return { to, message };
      return nodeOf(to) > 2 ? { to, message: { ...message, value: noOp } } : { to, message };
    }),
    (play) => {
      untilAnswered(play);
      return "Two verify A and two a no-op: neither has three. No vote is cast, and the next leader is free to propose A.";
    },
  ),
  byzantineScenario(
    "lying-node",
    "Node 1 leads, proposes V to some acceptors and a no-op to others, and votes for both: neither gets a quorum",
    (from, envelope) => (nodeOf(from) === 1 ? lieOf(envelope) : envelope),
    (play) => {
      untilAnswered(play, "V");
      return "No three acceptors received the same value, so none votes. The next leader proposes V, and V is chosen.";
    },
  ),
  byzantineScenario(
    "proof",
    "Acceptors vote for A, and no learner learns it: the certificates force the next leader to propose A again",
    undefined,
    (play) => {
      play.stage.lose(({ message, at }) => message.kind === "Accepted" && at < 10);
      play.request("A");
      play.stage.at(6, () => play.silence(1));
      play.awaitAnswers(2);
      play.stage.run(play.stage.now + 2);
      return "Each Promised contains the vote for A with three signed Verify, so acceptors would refuse any other value in this slot.";
    },
  ),
];
