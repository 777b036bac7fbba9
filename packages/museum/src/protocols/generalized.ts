/**
 * Exhibits: histories of commands that are grown, cut or chosen wrongly (*Generalized Consensus and Paxos*, 2005).
 */
import { addressOf, nodeOf, type Envelope } from "@synod/protocol";
import * as generalized from "@synod/protocol/generalized";
import { PatchedRole, rewrite } from "@synod/stage/internal";
import type { Exhibit } from "../exhibit.ts";
import {
  generalizedWith,
  generalizedWithAcceptor,
  generalizedWithLearner,
  generalizedWithProposer,
} from "../parts/generalized.ts";

const paper = "L. Lamport, Generalized Consensus and Paxos, 2005";
const options = { nodes: 4, faults: ["partition", "loss", "delay"] };

/** The first collision makes the next ballot a classic one. */
const impatient: generalized.FallBack = { windowCommands: 32, mostCollisions: 0, classicTicks: 50 };

/** The kind of an entry is the byte after its size: see `entries.ts` of @synod/replica. */
const isRead = (command: Uint8Array): boolean => command[4] === 2;

const readsCommute: Exhibit = {
  name: "reads-commute",
  title: "A write and a read of the same key count as commands whose order does not matter",
  story:
    "Replicas may apply commands in different orders if the commands do not interfere. A read changes nothing, so it " +
    "seems to interfere with no command: the state is the same in both orders. But the answer is not. A learner that " +
    "applies the read first returns a value that was overwritten before the client asked.",
  source: `${paper}, on command histories: commands interfere also when the order matters to an output`,
  simulation: generalizedWith({
    interference: (interferes) => (one, other) => !isRead(one) && !isRead(other) && interferes(one, other),
  }),
};

const learnedFromOne: Exhibit = {
  name: "history-without-quorum",
  title: "A learner learns every command that any acceptor reports, without a quorum",
  story:
    "A learner receives growing histories, and all of them are compatible, so their least upper bound looks like the " +
    "result. But only commands that a whole quorum has are chosen: the greatest lower bound of the histories of a " +
    "quorum. The other commands may be chosen in another order, or never. This learner counts each vote as the vote " +
    "of all acceptors.",
  source: `${paper}, the learner's action`,
  simulation: generalizedWithLearner((_status, { nodes }) => ({
    step(from, message, step) {
      step(from, message);
      if (message.kind !== "Accepted") return;
      for (const node of nodes) if (node !== nodeOf(from)) step(addressOf("acceptor", node), message);
    },
  })),
};

type Report = generalized.InstanceReport;

/** Returns the longer of two reports about an instance. */
function longer(one: Report, other: Report): Report {
  const more = other.ballot > one.ballot || (other.ballot === one.ballot && other.history.length > one.history.length);
  return more ? other : one;
}

const longestIsSafe: Exhibit = {
  name: "longest-history-is-safe",
  title: "A leader starts its ballot with the longest history that was reported",
  story:
    "In Raft, the longest log of the last term contains all committed entries. In a fast ballot, acceptors extend " +
    "their histories independently. The longest history may contain two commands in the opposite order to the quorum " +
    "that has chosen them. The rule ProvedSafe defines a safe history, and considers the common part of each possible " +
    "quorum.",
  source: `${paper}, ProvedSafe; D. Ongaro, Consensus: Bridging Theory and Practice, 2014, §3.6`,
  simulation: generalizedWithProposer((_status, { quorums }) => {
    let promises: { readonly from: number; readonly message: generalized.Promised }[] = [];
    return {
      step(from, message, step) {
        if (message.kind !== "Promised") return step(from, message);
        promises = promises.filter((held) => held.message.ballot === message.ballot && held.from !== from);
        promises.push({ from, message });
        if (promises.length < quorums.phase1) return;
        const longest = new Map<number, Report>();
        for (const report of promises.flatMap((held) => held.message.accepted)) {
          longest.set(report.slot, longer(longest.get(report.slot) ?? report, report));
        }
        for (const held of promises) step(held.from, { ...held.message, accepted: [...longest.values()] });
      },
    };
  }),
};

const historyReplaced: Exhibit = {
  name: "history-replaced",
  title: "An acceptor replaces the commands that it added earlier by a new command",
  story:
    "In Paxos, an acceptor has one value for each slot, and a new value replaces it. In a fast ballot of Generalized " +
    "Paxos, a vote is a history that may only grow, because its earlier part may already be chosen. This acceptor " +
    "starts each time from the history with which the ballot began.",
  source: `${paper}, phase 2b of a fast ballot: the new c-struct extends the one that was accepted`,
  simulation: generalizedWithAcceptor(() => {
    let begun: generalized.Accept | undefined;
    const replacing = <Item extends generalized.Message>(message: Item): Item =>
      message.kind === "Accepted" && message.ballot === begun?.ballot && message.commands.length > 0
        ? { ...message, from: begun.history.length }
        : message;
    return {
      step(from, message, step) {
        if (message.kind === "Accept") begun = message;
        step(from, message);
      },
      output(out) {
        rewrite(out.persist, replacing);
        rewrite(out.sendAfterPersist, ({ to, message }) => ({ to, message: replacing(message) }));
      },
    };
  }),
};

