/** What a leader proposes, slot after slot, and the slots in flight: proposed, but not yet known to be chosen. */
import type { Address } from "../address.ts";
import type { Preparation } from "../leader/preparation.ts";
import type { Batch, Origin, RequestQueue } from "../leader/queue.ts";
import { hasAcceptor, isPhase2Quorum, noAcceptors, type AcceptorSet } from "../quorum.ts";
import { encodeMembership, withMember, type Membership } from "../reconfiguration/memberships.ts";
import { noOp, type Value } from "../value.ts";
import type { Changing } from "./changing.ts";
import type { Bounds } from "./configuration.ts";
import type { Slot } from "./messages.ts";

/**
 * Decides what a leader proposes in the next slot: first the values that phase 1 found, then a change of members, then
 * requests of clients. If a change of members needs more slots to come into force and there are no requests, it
 * proposes no-ops.
 */
export class Agenda {
  readonly #nearSlots: number;
  /** The values that phase 1 found and that have not been proposed again; undefined when there are none. */
  #found: Map<Slot, Value> | undefined;
  #recoverThrough: Slot;
  /** No-ops are proposed in slots before this one, so that a change of members comes into force without clients. */
  #fillBefore: Slot = 0;

  /** @param nearSlots how far a joining node may be behind the commit point */
  constructor(preparation: Preparation, nearSlots: number) {
    this.#nearSlots = nearSlots;
    this.#found = preparation.valuesToPropose();
    this.#recoverThrough = Math.max(preparation.highest, preparation.chosenThrough);
  }

  /** The last slot that an earlier leader may have filled. A read must see everything up to there. */
  get recoverThrough(): Slot {
    return this.#recoverThrough;
  }

  /** Whether all values that phase 1 found have been proposed again. */
  get hasRecovered(): boolean {
    return this.#found === undefined;
  }

  /** Proposes a value in the first free slot, as if phase 1 had found it there. So no read or request comes before it. */
  beginWith(value: Value): void {
    this.#recoverThrough += 1;
    this.#found?.set(this.#recoverThrough, value);
  }

  /** Phase 1 with future members has found values that may be chosen, up to this slot. */
  found(highest: Slot): void {
    this.#recoverThrough = Math.max(this.#recoverThrough, highest);
  }

  /** The new members choose the next slots, so their reports determine what may be proposed. */
  succeed(preparation: Preparation): void {
    this.#found = preparation.valuesToPropose();
  }

  fill(before: Slot): void {
    this.#fillBefore = before;
  }

  /** Returns what to propose in a slot; undefined when there is nothing to propose. */
  take(slot: Slot, commitPoint: Slot, changing: Changing | undefined, queue: RequestQueue): Batch | undefined {
    if (this.#found !== undefined) {
      if (slot <= this.#recoverThrough) {
        // A slot without a value gets a no-op (*Paxos Made Simple* §3).
        const value = this.#found.get(slot) ?? noOp;
        this.#found.delete(slot);
        return alone(value);
      }
      this.#found = undefined;
    }
    const next = changing?.readyAt(commitPoint, this.#nearSlots);
    if (changing !== undefined && next !== undefined) {
      changing.proposed();
      return alone(encodeMembership(next));
    }
    return queue.take() ?? (slot < this.#fillBefore ? alone(noOp) : undefined);
  }
}

/** A value that no client waits for. */
function alone(value: Value): Batch {
  return { value, origins: [] };
}

export interface InFlight {
  readonly value: Value;
  readonly origins: readonly Origin[];
  /** The members that choose this slot. */
  readonly membership: Membership;
  votes: AcceptorSet;
  chosen: boolean;
  /** Ticks since it was last sent. */
  ageTicks: number;
}

export interface ChosenValue extends Batch {
  readonly slot: Slot;
}

export class Window {
  readonly #limits: Bounds;
  readonly #slots = new Map<Slot, InFlight>();
  #sizeBytes = 0;
  /** All slots up to this one are chosen. */
  commitPoint: Slot;
  /** The next slot to propose in. */
  nextSlot: Slot;
  /** Chosen values that have not been processed yet, in order. */
  readonly chosen: ChosenValue[] = [];
  /** The acceptors whose votes have chosen the slot of the commit point, and the members that these bits stand for. */
  #lastVotes: AcceptorSet = noAcceptors;
  #lastMembers: readonly number[] = [];
  /** The other acceptors of that slot. The next one will probably be chosen without them, too. */
  spare: readonly Address[] = [];

  constructor(limits: Bounds, commitPoint: Slot) {
    this.#limits = limits;
    this.commitPoint = commitPoint;
    this.nextSlot = commitPoint + 1;
  }

  get hasRoom(): boolean {
    return this.#slots.size < this.#limits.windowSlots && this.#sizeBytes < this.#limits.windowBytes;
  }

  get size(): number {
    return this.#slots.size;
  }

  /** Bytes of the values in flight. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** The nodes whose votes have chosen the last slot: their disks work. */
  get lastVoters(): readonly number[] {
    return this.#lastMembers.filter((_, index) => hasAcceptor(this.#lastVotes, index + 1));
  }

  /** Whether the newest slot is in flight, and no tick has passed since it was sent. */
  get isYoung(): boolean {
    return this.#slots.get(this.nextSlot - 1)?.ageTicks === 0;
  }

  /** Assigns the next slot to a value. The members of `membership` will choose it. */
  add(value: Value, origins: readonly Origin[], membership: Membership): Slot {
    const slot = this.nextSlot;
    this.nextSlot += 1;
    this.#slots.set(slot, { value, origins, membership, votes: noAcceptors, chosen: false, ageTicks: 0 });
    this.#sizeBytes += value.length;
    return slot;
  }

  /** Counts a vote in this leader's ballot. */
  vote(slot: Slot, node: number): void {
    const proposal = this.#slots.get(slot);
    if (proposal === undefined) return;
    const { membership } = proposal;
    proposal.votes = withMember(membership, proposal.votes, node);
    if (proposal.chosen || !isPhase2Quorum(membership.quorums, proposal.votes)) return;
    proposal.chosen = true;
    if (slot === this.commitPoint + 1) this.#advance();
  }

  [Symbol.iterator](): IterableIterator<[Slot, InFlight]> {
    return this.#slots.entries();
  }

  #advance(): void {
    for (;;) {
      const next = this.#slots.get(this.commitPoint + 1);
      if (next === undefined || !next.chosen) return;
      this.commitPoint += 1;
      this.#sizeBytes -= next.value.length;
      this.#slots.delete(this.commitPoint);
      if (next.votes !== this.#lastVotes || next.membership.members !== this.#lastMembers) this.#noteVoters(next);
      this.chosen.push({ slot: this.commitPoint, value: next.value, origins: next.origins });
    }
  }

  #noteVoters({ votes, membership: { members, acceptors } }: InFlight): void {
    this.#lastVotes = votes;
    this.#lastMembers = members;
    this.spare = acceptors.filter((_, index) => !hasAcceptor(votes, index + 1));
  }
}
