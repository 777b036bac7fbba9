/**
 * Cuts long work into steps, so that small calls need not wait for it. In each turn of the event loop, all steps share one slice of
 * time. The rest of the turn belongs to the sockets and to the replica.
 */
import { performance } from "node:perf_hooks";
import { nextTick } from "node:process";
import { setImmediate } from "node:timers";

/** The kinds of work take turns. In one queue, each part of a large request would wait for a page of each list. */
export type Work = "small reads" | "long calls" | "events" | "receiving" | "sending";

const sliceMs = 10;

/** How many keys or messages one step processes. That takes a few milliseconds. */
export const stepCount = 5000;
/** The same for bytes that are encoded. */
export const stepBytes = 1024 * 1024;

export class Scheduler {
  /** The kind that has waited longest is first. No set is empty. */
  readonly #waiting = new Map<Work, Set<() => void>>();
  /** Undefined if this turn has had no step yet. */
  #sliceEndsMs: number | undefined;

  /** Whether a step may run at once, because none of its kind waits, and the slice has time left. */
  admits(work: Work): boolean {
    if (this.#waiting.has(work)) return false;
    if (this.#sliceEndsMs !== undefined) return performance.now() < this.#sliceEndsMs;
    this.#sliceEndsMs = performance.now() + sliceMs;
    setImmediate(this.#turn);
    return true;
  }

  /** Resolves when the caller may take a step. */
  wait(work: Work = "long calls"): Promise<void> {
    if (this.admits(work)) return Promise.resolve();
    return new Promise((resume) => this.#waiting.set(work, (this.#waiting.get(work) ?? new Set()).add(resume)));
  }

  readonly #turn = (): void => {
    if (this.#waiting.size === 0) this.#sliceEndsMs = undefined;
    else queueMicrotask(() => void this.#runSlice().then(() => setImmediate(this.#turn)));
  };

  async #runSlice(): Promise<void> {
    const endsMs = (this.#sliceEndsMs = performance.now() + sliceMs);
    for (const [work, steps] of this.#waiting) {
      for (const resume of steps) {
        steps.delete(resume);
        resume();
        // The step runs in microtasks, as this loop does, and these end before the next tick.
        await new Promise((resolve) => nextTick(resolve));
        if (performance.now() >= endsMs) break;
      }
      this.#waiting.delete(work);
      if (steps.size > 0) this.#waiting.set(work, steps);
      if (performance.now() >= endsMs) return;
    }
  }
}

/** All servers of a thread share its event loop. */
export const scheduler = new Scheduler();

/** Calls `each` with every index below `count`, and lets other work run in between. */
export async function inSteps(count: number, each: (index: number) => void): Promise<void> {
  for (let start = 0; start < count; start += stepCount) {
    if (start > 0) await scheduler.wait();
    for (let index = start; index < Math.min(start + stepCount, count); index++) each(index);
  }
}
