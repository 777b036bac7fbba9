/**
 * Exhibits: leaders and acceptors of Fast Paxos that put a value where another may have been chosen.
 */
import { addressOf, sameValue, type Ballot, type Value } from "@synod/protocol/internal";
import * as fast from "@synod/protocol/internal/fast";
import { rewrite } from "@synod/stage/internal";
import type { Exhibit } from "../exhibit.ts";
import { fastWithAcceptor, fastWithProposer } from "../parts/fast.ts";
import { SeenVotes } from "./fast-quorums.ts";

const classicRule: Exhibit = {
  name: "classic-rule-for-fast-votes",
  title: "A new leader proposes any value of the highest reported ballot",
  story:
    'Paxos tells a leader to propose "the value" of the highest-numbered proposal that the quorum reports. In a fast ' +
    "ballot, acceptors may report two values, and only one of them can have been chosen: the one for which all " +
    "reporting members of some fast quorum have voted. A leader that uses the value reported first may replace the " +
    "winning three votes by one losing vote.",
  source: "Lamport, Fast Paxos 2006, §3: the rule for picking a value, condition O4",
  simulation: fastWithProposer(() => {
    let preparing: Ballot = 0;
    let reported = new Map<fast.Slot, fast.SlotProposal>();
    return {
      step(from, message, step) {
        if (message.kind === "Promised") {
          if (message.ballot !== preparing) {
            preparing = message.ballot;
            reported = new Map<fast.Slot, fast.SlotProposal>();
          }
          for (const proposal of message.accepted) {
            const before = reported.get(proposal.slot);
            if (before === undefined || proposal.ballot > before.ballot) reported.set(proposal.slot, proposal);
          }
        }
        step(from, message);
      },
      output(out) {
        rewrite(out.send, ({ to, message }) => {
          if (message.kind !== "Accept" || message.ballot !== preparing) return { to, message };
          const value = reported.get(message.slot)?.value ?? message.value;
          return { to, message: { ...message, value } };
        });
      },
    };
  }),
};

const recoveryTooEarly: Exhibit = {
  name: "recovery-too-early",
  title: "The leader starts to recover from a collision as soon as it sees two values",
  story:
    "Two values in one slot look like a collision, and a fast recovery seems good. But three of four acceptors may " +
    "still have voted for the same value, and their votes are only late. There is a collision only if no value can " +
    "reach a quorum, whatever the missing votes are. The votes can also replace phase 1 only if they come from a " +
    "quorum. A leader that uses the first two votes may propose the wrong value.",
  source: "Lamport, Fast Paxos 2006, §3: collision recovery; the value must be picked by the rule of phase 2a",
  simulation: fastWithProposer((_status, { nodes }) => {
    const votes = new SeenVotes();
    return {
      step(from, message, step, out) {
        if (message.kind === "Accepted" && fast.isFast(message.ballot) && !fast.isFast(message.ballot + 1)) {
          const { ballot, slot, value, chosenThrough } = message;
          const other = votes.add(ballot, slot, value);
          for (const node of other === undefined ? [] : nodes) {
            const accept: fast.Accept = { kind: "Accept", ballot: ballot + 1, slot, commitPoint: chosenThrough, value };
            out.send.push({ to: addressOf("acceptor", node), message: accept });
          }
        }
        step(from, message);
      },
    };
  }),
};

const anyTooEarly: Exhibit = {
  name: "any-too-early",
  title: "A new leader opens all slots to clients before it has finished the slots in doubt",
  story:
    "Phase 1 reports votes for some slots after the last slot that is known to be chosen. The leader must finish each " +
    "of these slots with the value that may have been chosen, and may send Any only for the slots after them. If it " +
    "sends Any for all of them, acceptors that do not know a chosen value vote for a client's request in the same " +
    "slot.",
  source: "Lamport, Fast Paxos 2006, §3: Any may be sent only when every value is safe in the round",
  simulation: fastWithProposer(() => {
    let chosenThrough = 0;
    return {
      step(from, message, step) {
        if (message.kind === "Promised") chosenThrough = message.chosenThrough;
        step(from, message);
      },
      output(out) {
        rewrite(out.send, ({ to, message }) =>
          message.kind === "Any"
            ? { to, message: { ...message, from: Math.min(message.from, chosenThrough + 1) } }
            : { to, message },
        );
      },
    };
  }),
};

const votesTwice: Exhibit = {
  name: "second-vote-in-a-fast-ballot",
  title: "An acceptor that has voted for a client's request votes again for the leader's proposal in the same ballot",
  story:
    "In a classic ballot, a repeated Accept has the same value, so a second vote is harmless. In a fast ballot, the " +
    "acceptor may have voted for a client's request, while the leader sends the value that other acceptors voted for. " +
    "An acceptor that follows the leader counts for two values of one ballot, and both can reach a quorum.",
  source: "Lamport, Fast Paxos 2006, §2 and §3: an acceptor votes for at most one value in a round",
  simulation: fastWithAcceptor((_status, { nodes }) => {
    const voted = new Map<string, Value>();
    return {
      step(from, message, step, out) {
        const before = message.kind === "Accept" ? voted.get(`${message.ballot}/${message.slot}`) : undefined;
        if (message.kind === "Accept" && before !== undefined && !sameValue(before, message.value)) {
          const { ballot, slot, value } = message;
          const vote: fast.Accepted = { kind: "Accepted", ballot, slot, chosenThrough: 0, value };
          out.persist.push(vote);
          out.sendAfterPersist.push({ to: from, message: vote });
          for (const node of nodes) out.sendAfterPersist.push({ to: addressOf("learner", node), message: vote });
        }
        step(from, message);
      },
      output(out) {
        for (const entry of out.persist) {
          if (entry.kind === "Accepted") voted.set(`${entry.ballot}/${entry.slot}`, entry.value);
        }
      },
    };
  }),
};

const ownVoteTaken: Exhibit = {
  name: "own-vote-taken-for-chosen",
  title: "When the leader says that a slot is chosen, an acceptor regards the value of its own vote as chosen",
  story:
    "In Multi-Paxos this conclusion is correct: the leader has committed the slot, and the acceptor accepted the " +
    "leader's proposal in the same ballot, which has only one value. A fast ballot can have several values. An " +
    "acceptor that voted for the losing request then sends this request to learners that catch up from its log.",
  source: "Lamport, Fast Paxos 2006, §3, against Paxos Made Simple §3, where the leader's value is the only one",
  simulation: fastWithAcceptor((status, _configuration, node) => ({
    step(from, message, step) {
      if (message.kind === "Heartbeat") {
        const known = Number(status().chosenThrough);
        const values = Array.from({ length: Math.max(0, message.commitPoint - known) }, () => ({
          isHeld: true,
          value: new Uint8Array(0),
        }));
        if (values.length > 0) step(addressOf("learner", node), { kind: "Learned", from: known + 1, values });
      }
      step(from, message);
    },
  })),
};

export const fastValueExhibits: readonly Exhibit[] = [
  classicRule,
  recoveryTooEarly,
  anyTooEarly,
  votesTwice,
  ownVoteTaken,
];
