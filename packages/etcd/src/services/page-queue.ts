/**
 * Lets the long lists of a server read one page in each turn of the event loop. A page of each of fifty lists would take longer than
 * an election timeout, and the roles of the node may share this thread.
 */
import { setImmediate } from "node:timers/promises";

export class PageQueue {
  #last: Promise<void> = Promise.resolve();
  #size = 0;

  get isEmpty(): boolean {
    return this.#size === 0;
  }

  /** Resolves when the caller may read a page. */
  wait(): Promise<void> {
    this.#size += 1;
    return (this.#last = this.#last.then(async () => {
      await setImmediate();
      this.#size -= 1;
    }));
  }
}
