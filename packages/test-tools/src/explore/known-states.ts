/**
 * Stores the states that were found, except for superfluous ones. A state is superfluous if everything that can happen in it can
 * also happen in another state, for example because more messages are on their way there. Where steps count, the way through the
 * other state must not be longer.
 */
import { far } from "./positions.ts";
import type { Situation } from "./turns.ts";

/** Compares the positions of roles. */
export interface Comparison {
  readonly countsSteps: boolean;
  /** States can make each other superfluous only if they have the same number here. */
  hashOf(positions: Int32Array): number;
  situationOf(positions: Int32Array): Situation;
  /** How many steps a state takes to do everything that another one can do; `far` if it cannot. */
  distance(situation: Situation, other: Int32Array): number;
}

/** A state, and how the search has reached it. */
export interface Reached {
  readonly positions: Int32Array;
  readonly steps: number;
  /** Undefined for the first state. */
  readonly before: Reached | undefined;
}

export interface KnownState extends Reached, Situation {
  isSuperfluous: boolean;
}

export class KnownStates {
  readonly #comparison: Comparison;
  readonly #byHash = new Map<number, KnownState[]>();

  constructor(comparison: Comparison) {
    this.#comparison = comparison;
  }

  /** Adds a state; undefined if a known state makes it superfluous. */
  add({ positions, steps, before }: Reached): KnownState | undefined {
    const hash = this.#comparison.hashOf(positions);
    const similar = this.#byHash.get(hash) ?? [];
    if (similar.some((known) => this.#replaces(known, positions, steps))) return undefined;
    const { inboxes } = this.#comparison.situationOf(positions);
    const added = { positions, inboxes, steps, before, isSuperfluous: false };
    for (const known of similar) known.isSuperfluous = this.#replaces(added, known.positions, known.steps);
    this.#byHash.set(hash, [...similar.filter(({ isSuperfluous }) => !isSuperfluous), added]);
    return added;
  }

  #replaces(state: KnownState, other: Int32Array, otherSteps: number): boolean {
    if (!this.#comparison.countsSteps) return this.#comparison.distance(state, other) < far;
    return state.steps <= otherSteps && state.steps + this.#comparison.distance(state, other) <= otherSteps;
  }
}
