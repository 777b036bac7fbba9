/**
 * The latest changes, sorted by key. So a watch finds its changes without examining all others. A watch that is further
 * behind examines each change, because an index of a long history would need more memory than the history itself.
 */
import { byteString } from "@synod/wire/internal";
import { LastWrites } from "./last-writes.ts";
import type { Revisions } from "../revisions/revisions.ts";

/** How many changes are added for one query at most, because other work waits meanwhile. */
const addedAtOnce = 10_000;
/** A watch that is at most this far behind examines each change. So watches that keep up need no index. */
const fewChanges = 128;
/** The index has at least this many of the latest changes once it is complete, and at most about twice as many. */
const indexed = 100_000;
/** This many of the next changes show whether a watch wants many of them. */
const samples = 32;
/** Only the beginning of a long key is in the index. */
const indexedKeyBytes = 1024;

export class ChangesByKey {
  readonly #revisions: Revisions;
  /** The last change of each key. */
  readonly #writes = new LastWrites();
  /** For each change from `#first` on, the one before it whose key is the same in the index, or -1. */
  #earlier: number[] = [];
  /** The range of changes that were added. They are added only when a query needs them, because often none does. */
  #first = 0;
  #next = 0;

  constructor(revisions: Revisions) {
    this.#revisions = revisions;
  }

  /**
   * Returns the changes from `change` on whose keys begin with `beginning`, in order, and possibly others.
   *
   * @returns `next`: the first change that was not examined
   */
  since(beginning: string, change: number): { readonly changes: Iterable<number>; readonly next: number } {
    // Every key begins with the empty text.
    if (beginning === "" || this.#revisions.log.next - change <= fewChanges) return this.#allSince(change);
    this.#add();
    if (change < this.#first) return this.#allSince(change);
    if (this.#next <= change) return { changes: [], next: change };
    const changes: number[] = [];
    for (const { slot: last } of this.#writes.find(beginning.slice(0, indexedKeyBytes), change)) {
      for (let each = last; each >= change; each = this.#earlier[each - this.#first] ?? -1) changes.push(each);
    }
    return { changes: changes.sort((one, other) => one - other), next: this.#next };
  }

  /**
   * The same for a reader that takes only a page. The index collects all later changes for each page, so it is not used if many of the
   * next changes are wanted.
   */
  pageSince(beginning: string, change: number, isWanted: (change: number) => boolean) {
    const count = Math.min(this.#revisions.log.next - change, addedAtOnce);
    if (count <= fewChanges) return this.#allSince(change);
    let wanted = 0;
    for (let at = 0; at < samples; at++) if (isWanted(change + Math.floor((at * count) / samples))) wanted += 1;
    return wanted > samples / 8 ? this.#allSince(change) : this.since(beginning, change);
  }

  #allSince(change: number) {
    const next = Math.max(change, Math.min(this.#revisions.log.next, change + addedAtOnce));
    const changes: number[] = [];
    for (let each = change; each < next; each++) changes.push(each);
    return { changes, next };
  }

  #add(): void {
    const { log, state } = this.#revisions;
    const first = Math.max(log.oldest, log.next - indexed);
    // Older changes are removed only when they are half of all.
    if (this.#next < first || this.#first + 2 * (log.next - first) + addedAtOnce < this.#next) {
      this.#writes.clear();
      this.#earlier = [];
      this.#first = first;
      this.#next = first;
    }
    const end = Math.min(log.next, this.#next + addedAtOnce);
    for (; this.#next < end; this.#next++) {
      const key = state.entries.versions.key(log.keyOf(this.#next));
      const name = byteString(key, 0, Math.min(key.length, indexedKeyBytes));
      this.#earlier.push(this.#writes.add(name, this.#next) ?? -1);
    }
  }
}
