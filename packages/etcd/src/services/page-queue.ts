/**
 * Lets the lists of a server read their pages one after the other, with other work between them. A page of each of fifty lists would
 * take longer than an election timeout, and the roles of the node may share this thread.
 */
import { performance } from "node:perf_hooks";
import { nextTick } from "node:process";
import { setImmediate } from "node:timers/promises";

/** After pages have taken this long, the event loop gets a turn. */
const sliceMs = 10;

export class PageQueue {
  #last: Promise<void> = Promise.resolve();
  #size = 0;
  #sliceEndsMs = -Infinity;

  get isEmpty(): boolean {
    return this.#size === 0;
  }

  /** Resolves when the caller may read a page. */
  wait(): Promise<void> {
    this.#size += 1;
    return (this.#last = this.#last.then(this.#next));
  }

  readonly #next = async (): Promise<void> => {
    // The list before reads its page in microtasks, and these end before the next tick.
    await new Promise((resolve) => nextTick(resolve));
    if (performance.now() >= this.#sliceEndsMs) {
      await setImmediate();
      this.#sliceEndsMs = performance.now() + sliceMs;
    }
    this.#size -= 1;
  };
}
