/** Finds the versions that a range of keys has now, or had before a change of the log. */
import { mergeSorted } from "../merge-sorted.ts";
import { isVersionWithin, type Bounds } from "./bounds.ts";
import { none } from "./changes-log.ts";
import type { Revisions } from "./revisions.ts";

/** Valid until the next write. */
export class RangeVersions {
  readonly #revisions: Revisions;
  readonly #bounds: Bounds;
  readonly #unseen: number;
  /** The versions that were deleted since. A key may be among them several times, and may exist again. */
  readonly #deleted: readonly Uint32Array[];
  readonly #presentCount: number;
  /** The number of keys or changes that `count` examines. It is equal on all replicas. */
  readonly countCost: number;

  /** @param unseen the first change that the reader does not see */
  constructor(revisions: Revisions, bounds: Bounds, unseen: number) {
    const { log, state } = revisions;
    this.#revisions = revisions;
    this.#bounds = bounds;
    this.#unseen = unseen;
    this.#deleted = unseen === log.next ? [] : log.deletions.since(unseen, bounds);
    this.#presentCount = state.countRange(bounds.start, bounds.end);
    const keys = this.#deleted.reduce((sum, { length }) => sum + length, this.#presentCount);
    this.countCost = Math.min(keys, log.next - unseen);
  }

  /** Examines the keys of the range, or the changes since, whichever are fewer. */
  count(): number {
    return this.countCost < this.#revisions.log.next - this.#unseen ? this.#countByKeys() : this.#countByChanges();
  }

  /** The places of the versions, in the order of their keys. */
  places(): Iterable<number> {
    const { log, state } = this.#revisions;
    if (this.#unseen === log.next) return this.#present();
    const lists = [this.#present(), ...this.#deleted].map((places) => this.#seen(places));
    return mergeSorted(lists, state.entries.versions.byKey);
  }

  #countByKeys(): number {
    let count = 0;
    for (const place of this.#present()) if (this.#seenVersion(place) !== none) count += 1;
    for (const places of this.#deleted) for (const place of places) if (this.#seenVersion(place) !== none) count += 1;
    return count;
  }

  #countByChanges(): number {
    const { log, state } = this.#revisions;
    let count = this.#presentCount;
    for (let change = this.#unseen; change < log.next; change++) {
      const isDeletion = log.isDeletion(change);
      if (!isDeletion && log.before(change) !== none) continue;
      if (isVersionWithin(this.#bounds, state.entries.versions, log.keyOf(change))) count += isDeletion ? 1 : -1;
    }
    return count;
  }

  *#present(): Generator<number, void> {
    const { state } = this.#revisions;
    for (const entry of state.range(this.#bounds.start, this.#bounds.end)) yield state.entries.place(entry);
  }

  *#seen(places: Iterable<number>): Generator<number, void> {
    for (const place of places) {
      const version = this.#seenVersion(place);
      if (version !== none) yield version;
    }
  }

  /** `none` if the key was created later. */
  #seenVersion(place: number): number {
    return this.#revisions.versionBefore(place, this.#unseen);
  }
}
