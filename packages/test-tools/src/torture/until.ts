/** Waits for a time or a condition, unless the run ends first. */
import { setTimeout as timeout } from "node:timers/promises";

/** The time limit for what must happen although one round of faults follows another. */
const limitMs = 300_000;
const pollMs = 100;

/** Resolves after the time, or when the signal aborts. */
export async function wait(milliseconds: number, signal: AbortSignal): Promise<void> {
  await timeout(milliseconds, undefined, { signal }).catch((failure: unknown) => {
    if (!signal.aborted) throw failure;
  });
}

/**
 * Resolves when the condition holds, or the signal aborts. Rejects after the time limit.
 *
 * @param what completes "waited five minutes for"
 */
export async function until(what: string, holds: () => boolean | Promise<boolean>, signal: AbortSignal): Promise<void> {
  const end = performance.now() + limitMs;
  while (!signal.aborted && !(await holds())) {
    if (performance.now() > end) throw new Error(`waited five minutes for ${what}`);
    await wait(pollMs, signal);
  }
}
