/**
 * An acceptor leaves a ballot when f + 1 acceptors ask for a higher one, because at least one of them is honest. So
 * lying acceptors alone can neither replace a leader nor push others into ballots that no honest acceptor asked for.
 */
import type { Ballot } from "../ballot.ts";

export class Suspicions {
  readonly #enough: number;
  /** The highest ballot that each acceptor has asked for or entered, by acceptor. */
  readonly #asked = new Map<number, Ballot>();

  /** @param enough the number of acceptors that must ask for a ballot */
  constructor(enough: number) {
    this.#enough = enough;
  }

  /** An acceptor asks for `ballot` or a higher one, or has entered it. */
  asks(acceptor: number, ballot: Ballot): void {
    this.#asked.set(acceptor, Math.max(ballot, this.#asked.get(acceptor) ?? 0));
  }

  /** The highest ballot such that enough acceptors ask for this or a higher one; 0 for none. */
  get wanted(): Ballot {
    const descending = [...this.#asked.values()].sort((one, other) => other - one);
    return descending[this.#enough - 1] ?? 0;
  }

  /** The number of acceptors that ask for this ballot or a higher one. */
  askingFor(ballot: Ballot): number {
    return [...this.#asked.values()].filter((asked) => asked >= ballot).length;
  }
}
