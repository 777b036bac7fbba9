/** Whether the cluster of a node works. A recovered or restored cluster asks this before it stops an old node. */
import type { Majority } from "@synod/protocol/internal";

/** A recovered cluster calls lost nodes that reappear sooner than this. */
const settlingSeconds = 4;
/** A node restarts, or connects again after a pause of its machine, sooner than this. */
const returningSeconds = 5;

export class MajorityWatch {
  readonly #has: () => boolean;
  #seconds = 0;
  #secondsWithout = 0;

  /** @param has whether the node reaches a majority now */
  constructor(has: () => boolean) {
    this.#has = has;
  }

  get majority(): Majority {
    if (this.#seconds < settlingSeconds) return this.#has() ? "new" : "none";
    if (this.#has()) return "working";
    return this.#secondsWithout < returningSeconds ? "interrupted" : "none";
  }

  /** Called once a second. A thread that is busy with its log answers no calls, and does not count that time either. */
  tick(): void {
    const has = this.#has();
    if (has) this.#seconds += 1;
    this.#secondsWithout = has ? 0 : this.#secondsWithout + 1;
  }
}
