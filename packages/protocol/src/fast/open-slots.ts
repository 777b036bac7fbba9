/**
 * The slots that a leader does not know to be chosen, with the acceptors' votes in its term and the leader's own
 * proposals.
 */
import type { Ballot } from "../ballot.ts";
import type { Slot } from "../log-messages.ts";
import { sameValue, type Value } from "../value.ts";
import type { FastQuorums } from "./quorums.ts";
import { Tally } from "./tally.ts";

export class OpenSlot {
  readonly tally: Tally;
  /** The leader's last proposal. */
  proposal: { readonly ballot: Ballot; readonly value: Value } | undefined;
  /** Every value that an acceptor has voted for in this slot, in any ballot of the term. */
  readonly seen: Value[] = [];
  chosen: Value | undefined;
  hasCollided = false;
  /** Whether acceptors that had not voted were asked to vote for the value of the others. */
  isFilled = false;
  /** The ticks since the proposal was last sent, and the number of repetitions. */
  ageTicks = 0;
  tries = 0;

  constructor(quorums: FastQuorums, ballot: Ballot) {
    this.tally = new Tally(quorums, ballot);
  }

  /** Counts a vote. Returns false when it does not count. */
  vote(node: number, ballot: Ballot, value: Value): boolean {
    if (this.chosen !== undefined || !this.tally.add(node, ballot, value)) return false;
    if (!this.seen.some((seen) => sameValue(seen, value))) this.seen.push(value);
    this.chosen = this.tally.chosen;
    return true;
  }

  propose(ballot: Ballot, value: Value): void {
    this.proposal = { ballot, value };
    this.ageTicks = 0;
    if (ballot > this.tally.ballot) this.tally.begin(ballot);
  }
}

export class OpenSlots {
  readonly #quorums: FastQuorums;
  /** The ballot in which new slots begin. */
  readonly #ballot: Ballot;
  readonly #slots = new Map<Slot, OpenSlot>();
  #commitPoint: Slot;
  #highest: Slot;

  constructor(quorums: FastQuorums, ballot: Ballot, commitPoint: Slot) {
    this.#quorums = quorums;
    this.#ballot = ballot;
    this.#commitPoint = commitPoint;
    this.#highest = commitPoint;
  }

  /** All slots up to this one are chosen. */
  get commitPoint(): Slot {
    return this.#commitPoint;
  }

  /** The highest slot that has a vote or a proposal. */
  get highest(): Slot {
    return this.#highest;
  }

  /** The number of slots above the commit point, up to the highest. */
  get size(): number {
    return this.#highest - this.#commitPoint;
  }

  /** Bytes of the leader's proposals that are not chosen yet. */
  get sizeBytes(): number {
    let sizeBytes = 0;
    for (const { proposal } of this.#slots.values()) sizeBytes += proposal?.value.length ?? 0;
    return sizeBytes;
  }

  /** Returns a slot above the commit point. */
  at(slot: Slot): OpenSlot {
    let open = this.#slots.get(slot);
    if (open === undefined) {
      open = new OpenSlot(this.#quorums, this.#ballot);
      this.#slots.set(slot, open);
      this.#highest = Math.max(this.#highest, slot);
    }
    return open;
  }

  /** Every slot from the first unchosen one on, including slots without votes. */
  *all(): Iterable<readonly [Slot, OpenSlot]> {
    for (let slot = this.#commitPoint + 1; slot <= this.#highest; slot++) yield [slot, this.at(slot)];
  }

  /** If the next slot is chosen, removes it and moves the commit point past it. */
  takeChosen(): { readonly slot: Slot; readonly open: OpenSlot; readonly value: Value } | undefined {
    const slot = this.#commitPoint + 1;
    const open = this.#slots.get(slot);
    if (open?.chosen === undefined) return undefined;
    this.#slots.delete(slot);
    this.#commitPoint = slot;
    return { slot, open, value: open.chosen };
  }

  /** An acceptor reports that all slots up to here are chosen. */
  areChosenThrough(through: Slot): void {
    while (this.#commitPoint < through) {
      this.#commitPoint += 1;
      this.#slots.delete(this.#commitPoint);
    }
    this.#highest = Math.max(this.#highest, this.#commitPoint);
  }

  /** Whether an acceptor has voted for a value in an open slot. */
  hasVoteFor(value: Value): boolean {
    for (const { tally } of this.#slots.values()) {
      if (tally.values.some((voted) => sameValue(voted, value))) return true;
    }
    return false;
  }
}
