/**
 * The votes of an acceptor of Fast Byzantine Paxos: its last vote in each slot that is not stable yet.
 */
import type { Ballot } from "../ballot.ts";
import type { Value } from "../value.ts";
import { keyOf } from "../digest.ts";
import type { Slot, Vote } from "./messages.ts";

export interface CastVote {
  readonly ballot: Ballot;
  readonly digest: Uint8Array;
  readonly key: string;
  readonly value: Value;
  /** Whether it used the permits of its requests. */
  readonly isPermitted: boolean;
}

export class VoteLog {
  readonly #votes = new Map<Slot, CastVote>();
  #stableThrough: Slot = 0;
  #highest: Slot = 0;

  /** All slots up to here are on disk at 2f+1 learners, so no votes for them are kept. */
  get stableThrough(): Slot {
    return this.#stableThrough;
  }

  get highest(): Slot {
    return this.#highest;
  }

  get size(): number {
    return this.#votes.size;
  }

  voteFor(slot: Slot): CastVote | undefined {
    return this.#votes.get(slot);
  }

  cast(slot: Slot, ballot: Ballot, digest: Uint8Array, value: Value, isPermitted: boolean): void {
    if (slot <= this.#stableThrough) return;
    this.#votes.set(slot, { ballot, digest, key: keyOf(digest), value, isPermitted });
    this.#highest = Math.max(this.#highest, slot);
  }

  stabilize(through: Slot): void {
    if (through <= this.#stableThrough) return;
    this.#stableThrough = through;
    for (const slot of this.#votes.keys()) if (slot <= through) this.#votes.delete(slot);
  }

  /** All stored votes, in slot order. */
  votes(): readonly Vote[] {
    return [...this.#votes]
      .sort(([one], [other]) => one - other)
      .map(([slot, { ballot, digest }]) => ({ slot, ballot, digest }));
  }
}
