/** The changes that the store remembers, sorted by key. So a watch finds its changes without examining all others. */
import { byteString } from "@synod/wire";
import { LastWrites } from "@synod/replica/internal";
import type { Revisions } from "../revisions/revisions.ts";

/** How many changes are added for one query at most, because other work waits meanwhile. */
const addedAtOnce = 10_000;
/**
 * Separates a key from the number of a change. No key contains this character, because the characters of keys are
 * bytes.
 */
const behindKey = "\u0100";

export class ChangesByKey {
  readonly #revisions: Revisions;
  readonly #writes = new LastWrites();
  /** The range of changes that were added. They are added only when a query needs them, because often none does. */
  #first = 0;
  #next = 0;

  constructor(revisions: Revisions) {
    this.#revisions = revisions;
  }

  /**
   * Returns the changes from `change` on whose keys begin with `beginning`, in order.
   *
   * @returns `next`: the first change that was not examined
   */
  since(beginning: string, change: number): { readonly changes: Iterable<number>; readonly next: number } {
    // Every key begins with the empty text.
    if (beginning === "") return this.#allSince(change);
    this.#add();
    if (this.#next <= change) return { changes: [], next: change };
    return { changes: this.#writes.find(beginning, change).map(({ slot }) => slot), next: this.#next };
  }

  #allSince(change: number) {
    const next = Math.max(change, Math.min(this.#revisions.log.next, change + addedAtOnce));
    return { changes: Array.from({ length: next - change }, (_, index) => change + index), next };
  }

  #add(): void {
    const { log, state } = this.#revisions;
    const { kept } = log;
    // Changes that the store has forgotten are removed only when they are half of all.
    if (this.#next < kept || this.#first + 2 * (log.next - kept) + addedAtOnce < this.#next) {
      this.#writes.clear();
      this.#first = kept;
      this.#next = kept;
    }
    const end = Math.min(log.next, this.#next + addedAtOnce);
    for (; this.#next < end; this.#next++) {
      const key = byteString(state.entries.versions.key(log.keyOf(this.#next)));
      this.#writes.add(`${key}${behindKey}${this.#next}`, this.#next, 0);
    }
  }
}
