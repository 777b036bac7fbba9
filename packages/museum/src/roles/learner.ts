/**
 * Exhibits: learners that learn values that are not chosen, or report wrong ones (*Paxos Made Simple* §2.3).
 */
import { addressOf, type Ballot, type ChosenDelivery } from "@synod/protocol/internal";
import type * as multi from "@synod/protocol/multi";
import { rewrite } from "@synod/stage/internal";
import type { Exhibit } from "../exhibit.ts";
import { multiWithLearner } from "../parts/multi.ts";

const options = { nodes: 3, faults: ["partition", "loss", "node-crash"] };

const minorityLearned: Exhibit = {
  name: "minority-learned",
  title: "A learner regards the first vote that it receives as the decision",
  story:
    "Jepsen found that MongoDB 2.6 returned data of writes that no majority had, and that were rolled back later. A " +
    "value that one acceptor has accepted is only a proposal. A learner that applies it tells its client a result " +
    "that may never become true.",
  source: "K. Kingsbury, Call me maybe: MongoDB stale reads, 2015; Paxos Made Simple §2.3",
  simulation: multiWithLearner((_status, { nodes }) => ({
    step(from, message, step) {
      step(from, message);
      if (message.kind !== "Accepted" && message.kind !== "AcceptedValue") return;
      const { ballot, slot } = message;
      for (const node of nodes) step(addressOf("acceptor", node), { kind: "Accepted", ballot, slot });
    },
  })),
};

const votesAcrossBallots: Exhibit = {
  name: "votes-across-ballots",
  title: "A learner adds the votes for a slot without comparing their ballots",
  story:
    "One acceptor has voted for A in ballot 1 and another for B in ballot 2. These are two votes of three, but no " +
    "value is chosen. A learner that keeps one set of voters for each slot, without the ballot, delivers the value " +
    "that arrived last. A Raft in Rust counted `votes += 1` without comparing terms in the same way.",
  source: "eatonphil/raft-rs issue 3; Paxos Made Simple §2.3",
  simulation: multiWithLearner(() => ({
    step(from, message, step) {
      const vote = message.kind === "Accepted" || message.kind === "AcceptedValue";
      step(from, vote ? { ...message, ballot: 1 } : message);
    },
  })),
};

const unverifiedCommit: Exhibit = {
  name: "unverified-commit",
  title: "A learner applies a leader's commit point to any value that it has in that slot",
  story:
    "The commit point describes the leader's own log. Followers of Copycat applied it to entries of an older term " +
    "that they still had, and Microsoft's CCF applied it to entries that the request had not verified. Raft uses the " +
    "smaller of the commit index and the last entry that the same message has matched. Here, a value counts only if " +
    "the node's own acceptor accepted it in the ballot of this leader.",
  source: "atomix/copycat issue 265; microsoft/CCF pull request 8172",
  simulation: multiWithLearner((status, { nodes }) => {
    const held = new Map<multi.Slot, Ballot>();
    return {
      step(from, message, step) {
        if (message.kind === "AcceptedValue") held.set(message.slot, message.ballot);
        step(from, message);
        if (message.kind !== "Heartbeat") return;
        for (let slot = Number(status().delivered) + 1; slot <= message.commitPoint; slot++) {
          const ballot = held.get(slot);
          if (ballot === undefined) return;
          for (const node of nodes) step(addressOf("acceptor", node), { kind: "Accepted", ballot, slot });
        }
      },
    };
  }),
  options,
};

const outOfOrder: Exhibit = {
  name: "delivered-out-of-order",
  title: "A learner delivers several values in the wrong order",
  story:
    "In cubefs, a new leader recovered committed entries while an older task was still applying others, so entries " +
    "with greater indexes were applied first. Multi-Paxos may decide slots in any order, but a replicated state " +
    "machine must apply them in one order. This learner reverses the values that it learns at the same time.",
  source: "cubefs/cubefs pull request 4060; Paxos Made Simple §3",
  simulation: multiWithLearner(() => ({
    output: (out) => {
      out.deliver.reverse();
    },
  })),
  violation: /^delivery:/,
};

const deliveredTwice: Exhibit = {
  name: "delivered-twice",
  title: "A learner delivers a value again when it learns the value a second time",
  story:
    "After a restart, qdrant applied its committed entries again, because its Raft library returned all of them, " +
    "which its developers had not expected. A learner hears about a slot many times: from votes, commit points and " +
    "logs. If it delivers the value each time, commands run twice, unless the state machine counts slots as well.",
  source: "qdrant/qdrant pull request 715; Paxos Made Simple §3",
  simulation: multiWithLearner(() => {
    let last: ChosenDelivery | undefined;
    return {
      step(from, message, step, out) {
        // The log repeats a slot that was delivered just now.
        if (message.kind === "Chosen" && last !== undefined && message.from <= last.slot) out.deliver.push(last);
        step(from, message);
      },
      output(out) {
        for (const delivery of out.deliver) if (delivery.kind === "chosen") last = delivery;
      },
    };
  }),
};

const gapSkipped: Exhibit = {
  name: "gap-skipped",
  title: "A learner skips slots that it could not get",
  story:
    "In ZooKeeper, a leader sent a follower the transactions from its log and then those from memory. It did not " +
    "notice that the log ended before the part in memory began, and the follower continued without the transactions " +
    "in between. In this exhibit an answer of an acceptor is lost. The learner does not ask again, and treats the " +
    "next answer as the continuation.",
  source: "ZOOKEEPER-2418, apache/zookeeper pull request 972",
  simulation: multiWithLearner((status) => ({
    output(out) {
      rewrite(out.send, ({ to, message }) => {
        if (message.kind !== "CatchUp") return { to, message };
        return { to, message: { ...message, from: message.from + 1 } };
      });
    },
    step(from, message, step) {
      if (message.kind !== "Chosen" || message.values.length === 0) return step(from, message);
      step(from, { ...message, from: Number(status().delivered) + 1 });
    },
  })),
};

export const learnerExhibits: readonly Exhibit[] = [
  minorityLearned,
  votesAcrossBallots,
  unverifiedCommit,
  outOfOrder,
  deliveredTwice,
  gapSkipped,
];
