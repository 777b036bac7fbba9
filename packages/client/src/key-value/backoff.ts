/**
 * Of n simultaneous attempts on one key only one succeeds, and without a pause it would be the same client each time. So a
 * client that has lost waits for a random, growing time (exponential backoff with jitter).
 */

/** The longest pause after the first conflict, and after any number of them, in milliseconds. */
const firstPauseMs = 4;
const maxPauseMs = 2000;

/** @param conflicts how often the call has lost before */
export function backoffMs(conflicts: number): number {
  return Math.random() * Math.min(maxPauseMs, firstPauseMs * 2 ** conflicts);
}
