/**
 * Uncoordinated recovery (*Fast Paxos* §3). An acceptor sees the votes of the others. When no value can reach a fast
 * quorum any more, it picks the next value itself. The votes count as phase 1b of the next ballot, and the acceptor may
 * pick any value that the leader of that ballot could propose. Acceptors that see the same votes pick the same value,
 * so it is chosen.
 */
import type { Ballot } from "../ballot.ts";
import type { Slot } from "../log-messages.ts";
import type { Value } from "../value.ts";
import { recoversItself } from "./ballots.ts";
import type { FastQuorums } from "./quorums.ts";
import { Tally } from "./tally.ts";

/** The proposal that an acceptor should vote for after a collision. */
export interface Recovered {
  readonly ballot: Ballot;
  readonly slot: Slot;
  readonly value: Value;
}

export class Collisions {
  readonly #quorums: FastQuorums;
  readonly #mostSlots: number;
  readonly #tallies = new Map<Slot, Tally>();
  /** Slots with a collision and missing votes, which may still arrive. */
  readonly #waiting = new Set<Slot>();

  /** @param mostSlots the number of slots above the last chosen one whose votes are counted */
  constructor(quorums: FastQuorums, mostSlots: number) {
    this.#quorums = quorums;
    this.#mostSlots = mostSlots;
  }

  /** Counts a vote. Returns the proposal to vote for now, if there is one. */
  voted(node: number, { ballot, slot, value }: Recovered, chosenThrough: Slot): Recovered | undefined {
    if (!recoversItself(ballot) || slot <= chosenThrough || slot > chosenThrough + this.#mostSlots) return undefined;
    let tally = this.#tallies.get(slot);
    if (tally === undefined) {
      tally = new Tally(this.#quorums, ballot);
      this.#tallies.set(slot, tally);
    }
    if (!tally.add(node, ballot, value) || !tally.isCollided || !tally.isPhase1OfNext) return undefined;
    if (tally.isComplete) return this.#recover(slot, tally);
    this.#waiting.add(slot);
    return undefined;
  }

  /** Called once a tick. Recovers slots whose missing votes have not arrived within a tick. */
  tick(): readonly Recovered[] {
    const slots = [...this.#waiting];
    this.#waiting.clear();
    return slots.flatMap((slot) => {
      const tally = this.#tallies.get(slot);
      // The slot may have reached a later ballot meanwhile, whose votes have not arrived yet.
      return tally?.isCollided === true && tally.isPhase1OfNext ? [this.#recover(slot, tally)] : [];
    });
  }

  /** Drops all slots up to here, which are chosen. */
  forget(through: Slot): void {
    for (const slot of this.#tallies.keys()) {
      if (slot > through) continue;
      this.#tallies.delete(slot);
      this.#waiting.delete(slot);
    }
  }

  #recover(slot: Slot, tally: Tally): Recovered {
    this.#waiting.delete(slot);
    return { ballot: tally.ballot + 1, slot, value: tally.nextValue() };
  }
}
