/**
 * Determines which members decide about which slot, from the chosen values on the disks. The servers of slot i + alpha
 * are "specified by the state after execution of the ith state machine command" (*Paxos Made Simple* §3). So nothing
 * may be proposed in a slot whose members are not decided yet.
 */
import type { AcceptorSet, Ballot, QuorumSystem, Value } from "@synod/protocol/internal";
import { ballotOwner, hasAcceptor, weigh } from "./quorums.ts";
import { isMembershipValue, membersOf, readMembers, type Members } from "./members.ts";

/** The members that decide about a slot. In all checkers, sets of acceptors use node numbers. */
export class Electorate {
  readonly membership: Members;

  constructor(membership: Members) {
    this.membership = membership;
  }

  show(): string {
    return this.membership.members.join(", ");
  }

  has(node: number): boolean {
    return this.membership.members.includes(node);
  }

  isPhase1Quorum(nodes: AcceptorSet): boolean {
    return this.#weigh((node) => hasAcceptor(nodes, node)) >= this.membership.quorums.phase1;
  }

  isPhase2Quorum(nodes: AcceptorSet): boolean {
    return this.#weigh((node) => hasAcceptor(nodes, node)) >= this.membership.quorums.phase2;
  }

  /** Whether the other members have a quorum of each phase without these nodes. */
  worksWithout(isLost: (node: number) => boolean): boolean {
    const { phase1, phase2 } = this.membership.quorums;
    return this.#weigh((node) => !isLost(node)) >= Math.max(phase1, phase2);
  }

  #weigh(counts: (node: number) => boolean): number {
    const { quorums, members } = this.membership;
    return weigh(quorums, (place) => counts(members[place - 1] ?? 0));
  }
}

/** Describes how members may change. */
export interface Changes {
  readonly alphaSlots: number;
  /** The number of node numbers among which ballots are distributed. */
  readonly identities: number;
  /** The first auxiliaries: acceptors that receive no messages while all other members answer. */
  readonly auxiliaries?: readonly number[];
}

interface Period {
  readonly from: number;
  readonly electorate: Electorate;
}

export class Electorates {
  readonly #changes: Changes | undefined;
  readonly #alphaSlots: number;
  readonly #chosen: (slot: number) => Value | undefined;
  readonly #first: Electorate;
  /** All memberships so far, in order. */
  readonly #periods: Period[];
  /** The chosen values up to this slot have been examined. */
  #walked = 0;

  /**
   * @param quorums the quorums of the first members, which are nodes 1, 2 and so on
   * @param changes undefined when members never change
   * @param chosen returns the chosen value of a slot; undefined when there is none
   */
  constructor(quorums: QuorumSystem, changes: Changes | undefined, chosen: (slot: number) => Value | undefined) {
    const members = Array.from({ length: quorums.acceptors }, (_, index) => index + 1);
    const auxiliaries = changes?.auxiliaries ?? [];
    this.#first = new Electorate(
      membersOf({ number: 0, members, auxiliaries, absent: [], highest: members.length, quorums }),
    );
    this.#periods = [{ from: 1, electorate: this.#first }];
    this.#changes = changes;
    this.#alphaSlots = changes?.alphaSlots ?? Infinity;
    this.#chosen = chosen;
  }

  get mayChange(): boolean {
    return this.#changes !== undefined;
  }

  /** The proposer that owns a ballot; undefined if that does not depend on the possible members. */
  ownerOf(ballot: Ballot): number | undefined {
    return this.#changes && ballotOwner(ballot, this.#changes.identities);
  }

  /** The members that decide about a slot. Undefined until all slots up to alpha slots before it are chosen. */
  at(slot: number): Electorate | undefined {
    while (this.#walked < slot - this.#alphaSlots) {
      const value = this.#chosen(this.#walked + 1);
      if (value === undefined) return undefined;
      this.#walked += 1;
      this.#take(this.#walked, value);
    }
    return this.#periods.findLast(({ from }) => slot >= from)?.electorate ?? this.#first;
  }

  /** The members of a slot, and all later ones that are known so far. */
  since(slot: number): readonly Electorate[] {
    this.at(Number.MAX_SAFE_INTEGER);
    const periods = this.#periods.filter((_, index) => (this.#periods[index + 1]?.from ?? Infinity) > slot);
    return periods.map(({ electorate }) => electorate);
  }

  /** The members that decide about any of the alpha slots behind a slot, as far as they are known. */
  behind(slot: number): readonly Electorate[] {
    const later = this.since(slot + 1);
    return later.slice(0, later.length - this.since(slot + this.#alphaSlots).length + 1);
  }

  /** The newest members according to the chosen slots, even if they do not decide yet. */
  latest(chosenThrough: number): Members {
    this.at(chosenThrough + this.#alphaSlots);
    return (this.#periods.at(-1)?.electorate ?? this.#first).membership;
  }

  /** The first slot for which the newest members decide. */
  latestFrom(chosenThrough: number): number {
    this.at(chosenThrough + this.#alphaSlots);
    return this.#periods.at(-1)?.from ?? 1;
  }

  /**
   * A change has no effect if it is chosen before the previous change applies, or if it does not follow a known
   * membership.
   */
  #take(slot: number, value: Value): void {
    if (!isMembershipValue(value)) return;
    const before = this.#periods.at(-1);
    const membership = readMembers(value);
    if (before === undefined) return;
    const follows = membership.number === before.electorate.membership.number + 1;
    if (!follows || slot < before.from) return;
    this.#periods.push({ from: slot + this.#alphaSlots, electorate: new Electorate(membership) });
  }
}
