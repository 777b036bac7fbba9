/**
 * Remembers the seeds that reached rare situations, so that a search can run variants of them. Mistakes that appear
 * only in such situations are found sooner than with new seeds alone.
 */
import { variantAfter } from "@synod/world/internal";

interface Situation {
  /** The number of tasks that reported the situation. */
  times: number;
  /** The last seed that reached the situation, or the last variant of that seed that was run. */
  seed: number;
}

export class RareSeeds {
  readonly #situations = new Map<string, Situation>();

  /** @param reachedBy for each situation, a seed that reached it */
  add(reachedBy: Readonly<Record<string, number>>): void {
    for (const [name, seed] of Object.entries(reachedBy)) {
      const times = (this.#situations.get(name)?.times ?? 0) + 1;
      this.#situations.set(name, { times, seed });
    }
  }

  /** Returns the next variant of a seed that reached the rarest situation; undefined when there is none. */
  next(): number | undefined {
    const [rarest] = [...this.#situations.values()].sort((one, other) => one.times - other.times);
    const variant = rarest && variantAfter(rarest.seed);
    if (rarest === undefined || variant === undefined) return undefined;
    // This counts as reaching the situation, so that all situations take turns.
    rarest.times += 1;
    rarest.seed = variant;
    return variant;
  }
}