const reportCut: Exhibit = {
  name: "report-of-what-it-began-with",
  title: "An acceptor reports the history with which a ballot began, without the commands that it added later",
  story:
    "The leader's message contains the first part of the history, and clients have added further commands one by one. " +
    "A promise that contains only the first part omits commands that were learned and answered, so the next ballot " +
    "starts without them.",
  source: `${paper}, phase 1b`,
  simulation: generalizedWithAcceptor(() => {
    const begun = new Map<number, number>();
    return {
      step(from, message, step) {
        if (message.kind === "Accept") begun.set(message.slot, message.history.length);
        step(from, message);
      },
      output(out) {
        rewrite(out.sendAfterPersist, ({ to, message }): Envelope<generalized.Message> => {
          if (message.kind !== "Promised") return { to, message };
          const accepted = message.accepted.map((report) => ({
            ...report,
            history: report.history.slice(0, begun.get(report.slot) ?? 0),
          }));
          return { to, message: { ...message, accepted } };
        });
      },
    };
  }),
};

const votesUnsynced: Exhibit = {
  name: "addition-told-before-the-sync",
  title: "An acceptor reports an added command before it is on its disk",
  story:
    "The purpose of a fast ballot is to save time, and the sync takes most of it. But the vote counts as soon as the " +
    "acceptor reports it. After a power failure, the acceptor reports fewer commands than learners have counted, and " +
    "an answered command is lost.",
  source: `${paper}; Paxos Made Simple §2.5 on stable storage`,
  simulation: generalizedWithAcceptor(() => ({
    output(out) {
      const early = out.sendAfterPersist.filter(({ message }) => message.kind === "Accepted");
      rewrite(out.sendAfterPersist, (envelope) => (early.includes(envelope) ? undefined : envelope));
      out.send.push(...early);
    },
  })),
};

const majorityIsFast: Exhibit = {
  name: "majority-for-a-fast-ballot",
  title: "A majority is a quorum of a fast ballot",
  story:
    "Paxos needs quorums that share a member, as two majorities do. In a fast ballot, two majorities can each have " +
    "another order of two commands, except for the member that they share. A third majority without this member " +
    "cannot tell which order was chosen, so its leader has no safe history, and the log stops. Any two fast quorums must have a common member in every quorum that " +
    "answers a Prepare.",
  source: `${paper}, the quorum requirement; L. Lamport, Fast Paxos, 2006, §3`,
  simulation: generalizedWith({
    configuration: (configuration) => ({ ...configuration, quorums: { acceptors: 5, phase1: 3, phase2: 3 } }),
  }),
  options: { ...options, nodes: 5 },
};

const snapshotWithin: Exhibit = {
  name: "snapshot-within-an-instance",
  title: "A replica makes a snapshot while other replicas may have applied other commands",
  story:
    "Two replicas of an ordinary log are equal after the same number of commands, so a snapshot is possible at any " +
    "time. In Generalized Paxos, replicas are equal only where an instance ends. In between, the number of commands " +
    "does not say which commands a snapshot contains. A replica that continues from such a snapshot runs one command " +
    "twice and skips another.",
  source: `${paper}: learned c-structs are compatible, and need not be equal`,
  simulation: generalizedWithLearner(() => ({
    output(out) {
      rewrite(out.deliver, (delivery) => (delivery.kind === "chosen" ? { ...delivery, settled: true } : delivery));
    },
  })),
};

const orderedAnew: Exhibit = {
  name: "classic-ballot-orders-anew",
  title: "A leader that returns to a classic ballot also changes the order of commands that were accepted before",
  story:
    "After too many collisions, the leader decides the order. It knows all commands that the acceptors have, and " +
    "seems to be free to order them. But a classic ballot continues the same history. A fast quorum may already have " +
    "chosen some commands in a certain order, and learners have answered clients accordingly.",
  source: `${paper}, ProvedSafe: what any ballot begins with, classic or fast`,
  simulation: generalizedWith({
    configuration: (configuration) => ({ ...configuration, fallBack: impatient }),
    proposer: (configuration, interference, node, random) =>
      new PatchedRole(new generalized.Proposer(configuration, interference, node, random), () => ({
        output(out) {
          rewrite(out.send, ({ to, message }) => ({
            to,
            message:
              message.kind === "Accept" && message.isClassic
                ? { ...message, history: message.history.toReversed().filter(({ command }) => command.length > 0) }
                : message,
          }));
        },
      })),
  }),
};

const endBehindMore: Exhibit = {
  name: "checkpoint-behind-whatever-there-is",
  title: "An acceptor ends an instance after commands that the leader does not know",
  story:
    "A checkpoint ends an instance, so an acceptor could simply add it after all its commands. But an acceptor " +
    "regards an instance as chosen if it has ended it in the ballot that the leader names. Its log then also contains " +
    "commands that only this acceptor received, and it sends them as chosen to learners that are behind.",
  source: `${paper}: a command that interferes with all others has the same ones before it wherever it is chosen`,
  simulation: generalizedWithAcceptor((status) => ({
    step(from, message, step) {
      if (message.kind !== "Append" || message.commands[0]?.command.length !== 0) return step(from, message);
      const held = Number(status().highestSlot) - message.slot + 1;
      step(from, { ...message, from: Math.max(message.from, held) });
    },
  })),
  options: { nodes: 4, faults: ["crowding", "delay", "loss"] },
};

export const historyExhibits: readonly Exhibit[] = [
  readsCommute,
  learnedFromOne,
  longestIsSafe,
  historyReplaced,
  reportCut,
  votesUnsynced,
  majorityIsFast,
  snapshotWithin,
  orderedAnew,
  endBehindMore,
];
