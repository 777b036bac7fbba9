/**
 * The scenarios of single-decree Paxos.
 */
import { flexible, majority, nodeOf } from "@synod/protocol";
import * as basic from "@synod/protocol/basic";
import { seededRandom } from "../simulated/random.ts";
import type { Delay, Sent } from "../stage.ts";
import type { Scenario } from "../trace/trace.ts";
import { acceptor, client, learner, proposer } from "./casts/addresses.ts";
import { basicScenario, isSent, type BasicPlay, type BasicSettings } from "./casts/basic.ts";
import { collapsed } from "./casts/learned.ts";

/** Long enough until nothing happens any more. */
const rest = 40;
/** Long enough to show that the duel continues. */
const longDuel = 60;

/**
 * An Accept contains the value and takes longer than other messages, so that the other proposer's Prepare overtakes it.
 * This causes the duel.
 */
const slowAccepts: Delay<basic.Message> = (_from, _to, { kind }) => (kind === "Accept" ? 5 : 1);

function duel(delay: (proposer: number) => basic.RetryDelay): () => BasicSettings {
  return () => ({ proposers: 2, clients: 2, delay });
}

/** Two clients ask two proposers for different values, so that they meet. */
function beginDuel(play: BasicPlay): void {
  play.stage.slow(slowAccepts);
  play.request(1, 1, "V");
  play.stage.at(4, () => play.request(2, 2, "W"));
}

/**
 * Node 1 gets V accepted by some acceptors and then fails, so only these acceptors know V. Then client 2 asks proposer
 * 2 for W.
 */
function forgetfulNode(accepting: number): (play: BasicPlay) => void {
  return (play) => {
    const { stage } = play;
    const isAccept = ({ to, message }: Sent<basic.Message>): boolean =>
      message.kind === "Accept" && nodeOf(to) > accepting;
    stage.lose((sent) => isAccept(sent) || isSent("Accepted", learner(2))(sent));
    play.request(1, 1, "V");
    stage.at(7, () => {
      stage.crash(proposer(1), acceptor(1), learner(1));
      stage.lose(() => false);
    });
    stage.at(8, () => play.request(2, 2, "W"));
    stage.run(rest);
  };
}

