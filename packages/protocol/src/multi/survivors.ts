/**
 * The log that the surviving acceptors of a cluster have together. For each slot it takes what a new leader would take from
 * their promises (*Paxos Made Simple* §2.2), although they may be fewer than a quorum.
 */
import { limits } from "../limits.ts";
import { AcceptorLog, lastSlot } from "../replication/acceptor-log.ts";
import type { Value } from "../value.ts";
import type { Entry, Slot } from "./messages.ts";

/** The log of one acceptor, read from its entries. */
export class SurvivingLog {
  readonly log = new AcceptorLog(limits);
  /** Set after a loss of entries. A lost entry may have replaced a value, so no later slot is known to be chosen. */
  #trustedThrough = Infinity;

  restore(entry: Entry): void {
    const { log } = this;
    switch (entry.kind) {
      case "Prepare":
        return log.wasChosenThrough(Math.min(this.#trustedThrough, entry.from - 1));
      case "Accept":
        log.keep(entry);
        return log.learnCommit(entry.ballot, entry.commitPoint);
      case "Chosen":
        log.wasChosenThrough(entry.from - 1);
        log.keepChosen(entry);
        return log.wasChosenThrough(lastSlot(entry));
      case "Trim":
        return log.forget(entry.slot);
    }
  }

  /** Entries are missing at this place. */
  lose(): void {
    this.#trustedThrough = Math.min(this.#trustedThrough, this.log.chosenThrough);
  }

  isChosen(slot: Slot): boolean {
    return slot <= Math.min(this.log.chosenThrough, this.#trustedThrough);
  }
}

/** The value that is known to be chosen, or else the one with the highest ballot; undefined if no log has one. */
export function survivingValue(
  logs: readonly SurvivingLog[],
  slot: Slot,
): { readonly value: Value; readonly isChosen: boolean } | undefined {
  let best: { readonly value: Value; readonly ballot: number } | undefined;
  for (const each of logs) {
    const value = each.log.valueOf(slot);
    const ballot = each.log.ballotOf(slot);
    if (value === undefined) continue;
    if (each.isChosen(slot)) return { value, isChosen: true };
    if (best === undefined || ballot > best.ballot) best = { value, ballot };
  }
  return best && { value: best.value, isChosen: false };
}
