/**
 * Lets long calls take their steps one after the other, with other work between them. If each of fifty lists read a page in the same turn
 * of the event loop, that turn would take longer than an election timeout.
 */
import { performance } from "node:perf_hooks";
import { nextTick } from "node:process";
import { setImmediate } from "node:timers";

export class StepQueue {
  readonly #sliceMs: number;
  #last: Promise<void> = Promise.resolve();
  #size = 0;
  #sliceEndsMs = -Infinity;
  /** Whether the event loop has had a turn since the slice began. */
  #hasTurned = true;

  /** @param sliceMs after steps have taken this long, the event loop gets a turn */
  constructor(sliceMs = 10) {
    this.#sliceMs = sliceMs;
  }

  /** Whether a call may take its first step without waiting, because no other waits, and this turn has time left. */
  admitsAtOnce(): boolean {
    if (this.#size > 0) return false;
    if (performance.now() < this.#sliceEndsMs) return true;
    if (!this.#hasTurned) return false;
    this.#beginSlice();
    return true;
  }

  /** Resolves when the caller may take a step. */
  wait(): Promise<void> {
    // A call that is alone lets other work run after each step.
    if (this.#size === 0) this.#sliceEndsMs = -Infinity;
    this.#size += 1;
    return (this.#last = this.#last.then(this.#next));
  }

  readonly #next = async (): Promise<void> => {
    // The step before runs in microtasks, and these end before the next tick.
    await new Promise((resolve) => nextTick(resolve));
    if (performance.now() >= this.#sliceEndsMs) {
      await new Promise((resolve) => setImmediate(resolve));
      this.#beginSlice();
    }
    this.#size -= 1;
  };

  #beginSlice(): void {
    this.#sliceEndsMs = performance.now() + this.#sliceMs;
    this.#hasTurned = false;
    setImmediate(() => (this.#hasTurned = true));
  }
}

/** All servers of a thread share its event loop. */
export const steps = new StepQueue();
