/**
 * Finds the versions that a range of keys has now, or had before a change of the log. It follows the present keys and those deleted since
 * back through their versions, so a put need not update a second index.
 */
import { mergeSorted } from "../merge-sorted.ts";
import { isVersionWithin, type Bounds } from "./bounds.ts";
import { none } from "./changes-log.ts";
import type { Revisions } from "./revisions.ts";

/** Versions are scattered in memory, and changes are not. So a version takes up to this many times as long. */
const changesPerVersion = 32;

/** Valid until the next write. */
export class RangeVersions {
  readonly #revisions: Revisions;
  readonly #bounds: Bounds;
  readonly #unseen: number;
  /** The versions that were deleted since. A key may be among them several times, and may exist again. */
  readonly #deleted: readonly Uint32Array[];
  readonly #presentCount: number;
  /** The present and the deleted keys; at least `count`. */
  readonly keyCount: number;
  readonly #changeCount: number;
  /** The number of later versions that were passed. */
  #passed = 0;

  /** @param unseen the first change that the reader does not see */
  constructor(revisions: Revisions, bounds: Bounds, unseen: number) {
    const { log, state } = revisions;
    this.#revisions = revisions;
    this.#bounds = bounds;
    this.#unseen = unseen;
    this.#deleted = unseen === log.next ? [] : log.deletions.since(unseen, bounds);
    this.#presentCount = state.countRange(bounds.start, bounds.end);
    this.keyCount = this.#deleted.reduce((sum, { length }) => sum + length, this.#presentCount);
    this.#changeCount = log.next - unseen;
  }

  /** About how many changes could be examined in the time of `count`. It is equal on all replicas. */
  get countCost(): number {
    return Math.min(changesPerVersion * this.keyCount, this.#changeCount);
  }

  /** Examines the versions of the range if they are few, and otherwise the changes since. */
  count(): number {
    return this.#countByVersions(this.#changeCount / changesPerVersion) ?? this.#countByChanges();
  }

  /** The places of the versions, in the order of their keys. */
  places(): Iterable<number> {
    const { log, state } = this.#revisions;
    if (this.#unseen === log.next) return this.#present();
    const lists = [this.#present(), ...this.#deleted].map((places) => this.#seen(places));
    return mergeSorted(lists, state.entries.versions.byKey);
  }

  /** The same as `places`, and faster for a reader that needs all of them. */
  allPlaces(): Uint32Array {
    const { log, state } = this.#revisions;
    if (this.#unseen !== log.next) return Uint32Array.from(this.places());
    return state.placesFrom(this.#bounds.start, this.#presentCount);
  }

  /** Undefined as soon as the first keys have more than their share of `maxVersions`. */
  #countByVersions(maxVersions: number): number | undefined {
    if (this.keyCount >= maxVersions) return undefined;
    let count = 0;
    let keys = 0;
    for (const places of [this.#present(), ...this.#deleted]) {
      for (const place of places) {
        if (this.#passed > (maxVersions * keys) / this.keyCount) return undefined;
        keys += 1;
        if (this.#seenVersion(place) !== none) count += 1;
      }
    }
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

  /** Follows a key back from a later version. `none` if it was created after the reader's revision. */
  #seenVersion(place: number): number {
    const { log, state, first } = this.#revisions;
    const { versions } = state.entries;
    const revision = log.revision(this.#unseen);
    let version = place;
    while (version !== none && (versions.modified(version) || first) >= revision) {
      const writer = log.numberOf(versions.change(version));
      if (writer < this.#unseen) break;
      version = log.before(writer);
      this.#passed += 1;
    }
    return version;
  }
}
