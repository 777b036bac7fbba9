/** The entries that an acceptor of Multi-Paxos has read from its log, and has written since. Checkers compare its messages with them. */
import { noBallot, type Ballot, type Value } from "@synod/protocol/internal";
import type * as multi from "@synod/protocol/internal/multi";
import { sameValue } from "./values.ts";

export class WrittenLog {
  /** The highest ballot of a promise or a vote. */
  ballot: Ballot = noBallot;
  trimmedThrough = 0;
  /** The entries say that all slots up to this one are chosen. */
  chosenThrough = 0;
  /** The last vote in each slot. */
  readonly #votes = new Map<number, multi.Accept>();
  /** A slot may have had several values. */
  readonly #values = new Map<number, readonly Value[]>();

  add(entry: multi.Entry): void {
    switch (entry.kind) {
      case "Prepare":
        this.ballot = Math.max(this.ballot, entry.ballot);
        this.chosenThrough = Math.max(this.chosenThrough, entry.from - 1);
        return;
      case "Accept":
        this.ballot = Math.max(this.ballot, entry.ballot);
        this.#votes.set(entry.slot, entry);
        return this.#keep(entry.slot, entry.value);
      case "Chosen":
        for (const [index, { value }] of entry.values.entries()) this.#keep(entry.from + index, value);
        this.chosenThrough = Math.max(this.chosenThrough, entry.from + entry.values.length - 1);
        return;
      case "Trim":
        this.trimmedThrough = Math.max(this.trimmedThrough, entry.slot);
        this.chosenThrough = Math.max(this.chosenThrough, entry.slot);
        return;
    }
  }

  has(slot: number, value: Value): boolean {
    return slot > this.trimmedThrough && this.#values.get(slot)?.some((each) => sameValue(each, value)) === true;
  }

  /** Describes the first slot after `through` in which these votes differ from those in the log; undefined if none does. */
  differenceFrom(votes: readonly multi.SlotProposal[], through: number): string | undefined {
    const bySlot = new Map(votes.map((vote) => [vote.slot, vote]));
    for (const slot of new Set([...this.#votes.keys(), ...bySlot.keys()])) {
      if (slot <= through) continue;
      const known = bySlot.get(slot);
      const logged = this.#votes.get(slot);
      if (known?.ballot !== logged?.ballot)
        return `${showVote(known)} in slot ${slot}, its log has ${showVote(logged)}`;
      if (known && logged && !sameValue(known.value, logged.value)) return `another value in slot ${slot} than its log`;
    }
    return undefined;
  }

  #keep(slot: number, value: Value): void {
    this.#values.set(slot, [...(this.#values.get(slot) ?? []), value]);
  }
}

function showVote(vote: multi.SlotProposal | undefined): string {
  return vote === undefined ? "no vote" : `a vote of ballot ${vote.ballot}`;
}
