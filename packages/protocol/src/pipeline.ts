/**
 * Decides how many batches may be under way at once. Few are cheapest, because each then has more calls. But over a long distance, a
 * call that must wait for an earlier batch takes a second round trip. Only the shortest round trip counts, because load makes the
 * others longer, and more batches would add to the load.
 */

/** The pipeline has room for one batch per millisecond of the round trip, up to this many. */
const maxDepth = 8;
/** After this time the shortest round trip is measured anew, because the members may have changed. */
const keptMs = 10 * 60_000;

export class Pipeline {
  depth = 1;
  #shortestMs = Infinity;
  #measuredAtMs = 0;

  answered(sentAtMs: number, nowMs: number): void {
    const tookMs = nowMs - sentAtMs;
    if (tookMs > this.#shortestMs && nowMs - this.#measuredAtMs < keptMs) return;
    this.#shortestMs = tookMs;
    this.#measuredAtMs = nowMs;
    this.depth = Math.max(1, Math.min(Math.floor(tookMs), maxDepth));
  }
}
