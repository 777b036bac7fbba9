/**
 * Exhibits: proposers that propose values that P2c forbids (*Paxos Made Simple* §2.2). A proposer may choose freely
 * only if no acceptor of a phase 1 quorum has accepted anything.
 */
import { nodeOf, type Value } from "@synod/protocol";
import type * as multi from "@synod/protocol/multi";
import { rewrite } from "@synod/stage/internal";
import type { Exhibit } from "../exhibit.ts";
import { multiWithProposer, type NewMultiPatch } from "../parts/multi.ts";

/** Changes how a proposer reads the report of an acceptor. */
function reading(read: (promise: multi.Promised, acceptor: number, node: number) => multi.Promised): NewMultiPatch {
  return (_status, _configuration, node) => ({
    step(from, message, step) {
      step(from, message.kind === "Promised" ? read(message, nodeOf(from), node) : message);
    },
  });
}

/** Above all ballots of a run, so that a mirrored one is a ballot still. */
const mirror = 2 ** 50;

const lowestValue: Exhibit = {
  name: "lowest-value",
  title: "A proposer uses the value of the lowest-numbered proposal that it was told",
  story:
    "Rule P2c requires the value of the highest-numbered proposal that the quorum reports, because only this value " +
    "can have been chosen. Older values are left over from leaders that failed. In this exhibit the comparison is " +
    "reversed. While all acceptors report the same value, nothing goes wrong, so the bug needs two failed leaders and " +
    "a third one.",
  source: "Paxos Made Simple §2.2, P2c",
  simulation: multiWithProposer(
    reading((promise) => ({
      ...promise,
      accepted: promise.accepted.map((proposal) => ({ ...proposal, ballot: mirror - proposal.ballot })),
    })),
  ),
  options: { nodes: 5, faults: ["flapping"] },
};

const valueOfAnotherSlot: Exhibit = {
  name: "value-of-another-slot",
  title: "A proposer uses the position of a proposal in the answer as its slot",
  story:
    "An acceptor reports the values that it has accepted from a slot on, and some slots may be empty. A leader that " +
    "assigns the values to consecutive slots is right up to the first empty slot, and afterwards proposes the value " +
    "of a later slot. The library rafter made a similar mistake: it stored an entry that replaced another one under " +
    "an index that was too high by one.",
  source: "andrewjstone/rafter pull request 34; Paxos Made Simple §3",
  simulation: multiWithProposer(
    reading((promise) => ({
      ...promise,
      accepted: promise.accepted.map((proposal, index) => ({ ...proposal, slot: promise.from + index })),
    })),
  ),
};

const ownLogTrusted: Exhibit = {
  name: "own-log-trusted",
  title: "A new leader uses the log of its own acceptor, and only counts the other answers",
  story:
    "In Raft and ZooKeeper, the leader's own log is complete, because only the server with the most complete log can " +
    "be elected. ZooKeeper 3.9.3 lost data when a leader whose log lacked committed entries sent this log to others. " +
    "In Paxos any node can lead, because phase 1 collects the values that other acceptors have accepted. A leader " +
    "that ignores their answers loses the values that its own acceptor has missed.",
  source: "ZOOKEEPER-4925; Ongaro and Ousterhout 2014, §5.4.1: election restriction",
  simulation: multiWithProposer(
    reading((promise, acceptor, node) => (acceptor === node ? promise : { ...promise, accepted: [] })),
  ),
  violation: /^p2c:/,
};

const gapFilledBlindly: Exhibit = {
  name: "gap-filled-blindly",
  title: "A new leader fills all slots below the last one with no-ops, without checking them",
  story:
    "A new leader fills empty slots with no-ops, so that later commands can run (§3: commands 135 to 137). A slot is " +
    "empty only if a whole phase 1 quorum reports no value for it. This leader treats every slot below the highest " +
    "reported one as empty, and replaces commands that clients were told are done.",
  source: "Paxos Made Simple §3: the gap of commands 135 to 137",
  simulation: multiWithProposer(reading((promise) => ({ ...promise, accepted: promise.accepted.slice(-1) }))),
};

const reportsForgotten: Exhibit = {
  name: "reports-forgotten",
  title: "A proposer that prepares again proposes its own values instead of the reported ones",
  story:
    "A refused proposer tries a higher ballot. It is tempting to continue with the values of the first attempt, " +
    "because phase 1 is already done. But the answers to the new Prepare decide which values are allowed: another " +
    "leader may have chosen values in the meantime, which the first attempt could not know.",
  source: "Paxos Made Simple §2.2, phase 2(a), and §2.5",
  simulation: multiWithProposer(() => {
    let first = 0;
    return {
      step(from, message, step) {
        if (message.kind !== "Promised") return step(from, message);
        if (first === 0) first = message.ballot;
        step(from, message.ballot === first ? message : { ...message, accepted: [] });
      },
    };
  }),
};

const secondValueInABallot: Exhibit = {
  name: "second-value-in-a-ballot",
  title: "A leader that repeats a proposal puts its newest value into it",
  story:
    "A ballot has only one value for each slot; the proof relies on this. A leader that gets no answer must repeat " +
    "the same proposal. If it creates the message again from its current state, acceptors vote for two values in one " +
    "ballot, and learners add these votes because their ballots are equal.",
  source: "Paxos Made Simple §2.2: different proposals have different numbers",
  simulation: multiWithProposer(() => {
    let newest: Value | undefined;
    let highest = 0;
    return {
      output(out) {
        rewrite(out.send, ({ to, message }) => {
          if (message.kind !== "Accept") return { to, message };
          if (message.slot >= highest) {
            newest = message.value;
            highest = message.slot;
          }
          return { to, message: { ...message, value: newest ?? message.value } };
        });
      },
    };
  }),
};

export const valueExhibits: readonly Exhibit[] = [
  lowestValue,
  valueOfAnotherSlot,
  ownLogTrusted,
  gapFilledBlindly,
  reportsForgotten,
  secondValueInABallot,
];
