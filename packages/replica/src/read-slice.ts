/** The time that reads may take before other work gets a turn. */

export const sliceMs = 20;

export class ReadSlice {
  readonly #nowMs: () => number;
  #endsAtMs = Infinity;

  /** @param nowMs without a clock, no slice is ever over */
  constructor(nowMs = (): number => 0) {
    this.#nowMs = nowMs;
  }

  /** The queries from now on have `sliceMs` together. */
  begin(): void {
    this.#endsAtMs = this.#nowMs() + sliceMs;
  }

  /** The queries from now on may take any time. */
  drop(): void {
    this.#endsAtMs = Infinity;
  }

  get isOver(): boolean {
    return this.#nowMs() >= this.#endsAtMs;
  }
}

/**
 * Reading the clock takes as long as a simple query. So after queries that have spent nothing of their budget, it is read only after
 * 1, 2, 4, ... of them, and then after every 64.
 */
export function looksAtClock(queries: number): boolean {
  return queries < 64 ? queries > 0 && (queries & (queries - 1)) === 0 : queries % 64 === 0;
}
