/** The wall clocks of the nodes. They differ from each other, and jump forward and back. */
import { microsecondsPerMillisecond } from "../base/clock.ts";
import type { Randomness } from "../base/randomness.ts";

const startMs = Date.UTC(2030, 0, 1);
/** A clock keeps its error for this long. */
const steadyMs = 700;
/** Most errors are small. */
const errorsMs = [0, 5, 5, 5, 200, 200, 200, 3000, 60_000];
const maxErrorMs = Math.max(...errorsMs);
/** Timers that are further away do not run. */
const maxLeapMs = 400 * 86_400_000;

export class WallClocks {
  readonly #randomness: Randomness;
  readonly #now: () => number;
  #leaptMs = 0;

  /** @param now the simulated time in microseconds */
  constructor(randomness: Randomness, now: () => number) {
    this.#randomness = randomness;
    this.#now = now;
  }

  /** In milliseconds since 1970. */
  of(node: number): number {
    const drawn = this.#randomness.stream(node, Math.floor(this.#passedMs / steadyMs));
    const errorMs = drawn.pick(errorsMs);
    return this.trueMs + drawn.integer(-errorMs, errorMs);
  }

  /**
   * Sets all clocks forward until each has reached a time, because a run lasts only seconds, and timers may take days.
   * Returns false if that time is too far away.
   */
  leapTo(timeMs: number): boolean {
    const leapMs = Math.ceil(timeMs + maxErrorMs - this.trueMs);
    if (leapMs > maxLeapMs) return false;
    this.#leaptMs += Math.max(0, leapMs);
    return true;
  }

  get #passedMs(): number {
    return Math.floor(this.#now() / microsecondsPerMillisecond);
  }

  get trueMs(): number {
    return startMs + this.#passedMs + this.#leaptMs;
  }
}
