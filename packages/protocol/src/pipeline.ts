/**
 * Decides how many batches may be under way at once. Few are cheapest, because each then has more calls. But over a long distance, a
 * call that must wait for an earlier batch takes a second round trip. The distance is judged by the shortest round trip, because load
 * makes the others longer. More batches would add to that load, so the depth grows by one with each answer, and a slow answer halves it.
 */

/** The pipeline has room for one batch per millisecond of the round trip, up to this many. */
const maxDepth = 8;
/** An answer that takes this many times the shortest round trip has mostly waited in queues. */
const congestedFactor = 3;
/** A round trip counts in its period and the next one. Afterwards the members may have changed. */
const periodMs = 10 * 60_000;

export class Pipeline {
  depth = 1;
  /** The shortest round trips of the present period and of the previous one. */
  #presentMs = Infinity;
  #previousMs = Infinity;
  #periodEndsMs = -Infinity;

  answered(sentAtMs: number, nowMs: number): void {
    if (nowMs >= this.#periodEndsMs) {
      this.#previousMs = this.#presentMs;
      this.#presentMs = Infinity;
      this.#periodEndsMs = nowMs + periodMs;
    }
    const tookMs = nowMs - sentAtMs;
    this.#presentMs = Math.min(this.#presentMs, tookMs);
    const shortestMs = Math.min(this.#presentMs, this.#previousMs);
    const wanted = tookMs > congestedFactor * shortestMs ? this.depth / 2 : this.depth + 1;
    this.depth = Math.max(1, Math.floor(Math.min(wanted, shortestMs, maxDepth)));
  }
}
