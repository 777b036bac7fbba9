/**
 * Exhibits: proposers that are careless with their numbers.
 */
import { addressOf, nextBallot, unchanged, type Address, type Ballot } from "@synod/protocol/internal";
import * as multi from "@synod/protocol/multi";
import { PatchedRole, rewrite } from "@synod/stage/internal";
import { basicWithProposer } from "../parts/basic.ts";
import type { Exhibit } from "../exhibit.ts";
import { multiWith, multiWithProposer } from "../parts/multi.ts";

const ballotReused: Exhibit = {
  name: "ballot-reused",
  title: "A proposer starts with its first ballot again after each restart",
  story:
    "A proposer must never use the same number twice, so it must remember the highest number that it has used (§2.5). " +
    "A user of phxpaxos, whose proposer stores nothing, described the failure: the proposer restarts and prepares " +
    "ballot 1 again, and late answers to its first attempt complete the quorum. In phxpaxos, the acceptor on the same " +
    "node prevents this, because it tells the proposer where to start. Acceptors on other nodes do not.",
  source: "Tencent/phxpaxos issue 145; Paxos Made Simple §2.5",
  simulation: multiWithProposer(() => ({
    restores: () => false,
    // It does not learn ballots from acceptors either.
    step(from, message, step) {
      step(from, message.kind === "ProbeReply" ? { ...message, promised: 0 } : message);
    },
  })),
};

const sameIdentity: Exhibit = {
  name: "same-identity",
  title: "All proposers use the number of node 1, so they use the same ballots",
  story:
    "Other nodes cannot distinguish two servers with the same identity. A Puppet module once gave every ZooKeeper " +
    "server the id 1, and an unexplained failure of an assertion in LogCabin was caused by two nodes with one id. " +
    "Ballots are unique only because each proposer has its own set of numbers. With a common set, a promise to one " +
    "proposer is also a promise to the other, and two values are proposed under one number.",
  source: "logcabin/logcabin issue 195; deric/puppet-zookeeper issue 127; Paxos Made Simple §2.5",
  simulation: multiWith({
    proposer: (configuration, node, random, clock) =>
      new PatchedRole(new multi.Proposer(configuration, 1, random, { clock }), () => ({
        // Otherwise, it would receive its own heartbeats, and follow itself.
        output: (out) => rewrite(out.send, (each) => (each.to === addressOf("proposer", node) ? undefined : each)),
      })),
  }),
};

const ballotRaisedInPlace: Exhibit = {
  name: "ballot-raised-in-place",
  title: "A refused leader continues with a higher ballot, without a new phase 1",
  story:
    "A refusal contains the ballot that prevented the proposal. It is tempting to choose a higher ballot and send the " +
    "proposal again, because acceptors then accept it. But their promises were for the old ballot, and the leader " +
    "does not learn which values another leader has chosen in the meantime.",
  source: "Paxos Made Simple §2.2: phase 2 follows answers to a Prepare of the same number",
  simulation: multiWithProposer((status, { identities }, node) => {
    let led: Ballot = 0;
    let raised: Ballot = 0;
    return {
      status: () => ({ ballot: Math.max(raised, Number(status().ballot)) }),
      step(from, message, step, out) {
        const leading = status().state === "leading";
        if (leading && message.kind === "Rejected" && (message.ballot === led || message.ballot === raised)) {
          // A refusal can arrive again when the ballot is already higher.
          if (message.promised <= raised) return;
          raised = nextBallot(message.promised, node, identities);
          out.persist.push({ kind: "Prepare", ballot: raised, from: 0 });
          return;
        }
        const answer = message.kind === "Accepted" || message.kind === "HeartbeatAck";
        if (answer && raised > 0 && message.ballot === raised) step(from, { ...message, ballot: led });
        else step(from, message);
      },
      output(out) {
        rewrite(out.send, ({ to, message }) => {
          if (message.kind !== "Accept" && message.kind !== "Heartbeat") return { to, message };
          if (message.ballot !== led) {
            led = message.ballot;
            raised = 0;
          }
          if (raised <= led) return { to, message };
          // The only bug is the missing phase 1: the ballot is its own, and on its disk.
          out.sendAfterPersist.push({ to, message: { ...message, ballot: raised } });
          return undefined;
        });
      },
    };
  }),
  violation: /^p2c:/,
};

const refusalCounted: Exhibit = {
  name: "refusal-counted",
  title: "A proposer counts refusals as answers to its Prepare",
  story:
    "The code counts every answer and ignores the field that says whether the acceptor agreed. An acceptor refuses " +
    "because it has promised a higher ballot, and it may have voted in that ballot. A proposer that counts the " +
    "refusal as a promise without votes leads without a quorum.",
  source: "Paxos Made Simple §2.2, phase 1(b)",
  simulation: multiWithProposer((status) => {
    const asked = new Map<Address, multi.Slot>();
    return {
      step(from, message, step) {
        if (message.kind !== "Rejected" || status().state !== "preparing") return step(from, message);
        const promise = { ballot: message.ballot, from: asked.get(from) ?? 0, chosenThrough: 0, accepted: [], next: 0 };
        step(from, { kind: "Promised", ...promise, memberships: unchanged, missingThrough: 0 });
      },
      output(out) {
        for (const { to, message } of [...out.send, ...out.sendAfterPersist]) {
          if (message.kind === "Prepare") asked.set(to, message.from);
        }
      },
    };
  }),
};

const stalePromiseCounted: Exhibit = {
  name: "stale-promise-counted",
  title: "A proposer counts late answers to an older Prepare for its current Prepare",
  story:
    "MyPaxos does not compare the ballot in a PrepareResponse with the ballot that it is preparing. The answer to " +
    "ballot 1 arrives while the proposer prepares ballot 3, and completes its quorum. But the acceptor has promised " +
    "nothing for ballot 3, and its answer contains the votes that it had before a value was chosen in ballot 2.",
  source: "luohaha/MyPaxos issue 18; Paxos Made Simple §2.2, phase 2(a): responses to its Prepare numbered n",
  simulation: basicWithProposer((status) => ({
    step(from, message, step) {
      step(from, message.kind === "Promised" ? { ...message, ballot: Number(status().ballot) } : message);
    },
  })),
  options: { nodes: 3, faults: ["delay", "reordering"] },
};

export const ballotExhibits: readonly Exhibit[] = [
  ballotReused,
  sameIdentity,
  ballotRaisedInPlace,
  refusalCounted,
  stalePromiseCounted,
];
