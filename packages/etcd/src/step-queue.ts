/**
 * Lets long calls take their steps one after the other, with other work between them. If each of fifty lists read a page in the same turn
 * of the event loop, that turn would take longer than an election timeout.
 */
import { performance } from "node:perf_hooks";
import { nextTick } from "node:process";
import { setImmediate } from "node:timers/promises";

/** After steps have taken this long, the event loop gets a turn. */
const sliceMs = 10;

export class StepQueue {
  #last: Promise<void> = Promise.resolve();
  #size = 0;
  #sliceEndsMs = -Infinity;

  get isEmpty(): boolean {
    return this.#size === 0;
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
      await setImmediate();
      this.#sliceEndsMs = performance.now() + sliceMs;
    }
    this.#size -= 1;
  };
}

/** All servers of a thread share its event loop. */
export const steps = new StepQueue();
