/**
 * One phase 1 of a proposer: the promises and reports that have arrived so far.
 */
import { noBallot } from "../ballot.ts";
import { hasAcceptor, noAcceptors, withAcceptor, type AcceptorSet, type QuorumSystem } from "../quorum.ts";
import type { Slot } from "../log-messages.ts";
import type { Value } from "../value.ts";
import { provedSafe } from "./chosen.ts";
import type { CommandHistory } from "./command-history.ts";
import type { InstanceReport, Promised } from "./messages.ts";

export class Preparation {
  readonly #quorums: QuorumSystem;
  /** For each acceptor that has not answered completely, the first slot of the page that it should send next. */
  readonly #asked: Map<number, Slot>;
  /** The reports that have arrived from each acceptor, by acceptor. */
  readonly #reports = new Map<number, InstanceReport[]>();
  #ageTicks = 0;
  /** The acceptors that have promised and have answered completely. */
  quorum: AcceptorSet = noAcceptors;
  /** All instances up to this slot are closed, as far as any of the acceptors knows. */
  chosenThrough: Slot = 0;

  constructor(quorums: QuorumSystem, nodes: readonly number[]) {
    this.#quorums = quorums;
    this.#asked = new Map(nodes.map((node) => [node, 0]));
  }

  get ageTicks(): number {
    return this.#ageTicks;
  }

  /** The next page to request from each acceptor that has not answered completely. */
  get unanswered(): ReadonlyMap<number, Slot> {
    return this.#asked;
  }

  /** Takes one page of an answer. Returns the slot at which the next page begins, or 0. */
  promised(node: number, { from, chosenThrough, accepted, next }: Promised): Slot {
    // This page has already been counted.
    if (this.#asked.get(node) !== from) return 0;
    this.chosenThrough = Math.max(this.chosenThrough, chosenThrough);
    this.#reports.set(node, [...(this.#reports.get(node) ?? []), ...accepted]);
    if (next > from) {
      this.#asked.set(node, next);
      return next;
    }
    this.#asked.delete(node);
    this.quorum = withAcceptor(this.quorum, node);
    return 0;
  }

  /**
   * A safe history for an instance after `chosenThrough`; undefined when the reports contradict each other.
   *
   * @param empty the empty history, with the vocabulary to use
   */
  safeHistory(slot: Slot, empty: CommandHistory): CommandHistory | undefined {
    const reported = this.#answers.map((accepted) => {
      const report = accepted.find((each) => each.slot === slot);
      if (report === undefined) return { ballot: noBallot, history: empty };
      return { ballot: report.ballot, history: empty.append(...report.history.map(({ command }) => command)) };
    });
    return provedSafe(reported, this.#quorums.phase2, this.#quorums.acceptors);
  }

  /** All commands that any acceptor has accepted in an instance. They were proposed, even if they were not chosen. */
  proposedIn(slot: Slot): readonly Value[] {
    return this.#answers
      .flatMap((accepted) => accepted.filter((each) => each.slot === slot))
      .flatMap(({ history }) => history.map(({ command }) => command))
      .filter((command) => command.length > 0);
  }

  /** The reports of acceptors that have answered completely. */
  get #answers(): readonly (readonly InstanceReport[])[] {
    return [...this.#reports].filter(([node]) => hasAcceptor(this.quorum, node)).map(([, accepted]) => accepted);
  }

  /** Returns true when it is time to repeat the Prepare for acceptors that have not answered. */
  tick(retryTicks: number): boolean {
    this.#ageTicks += 1;
    return this.#ageTicks % retryTicks === 0;
  }
}
