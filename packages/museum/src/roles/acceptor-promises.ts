/** Exhibits: acceptors that misunderstand the meaning of a promise. */
import { addressOf, type Address, type Ballot, type RoleStatus } from "@synod/protocol";
import type * as multi from "@synod/protocol/internal/multi";
import { rewrite } from "@synod/stage/internal";
import type { Exhibit } from "../exhibit.ts";
import { multiWithAcceptor } from "../parts/multi.ts";

/** Takes a proposal that the real acceptor would refuse: on disk, and then the votes. */
function acceptAnyway(from: Address, accept: multi.Accept, node: number, out: multi.Output): void {
  const { ballot, slot, commitPoint, value } = accept;
  out.persist.push(accept);
  out.sendAfterPersist.push(
    { to: from, message: { kind: "Accepted", ballot, slot } },
    { to: addressOf("learner", node), message: { kind: "AcceptedValue", ballot, slot, commitPoint, value } },
  );
}

function promisedBallot(status: () => RoleStatus): Ballot {
  return status().ballot ?? 0;
}

const promiseBroken: Exhibit = {
  name: "promise-broken",
  title: "An acceptor compares ballots only in a Prepare, and accepts every proposal",
  story:
    "Rule P1a says that an acceptor accepts a proposal if and only if it has not answered a Prepare with a greater " +
    "number. The rule is easy to forget, because two leaders are rarely active at once. When an old leader returns " +
    "that does not know its successor, it still gets its quorum, for a slot that the new leader was told is empty.",
  source: "Paxos Made Simple §2.2, P1a",
  simulation: multiWithAcceptor((status, _configuration, node) => ({
    step(from, message, step, out) {
      if (message.kind === "Accept" && message.ballot < promisedBallot(status)) acceptAnyway(from, message, node, out);
      else step(from, message);
    },
  })),
};

const voteIsNoPromise: Exhibit = {
  name: "vote-is-no-promise",
  title: "An acceptor that votes in a ballot does not raise its promise to that ballot",
  story:
    "In the text of Paxos Made Simple, an acceptor compares a proposal only with the Prepares that it has answered, " +
    "and a leader may send its proposal to acceptors that have not answered its Prepare. Together, these allow an " +
    "acceptor to vote in ballot 3 and afterwards in ballot 2, which can replace a chosen value. Readers have found " +
    "this problem for years, and checked implementations such as Cassandra's for it. A vote in a ballot must count as " +
    "a promise.",
  source:
    "M. Brooker, The Bug in Paxos Made Simple, 2021; stackoverflow.com/questions/29880949; apache/cassandra pull request 1327",
  simulation: multiWithAcceptor((status, _configuration, node) => {
    let prepared: Ballot = 0;
    /** The votes that have replaced those of higher ballots. */
    const lower = new Map<multi.Slot, multi.Accept>();
    return {
      status: () => ({ ballot: prepared }),
      step(from, message, step, out) {
        if (message.kind === "Prepare") prepared = Math.max(prepared, message.ballot);
        const below = message.kind === "Accept" && message.ballot < promisedBallot(status);
        if (!below || message.ballot < prepared) return step(from, message);
        lower.set(message.slot, message);
        acceptAnyway(from, message, node, out);
      },
      output(out) {
        for (const entry of out.persist) if (entry.kind === "Accept") lower.delete(entry.slot);
        rewrite(out.sendAfterPersist, ({ to, message }) => {
          if (message.kind !== "Promised") return { to, message };
          const accepted = message.accepted.map((vote) => {
            const { slot, ballot, value } = lower.get(vote.slot) ?? vote;
            return { slot, ballot, value };
          });
          return { to, message: { ...message, accepted } };
        });
      },
      restores(entry) {
        if (entry.kind === "Prepare") prepared = Math.max(prepared, entry.ballot);
        return true;
      },
    };
  }),
  options: { nodes: 5, faults: ["pause", "clog", "loss"] },
};

const equalBallotRefused: Exhibit = {
  name: "equal-ballot-refused",
  title: "An acceptor refuses a proposal with the same ballot that it has promised",
  story:
    "Must an acceptor compare with `>` or with `>=`? Users of phxpaxos have asked why it accepts an equal number. An " +
    "acceptor that promised ballot n must accept proposals of ballot n, because the Prepare asked for exactly this. " +
    "With the wrong comparison, phase 1 succeeds and phase 2 never does. No wrong value is chosen, so only a check of " +
    "progress finds the bug.",
  source: "Tencent/phxpaxos issue 34; Paxos Made Simple §2.2, P1a",
  simulation: multiWithAcceptor((status) => ({
    step(from, message, step, out) {
      const promised = promisedBallot(status);
      if (message.kind === "Accept" && message.ballot === promised) {
        out.send.push({ to: from, message: { kind: "Rejected", ballot: message.ballot, promised } });
      } else step(from, message);
    },
  })),
};

const prepareForOneSlot: Exhibit = {
  name: "prepare-for-one-slot",
  title: "An acceptor answers a Prepare for one slot, and the leader uses the answer for all slots",
  story:
    "In Multi-Paxos, a Prepare covers infinitely many instances at once, so its answer must report every slot in " +
    "which the acceptor has accepted a value (§3). Here, code for a single decree answers the question: it reports " +
    "only the slot that the Prepare names. The leader believes that the other slots are empty, and proposes its own " +
    "values in slots that are already chosen.",
  source: "Paxos Made Simple §3: phase 1 for infinitely many instances",
  simulation: multiWithAcceptor(() => ({
    output(out) {
      rewrite(out.sendAfterPersist, ({ to, message }) => {
        if (message.kind !== "Promised") return { to, message };
        const accepted = message.accepted.filter(({ slot }) => slot === message.from);
        return { to, message: { ...message, accepted, next: 0 } };
      });
    },
  })),
};

const acceptedTakenForChosen: Exhibit = {
  name: "accepted-taken-for-chosen",
  title: "An acceptor sends everything that it has accepted to a learner that is behind",
  story:
    "An accepted value is a vote, not a decision. Jepsen found that early builds of Redis-Raft returned data of " +
    "aborted writes, and lost updates when the cluster was split. If an acceptor sends the end of its log to a " +
    "learner, the learner applies values that may never be chosen. A later leader can choose other values in these " +
    "slots, and the replicas differ.",
  source: "Jepsen, Redis-Raft 1b3fbf6, 2020; Paxos Made Simple §2.3",
  simulation: multiWithAcceptor(() => {
    const accepted = new Map<multi.Slot, multi.Accept>();
    return {
      output(out) {
        for (const entry of out.persist) if (entry.kind === "Accept") accepted.set(entry.slot, entry);
        rewrite(out.send, ({ to, message }) => {
          if (message.kind !== "Chosen") return { to, message };
          const values = [...message.values];
          for (let next = accepted.get(message.from + values.length); next !== undefined;) {
            values.push({ value: next.value });
            next = accepted.get(message.from + values.length);
          }
          return { to, message: { ...message, values } };
        });
      },
    };
  }),
};

export const promiseExhibits: readonly Exhibit[] = [
  promiseBroken,
  voteIsNoPromise,
  equalBallotRefused,
  prepareForOneSlot,
  acceptedTakenForChosen,
];