export const basicScenarios: readonly Scenario[] = [
  basicScenario(
    "no-failure",
    "One client, one proposer, three acceptors, two learners, and no failure",
    () => ({}),
    (play) => {
      play.request(1, 1, "V");
      play.stage.run(rest);
      return "V is chosen in ballot 1; both learners learn it and tell the client.";
    },
  ),
  basicScenario(
    "collapsed-roles",
    "The roles of a node share a thread: the same messages, fewer delays",
    () => ({}),
    (play) => {
      play.stage.slow(collapsed);
      play.request(1, 1, "V");
      play.stage.run(rest);
      return "Messages between the roles of node 1 take no time. A quorum still needs another node.";
    },
  ),
  basicScenario(
    "acceptor-fails",
    "One acceptor of three fails: two are a quorum",
    () => ({}),
    (play) => {
      play.stage.crash(acceptor(3));
      play.request(1, 1, "V");
      play.stage.run(rest);
      return "V is chosen: two answers at each step are enough.";
    },
  ),
  basicScenario(
    "learner-fails",
    "One of two learners fails: the other one answers the client",
    () => ({}),
    (play) => {
      play.stage.crash(learner(2));
      play.request(1, 1, "V");
      play.stage.run(rest);
      return "V is chosen; learner 1 learns it and tells the client.";
    },
  ),
  basicScenario(
    "proposer-fails",
    "The proposer fails after one Accept has arrived, and the next proposer finds the vote",
    () => ({ proposers: 2 }),
    (play) => {
      const { stage } = play;
      stage.lose((sent) => isSent("Accept", acceptor(2))(sent) || isSent("Accept", acceptor(3))(sent));
      play.request(1, 1, "V");
      stage.at(4, () => {
        stage.crash(proposer(1));
        stage.lose(() => false);
      });
      stage.at(8, () => play.request(1, 2, "W"));
      stage.run(rest);
      return "Acceptor 1 has accepted V, and is in the quorum of proposer 2. So proposer 2 must propose V, and V is chosen.";
    },
  ),
  basicScenario(
    "proposer-fails-unseen",
    "The proposer fails after one Accept has arrived, at an acceptor that does not answer the next proposer",
    () => ({ proposers: 2 }),
    (play) => {
      const { stage } = play;
      stage.lose((sent) => isSent("Accept", acceptor(2))(sent) || isSent("Accept", acceptor(3))(sent));
      play.request(1, 1, "V");
      stage.at(5, () => {
        stage.crash(proposer(1), acceptor(1));
        stage.lose(() => false);
      });
      stage.at(8, () => play.request(1, 2, "W"));
      stage.at(14, () => stage.restart(acceptor(1)));
      stage.run(rest);
      return "One vote is not a quorum, so V was not chosen. The quorum of proposer 2 does not know V, so W is proposed.";
    },
  ),
  basicScenario(
    "duelling-proposers",
    "Two proposers invalidate each other's proposals, until their retries are random",
    duel((node) => {
      const random = basic.randomDelay(seededRandom(node), 8);
      return (attempt) => (attempt <= 3 ? 1 : random(attempt));
    }),
    (play) => {
      beginDuel(play);
      play.stage.run(2 * longDuel);
      const [chosen = "nothing"] = play.outcome("").chosen;
      return `For three rounds both proposers retry after fixed delays, and nothing is chosen. With random delays, ${chosen} is chosen.`;
    },
  ),
  basicScenario(
    "duel-without-end",
    "Two proposers retry after fixed delays, and nothing is ever chosen",
    duel(() => basic.fixedDelay(1)),
    (play) => {
      beginDuel(play);
      play.stage.run(longDuel);
      return `Each Prepare invalidates the Accept of the other proposer, so nothing is chosen in ${longDuel} units of time.`;
    },
  ),
  basicScenario(
    "distinguished-proposer",
    "The same two requests, but only the distinguished proposer issues proposals",
    () => ({ ...duel(() => basic.fixedDelay(1))(), distinguished: 1 }),
    (play) => {
      beginDuel(play);
      play.stage.run(rest);
      return "Proposer 2 passes its request on to proposer 1, which received V first. V is chosen without a duel.";
    },
  ),
  basicScenario(
    "chosen-unknown",
    "A value was chosen and no learner knows it: the next proposal makes it known",
    () => ({ proposers: 2, clients: 2 }),
    (play) => {
      const { stage } = play;
      stage.lose((sent) => sent.message.kind === "Accepted");
      play.request(1, 1, "V");
      stage.at(5, () => {
        stage.crash(proposer(1));
        stage.lose(() => false);
      });
      stage.at(8, () => play.request(2, 2, "W"));
      stage.run(rest);
      return "V was chosen in ballot 1, but all votes to the learners were lost. Proposer 2 is asked for W, finds V and proposes V.";
    },
  ),
  basicScenario(
    "learner-asks",
    "A value was chosen, no learner knows it, and an acceptor is down: a learner asks a proposer to propose",
    () => ({ proposers: 2 }),
    (play) => {
      const { stage } = play;
      stage.lose((sent) => sent.message.kind === "Accepted" || isSent("Accept", acceptor(3))(sent));
      play.request(1, 1, "V");
      stage.at(5, () => {
        stage.crash(proposer(1), acceptor(1));
        stage.lose(() => false);
      });
      stage.at(8, () => stage.post(client(1), learner(1), { kind: "Inquire" }));
      stage.at(10, () => stage.restart(proposer(1)));
      stage.run(rest);
      return "One vote of three does not show what was chosen. So the learner asks proposer 1 for a proposal, which finds V.";
    },
  ),
  basicScenario(
    "learning-distinguished",
    "The acceptors tell one learner, which tells the others",
    () => ({ learners: 3, learning: { way: "distinguished", learner: learner(1) } }),
    (play) => {
      play.request(1, 1, "V");
      play.stage.run(rest);
      return "Three votes go to learners instead of nine, and the other learners know one delay later.";
    },
  ),
  basicScenario(
    "learning-set",
    "The acceptors tell a few learners, each of which tells the others",
    () => ({ learners: 3, learning: { way: "set", learners: [learner(1), learner(2)] } }),
    (play) => {
      play.stage.crash(learner(1));
      play.request(1, 1, "V");
      play.stage.run(rest);
      return "Learner 1 of the set is down; learner 2 tells learner 3.";
    },
  ),
  basicScenario(
    "flexible-quorum",
    "Four acceptors, three for phase 1 and two for phase 2: each group of two shares an acceptor with each group of three",
    () => ({ quorums: flexible(4, 3, 2) }),
    (play) => {
      const { stage } = play;
      play.request(1, 1, "V");
      stage.at(3, () => {
        stage.crash(acceptor(3), acceptor(4));
      });
      stage.run(rest);
      return "After phase 1, two of four acceptors fail. The other two choose V, although they are not a majority.";
    },
  ),
  basicScenario(
    "old-value",
    "V is chosen, and no running learner knows it: a new proposer must find it and keep it",
    () => ({ proposers: 2, clients: 2, isApart: true }),
    (play) => {
      forgetfulNode(2)(play);
      return "Acceptors 1 and 2 chose V. Acceptors 2 and 3 answer proposer 2: acceptor 2 reports V, so V stays chosen.";
    },
  ),
  basicScenario(
    "free-choice",
    "Only one acceptor has accepted V, so it is not chosen: a new proposer that hears the two others may propose its own value",
    () => ({ proposers: 2, clients: 2, isApart: true }),
    (play) => {
      forgetfulNode(1)(play);
      return "Acceptors 2 and 3 have accepted nothing: no quorum can have chosen V, and proposer 2 proposes W.";
    },
  ),
  basicScenario(
    "two-old-values",
    "Two proposers have failed, each with a value that one acceptor has accepted: the next one must take the newer value",
    () => ({ proposers: 3, learners: 3, clients: 3, isApart: true }),
    (play) => {
      const { stage } = play;
      /** The Accept of a proposer reaches one acceptor alone. */
      const reachOnly = (node: number): void =>
        stage.lose(({ to, message }) => message.kind === "Accept" && to !== acceptor(node));
      reachOnly(1);
      play.request(1, 1, "V");
      stage.at(5, () => {
        stage.crash(proposer(1), acceptor(1));
        reachOnly(3);
      });
      stage.at(6, () => play.request(2, 2, "W"));
      stage.at(11, () => {
        stage.crash(proposer(2), acceptor(2));
        stage.restart(acceptor(1));
        stage.lose(() => false);
      });
      stage.at(12, () => play.request(3, 3, "X"));
      stage.run(rest);
      return "Acceptor 1 reports V from ballot 1, and acceptor 3 reports W from ballot 2. So proposer 3 must propose W.";
    },
  ),
  basicScenario(
    "lying-node",
    "Node 1 proposes V to some acceptors and W to others, and votes for both: the learners believe different values",
    () => ({ liar: 1 }),
    (play) => {
      const { stage } = play;
      // The votes that would reveal the lie are lost.
      const isTelling = ({ from, to }: Sent<basic.Message>): boolean =>
        (from === acceptor(2) && to === learner(1)) || (from === acceptor(3) && to === learner(2));
      stage.lose((sent) => sent.message.kind === "Accepted" && isTelling(sent));
      play.request(1, 1, "V");
      stage.run(rest);
      return "Learner 1 has two votes for V, and learner 2 has two for W. Paxos believes every node: one lying node is too many.";
    },
  ),
  basicScenario(
    "crash-and-restart",
    "All acceptors crash after they voted, and restart with their durable votes",
    () => ({ proposers: 2, clients: 2, quorums: majority(3), times: { syncUnits: 1 } }),
    (play) => {
      const { stage } = play;
      const acceptors = [acceptor(1), acceptor(2), acceptor(3)];
      play.request(1, 1, "V");
      stage.at(9, () => stage.crash(...acceptors));
      stage.at(10, () => {
        stage.crash(proposer(1));
        stage.restart(...acceptors);
      });
      stage.at(12, () => play.request(2, 2, "W"));
      stage.run(rest);
      return "The votes were on disk before they were sent, so proposer 2 finds V.";
    },
  ),
];
