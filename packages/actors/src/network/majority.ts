/** Whether the cluster of a node works. A recovered or restored cluster asks this before it stops an old node. */
import type { Majority } from "@synod/protocol/internal";

/** A recovered cluster calls lost nodes that reappear sooner than this. */
const settlingSeconds = 4;

export class MajorityWatch {
  readonly #has: () => boolean;
  #seconds = 0;

  /** @param has whether the node reaches a majority now */
  constructor(has: () => boolean) {
    this.#has = has;
  }

  get majority(): Majority {
    if (!this.#has()) return "none";
    return this.#seconds < settlingSeconds ? "new" : "working";
  }

  /** Called once a second. A thread that is busy with its log answers no calls, and does not count that time either. */
  tick(): void {
    if (this.#has()) this.#seconds += 1;
  }
}
