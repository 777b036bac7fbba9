/**
 * Exhibits: Fast Paxos counted as if its ballots were classic ones.
 */
import { sameValue, type Ballot, type Value } from "@synod/protocol/internal";
import type { Exhibit } from "../exhibit.ts";
import { fastWith, fastWithLearner } from "../parts/fast.ts";

const fastQuorumTooSmall: Exhibit = {
  name: "fast-quorum-too-small",
  title: "A majority counts as a quorum of a fast ballot, as in a classic ballot",
  story:
    "A classic ballot has one value, and it is enough that two majorities share one acceptor. In a fast ballot, three " +
    "of five acceptors may have voted for one value and two for another. A leader that hears from one of the three " +
    "and from both others cannot tell which value may have been chosen. Any two fast quorums and every phase 1 quorum " +
    "must have a common acceptor, which takes four of five. Developers who add fast ballots to Multi-Paxos often " +
    "forget this rule first.",
  source: "Lamport, Fast Paxos 2006, §3: the requirement on the quorums of fast rounds",
  simulation: fastWith({
    configuration: (configuration) => {
      const { quorums } = configuration;
      return { ...configuration, quorums: { ...quorums, fast: Math.floor(quorums.acceptors / 2) + 1 } };
    },
  }),
};

const valuesCountedTogether: Exhibit = {
  name: "values-counted-together",
  title: "A learner counts all votes of a fast ballot together, and delivers the value that came first",
  story:
    "If a ballot has only one value, learners can simply count voters. A fast ballot can have several values for one " +
    "slot, when requests of several clients meet. A learner that counts only voters has a quorum from two votes for " +
    "one command and one vote for another. It delivers the command that it heard of first, and another learner may " +
    "have heard of the other one first.",
  source: "Lamport, Fast Paxos 2006, §3: a value is chosen when a quorum has voted for that value",
  simulation: fastWithLearner(() => {
    const first = new Map<string, Value>();
    return {
      step(from, message, step) {
        if (message.kind !== "Accepted") return step(from, message);
        const place = `${message.ballot}/${message.slot}`;
        const value = first.get(place) ?? message.value;
        first.set(place, value);
        step(from, { ...message, value });
      },
    };
  }),
};

/** The values that were voted for in a slot and ballot. */
export class SeenVotes {
  readonly #values = new Map<string, Value[]>();

  /** Adds a value; returns the first different one, if there is one. */
  add(ballot: Ballot, slot: number, value: Value): Value | undefined {
    const place = `${ballot}/${slot}`;
    const values = this.#values.get(place) ?? [];
    this.#values.set(place, [...values, value]);
    return values.find((other) => !sameValue(other, value));
  }
}

export const fastQuorumExhibits: readonly Exhibit[] = [fastQuorumTooSmall, valuesCountedTogether];
