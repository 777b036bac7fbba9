/** The votes in one slot and ballot. In a fast ballot, acceptors may vote for different values. */
import { noBallot, type Ballot } from "../ballot.ts";
import { countAcceptors, hasAcceptor, isPhase1Quorum, noAcceptors, withAcceptor, type AcceptorSet } from "../quorum.ts";
import { sameValue, type Value } from "../value.ts";
import { candidatesOf, favourite, quorumOf, valueToPick } from "./picking.ts";
import type { FastQuorums } from "./quorums.ts";

interface Vote {
  readonly node: number;
  readonly value: Value;
}

export class Tally {
  readonly #quorums: FastQuorums;
  #ballot: Ballot;
  #votes: Vote[] = [];
  #voters: AcceptorSet = noAcceptors;

  constructor(quorums: FastQuorums, ballot: Ballot = noBallot) {
    this.#quorums = quorums;
    this.#ballot = ballot;
  }

  /** The ballot whose votes are counted. It is the highest one that has a vote or was begun. */
  get ballot(): Ballot {
    return this.#ballot;
  }

  get values(): readonly Value[] {
    return this.#votes.map(({ value }) => value);
  }

  /**
   * Counts a vote. Only the first vote of each acceptor in the current ballot counts. Returns false when the vote does
   * not count.
   */
  add(node: number, ballot: Ballot, value: Value): boolean {
    if (ballot > this.#ballot) this.begin(ballot);
    if (ballot < this.#ballot || hasAcceptor(this.#voters, node)) return false;
    this.#voters = withAcceptor(this.#voters, node);
    // The bytes of equal values are stored only once.
    const same = this.#votes.find((vote) => sameValue(vote.value, value));
    this.#votes.push({ node, value: same?.value ?? value });
    return true;
  }

  /** Begins to count votes of `ballot`, and drops those of earlier ballots. */
  begin(ballot: Ballot): void {
    this.#ballot = ballot;
    this.#votes = [];
    this.#voters = noAcceptors;
  }

  /** The value that a quorum of the ballot has voted for; undefined when there is none. */
  get chosen(): Value | undefined {
    const needed = quorumOf(this.#quorums, this.#ballot);
    if (this.#votes.length < needed) return undefined;
    const best = this.#favourite;
    return best !== undefined && best.votes >= needed ? best.value : undefined;
  }

  /** Whether there is a collision: no value can get a quorum any more, whatever the remaining acceptors vote for. */
  get isCollided(): boolean {
    const silent = this.#quorums.acceptors - countAcceptors(this.#voters);
    return (this.#favourite?.votes ?? 0) + silent < quorumOf(this.#quorums, this.#ballot);
  }

  /** Whether these votes are answers of a phase 1 quorum for the next ballot (*Fast Paxos* §3). */
  get isPhase1OfNext(): boolean {
    return isPhase1Quorum(this.#quorums, this.#voters);
  }

  get isComplete(): boolean {
    return this.#votes.length === this.#quorums.acceptors;
  }

  /** The value that may be proposed in the next ballot. Only valid when `isPhase1OfNext` is true. */
  nextValue(isElsewhere?: (value: Value) => boolean): Value {
    return valueToPick(this.#quorums, this.#voters, this.#reports, isElsewhere);
  }

  /** The value with the most votes; undefined when there are no votes. */
  get mostVoted(): Value | undefined {
    return this.#favourite?.value;
  }

  hasVoted(node: number): boolean {
    return hasAcceptor(this.#voters, node);
  }

  /** Whether an acceptor has voted for this value. */
  hasVotedFor(node: number, value: Value): boolean {
    return this.#votes.some((vote) => vote.node === node && sameValue(vote.value, value));
  }

  get #reports(): readonly { readonly ballot: Ballot; readonly value: Value }[] {
    return this.#votes.map(({ value }) => ({ ballot: this.#ballot, value }));
  }

  get #favourite(): { readonly value: Value; readonly votes: number } | undefined {
    return favourite(candidatesOf(this.#reports));
  }
}
