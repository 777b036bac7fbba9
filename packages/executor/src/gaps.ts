/** Ranges of keys that are known to have no row. Scans jump over them, instead of passing the same deleted rows again and again. */
import { newSortedMap } from "@synod/rows/internal";

/** Beyond this many, all are forgotten, and scans find again those that still matter. */
const maxGaps = 8192;

export class Gaps {
  /** The end of each by its beginning. The end is not part of it. They neither overlap nor touch. */
  readonly #ends = newSortedMap<string>();

  clear(): void {
    this.#ends.clear();
  }

  /** No key from `from` on and before `to` has a row. */
  add(from: string, to: string): void {
    const ends = this.#ends;
    for (let gap = ends.getPairOrNextLower(to); gap && gap[1] >= from; gap = ends.getPairOrNextLower(to)) {
      ends.delete(gap[0]);
      if (gap[0] < from) from = gap[0];
      if (gap[1] > to) to = gap[1];
    }
    this.#set(from, to);
  }

  /** This key gets a row. */
  split(key: string): void {
    const gap = this.#ends.size === 0 ? undefined : this.#ends.getPairOrNextLower(key);
    if (gap === undefined || gap[1] <= key) return;
    this.#ends.delete(gap[0]);
    this.#set(gap[0], key);
    this.#set(`${key}\0`, gap[1]);
  }

  /** Where a scan goes on that has reached this edge: its `from`, or its `to` if it is reverse. */
  skip(edge: string, isReverse: boolean): string {
    const gap = isReverse ? this.#ends.nextLowerPair(edge) : this.#ends.getPairOrNextLower(edge);
    return gap === undefined || gap[1] < edge ? edge : gap[isReverse ? 0 : 1];
  }

  #set(from: string, to: string): void {
    if (this.#ends.size >= maxGaps) this.clear();
    if (from < to) this.#ends.set(from, to);
  }
}
