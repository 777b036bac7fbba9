/**
 * Reads that accept older answers, in some of the runs.
 *
 * In the history, such a read begins earlier by the age that it accepts. So the checker of linearizability finds
 * exactly the answers that are too old: everything acknowledged before that moment must be included.
 */
import { microsecondsPerMillisecond } from "../../base/clock.ts";
import type { Randomness } from "../../base/randomness.ts";

/** Whether clients use such reads in this run. */
export function drawStaleReads(randomness: Randomness): boolean {
  return randomness.chance(0.25);
}

/** How old the answer to a query may be, in milliseconds; 0 for no old answers. */
export function drawStaleness(randomness: Randomness): number {
  return randomness.pick([0, 5, 50, 50, 500]);
}

/** The slowest clock of the simulated world is 10 % slow, so a node's milliseconds may take this much longer. */
const slowestClock = 1.11;

/** How much earlier the read begins in the history, in microseconds. */
export function earlierBy(staleMs: number): number {
  return Math.ceil(staleMs * microsecondsPerMillisecond * slowestClock);
}

/** The checkers that notice an old answer to a read. Under a lease, or if reads accept a certain age, they rely on clocks. */
export const freshnessCheckers: readonly string[] = ["reads", "linearizability", "ranges", "watches"];
