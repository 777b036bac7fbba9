/**
 * The clock and timers of a client. A test may replace the timers of its process by fake ones that stand still, but the
 * nodes continue. So the client always uses Node's own timers.
 */
import { tickMilliseconds } from "@synod/protocol";
import { performance } from "node:perf_hooks";
import { clearInterval, clearTimeout, setImmediate, setInterval, setTimeout } from "node:timers";

/**
 * The time between rare ticks, in milliseconds. Each tick wakes the process, which costs more than the tick itself. Most calls
 * are answered before anything is due, and a program may watch for changes as long as it runs.
 */
export const rareTickMs = 10 * tickMilliseconds;

/** The same while only long polls wait, which are repeated after a second. */
export const idleTickMs = 450;

export interface Time {
  /** A clock in milliseconds that never goes back. */
  readonly now: () => number;
  /**
   * Calls `run` regularly, until the returned function is called. `run` may get a time of this clock. All messages that
   * had arrived by that time have been read, so an answer that was due by then is late.
   */
  readonly every: (milliseconds: number, run: (readUntil?: number) => void) => () => void;
}

/**
 * Calls `run` after this time, once all messages that arrived in it have been read. So an answer that arrived in time
 * never counts as late, even if the program was busy.
 *
 * @returns a function that prevents the call
 */
export function whenLate(milliseconds: number, run: () => void): () => void {
  let isWanted = true;
  const timer = setTimeout(() => setImmediate(() => isWanted && run()), milliseconds);
  return () => {
    isWanted = false;
    clearTimeout(timer);
  };
}

export const realTime: Time = {
  now: () => performance.now(),
  every(milliseconds, run) {
    let isWanted = true;
    // After a long computation, timers run before the arrived messages, which may contain the answer. So the check runs
    // after these. The program may compute again in between, so the check counts only the time until the timer ran.
    const timer = setInterval(() => {
      const readUntil = performance.now();
      setImmediate(() => isWanted && run(readUntil));
    }, milliseconds);
    return () => {
      isWanted = false;
      clearInterval(timer);
    };
  },
};
