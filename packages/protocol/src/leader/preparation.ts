/**
 * One phase 1 of a proposer: the promises and reports that have arrived so far.
 */
import { nodeOf, type Address } from "../address.ts";
import { noAcceptors, withAcceptor, type AcceptorSet } from "../quorum.ts";
import type { Slot } from "../log-messages.ts";
import { noOp, valueToPropose, type Proposal, type Value } from "../value.ts";
import type { Promised } from "./messages.ts";

/** The last proposal that an acceptor accepted in a slot. */
export interface Report extends Proposal {
  /** The node of the acceptor. */
  readonly node: number;
}

export class Preparation {
  /** The first slot that the Prepare asks about. */
  readonly from: Slot;
  readonly #retryTicks: number;
  /** For each acceptor that has not answered completely, the first slot of the page that it should send next. */
  readonly #asked: Map<Address, Slot>;
  readonly #reports = new Map<Slot, Report[]>();
  #ageTicks = 0;
  /** The nodes whose acceptors have answered completely. */
  readonly #answered = new Set<number>();
  /** All slots up to this one are chosen, as far as any of the acceptors knows. */
  chosenThrough: Slot = 0;
  /** The highest slot in which an acceptor has accepted a proposal. */
  highest: Slot = 0;

  constructor(acceptors: readonly Address[], from: Slot, retryTicks: number) {
    this.from = from;
    this.#retryTicks = retryTicks;
    this.#asked = new Map(acceptors.map((acceptor) => [acceptor, from]));
  }

  /** The nodes whose acceptors have answered completely. */
  get answered(): ReadonlySet<number> {
    return this.#answered;
  }

  /** How long phase 1 has taken so far. */
  get ageTicks(): number {
    return this.#ageTicks;
  }

  /** The same as a set of acceptors. Only for protocols in which a node's number is its place. */
  get quorum(): AcceptorSet {
    return [...this.#answered].reduce(withAcceptor, noAcceptors);
  }

  /** Adds acceptors, because an answer may reveal newer members. Returns those that have not been asked before. */
  ask(acceptors: readonly Address[]): readonly Address[] {
    const others = acceptors.filter((each) => !this.#asked.has(each) && !this.#answered.has(nodeOf(each)));
    for (const acceptor of others) this.#asked.set(acceptor, this.from);
    return others;
  }

  /** Takes one page of an answer. Returns the slot at which the next page begins, or 0. */
  promised(from: Address, promise: Promised): Slot {
    // This page has already been counted.
    if (this.#asked.get(from) !== promise.from) return 0;
    this.chosenThrough = Math.max(this.chosenThrough, promise.chosenThrough);
    const node = nodeOf(from);
    for (const { slot, ballot, value } of promise.accepted) {
      const reported = this.#reports.get(slot);
      if (reported === undefined) this.#reports.set(slot, [{ node, ballot, value }]);
      else reported.push({ node, ballot, value });
      this.highest = Math.max(this.highest, slot);
    }
    if (promise.next > promise.from) {
      this.#asked.set(from, promise.next);
      return promise.next;
    }
    this.#asked.delete(from);
    this.#answered.add(node);
    return 0;
  }

  /** The last accepted proposals for a slot, from the acceptors that have answered and have accepted one. */
  reportsOf(slot: Slot): readonly Report[] {
    return this.#reports.get(slot) ?? [];
  }

  /** The value to propose in each slot for which an acceptor has reported a proposal, by rule P2c. */
  valuesToPropose(): Map<Slot, Value> {
    return new Map([...this.#reports].map(([slot, reported]) => [slot, valueToPropose(reported, noOp)]));
  }

  /** Whether any reported value satisfies the condition. */
  reports(is: (value: Value) => boolean): boolean {
    for (const reported of this.#reports.values()) if (reported.some(({ value }) => is(value))) return true;
    return false;
  }

  /** Returns true when it is time to repeat the Prepare for acceptors that have not answered. */
  tick(): boolean {
    this.#ageTicks += 1;
    return this.#ageTicks % this.#retryTicks === 0;
  }

  unanswered(): readonly { readonly acceptor: Address; readonly from: Slot }[] {
    return [...this.#asked].map(([acceptor, from]) => ({ acceptor, from }));
  }
}
