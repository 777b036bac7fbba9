/** The promises and votes of one acceptor, according to its disk and its messages. */
import { noBallot, type Ballot, type Value } from "@synod/protocol/internal";

/** The content of a promise (phase 1b). */
export interface PromiseReport {
  readonly ballot: Ballot;
  /** The first slot of the question. */
  readonly from: number;
  /** All slots up to here are chosen, and are not reported. */
  readonly chosenThrough: number;
  /**
   * For each other slot from `from` up to `next`, the proposal with the highest ballot that the acceptor has accepted.
   */
  readonly accepted: readonly { readonly slot: number; readonly ballot: Ballot; readonly value: Value }[];
  /** The first slot of the next page, or 0 when there is none. */
  readonly next: number;
}

/** The log that an acceptor found when it started. */
export interface RecoveredLog {
  /** The highest ballot of a promise or a vote. */
  ballot: Ballot;
  /** For each slot, the ballot of the vote. */
  readonly votes: Map<number, Ballot>;
  trimmedThrough: number;
}

export class AcceptorRecord {
  /** The highest ballot on its disk, as a promise or a vote. */
  durableBallot: Ballot = noBallot;
  /** All slots up to this one may be removed from the disk. */
  trimmedThrough = 0;
  /** The highest ballot that the acceptor has promised in a message. */
  toldBallot: Ballot = noBallot;
  /** For each slot, the ballots of the votes on the disk, in the order of voting. */
  readonly #votes = new Map<number, Ballot[]>();
  #highestSlot = 0;

  hasVote(slot: number, ballot: Ballot): boolean {
    return this.#votes.get(slot)?.includes(ballot) === true;
  }

  addVote(slot: number, ballot: Ballot): void {
    const votes = this.#votes.get(slot);
    if (votes === undefined) this.#votes.set(slot, [ballot]);
    else if (!votes.includes(ballot)) votes.push(ballot);
    this.#highestSlot = Math.max(this.#highestSlot, slot);
  }

  /** The highest ballot below `below` in which the acceptor has voted for a slot. */
  highestVote(slot: number, below: Ballot): Ballot {
    let highest = noBallot;
    for (const ballot of this.#votes.get(slot) ?? []) {
      if (ballot < below && ballot > highest) highest = ballot;
    }
    return highest;
  }

  /** Describes a false promise; undefined when the promise is correct. */
  wrongPromise({ ballot, from, chosenThrough, accepted, next }: PromiseReport): string | undefined {
    const reported = new Map(accepted.map((proposal) => [proposal.slot, proposal.ballot]));
    for (const proposal of accepted) {
      if (this.hasVote(proposal.slot, proposal.ballot)) continue;
      return `for slot ${proposal.slot} a proposal of ballot ${proposal.ballot}, which it has not accepted`;
    }
    const last = next === 0 ? this.#highestSlot : next - 1;
    for (let slot = Math.max(from, chosenThrough + 1); slot <= last; slot++) {
      // In the ballot of the promise itself, the acceptor may have voted after it answered.
      const highest = this.highestVote(slot, ballot);
      const told = reported.get(slot) ?? noBallot;
      if (told < highest) return `for slot ${slot} ballot ${told}, it has accepted ballot ${highest}`;
    }
    return undefined;
  }

  /** Describes what its log has lost that the acceptor had reported or stored; undefined when nothing is missing. */
  missingFrom(log: RecoveredLog, isDamaged = false): string | undefined {
    const known = Math.max(this.toldBallot, this.durableBallot);
    if (log.ballot < known) return `with ballot ${log.ballot}, it had promised ${known}`;
    if (isDamaged) return undefined;
    for (const [slot, ballots] of this.#votes) {
      if (slot <= log.trimmedThrough) continue;
      const ballot = Math.max(...ballots);
      if ((log.votes.get(slot) ?? noBallot) < ballot) return `without its vote for slot ${slot} in ballot ${ballot}`;
    }
    return undefined;
  }
}
