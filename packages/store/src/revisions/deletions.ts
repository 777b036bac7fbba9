/**
 * An index of the deletions in the log of changes, because the index of the present keys no longer has their keys. It consists of
 * sorted runs, in the order of the log. So a compaction drops whole runs, and does no work for each key.
 */
import type { Versions } from "../memory/versions.ts";
import { isVersionWithin, type Bounds } from "./bounds.ts";

const runLength = 1024;

/** The parts of the log of changes that the index reads. */
interface Log {
  readonly oldest: number;
  before(change: number): number;
}

interface Run {
  /** The numbers of its deletions, in the order of the log; never empty. */
  readonly changes: number[];
  /** The places of the deleted versions, in the order of their keys; undefined until the run is full. */
  sorted: Uint32Array | undefined;
}

export class Deletions {
  readonly #log: Log;
  readonly #versions: Versions;
  readonly #runs: Run[] = [];

  constructor(log: Log, versions: Versions) {
    this.#log = log;
    this.#versions = versions;
  }

  add(change: number): void {
    const run = this.#runs.at(-1);
    if (run === undefined || run.changes.length === runLength)
      return void this.#runs.push({ changes: [change], sorted: undefined });
    run.changes.push(change);
    // The keys of freed changes cannot be read any more.
    if (run.changes.length === runLength && firstOf(run) >= this.#log.oldest)
      run.sorted = this.#sort(run.changes.map((each) => this.#log.before(each)));
  }

  /** Drops the runs whose changes the log has freed. */
  trim(): void {
    while (this.#runs[0] !== undefined && lastOf(this.#runs[0]) < this.#log.oldest) this.#runs.shift();
  }

  /** The places of the versions of a range that were deleted from a change on, as lists that are each sorted by key. */
  since(change: number, bounds: Bounds): Uint32Array[] {
    const lists: Uint32Array[] = [];
    for (const run of this.#runs) {
      if (lastOf(run) < change) continue;
      const sorted = firstOf(run) >= change ? run.sorted : undefined;
      const places = sorted === undefined ? this.#scan(run, change, bounds) : this.#search(sorted, bounds);
      if (places.length > 0) lists.push(places);
    }
    return lists;
  }

  #scan({ changes }: Run, first: number, bounds: Bounds): Uint32Array {
    const places: number[] = [];
    for (const change of changes) {
      if (change < first) continue;
      const place = this.#log.before(change);
      if (isVersionWithin(bounds, this.#versions, place)) places.push(place);
    }
    return this.#sort(places);
  }

  #search(sorted: Uint32Array, { start, end }: Bounds): Uint32Array {
    return sorted.subarray(this.#countBelow(sorted, start), end && this.#countBelow(sorted, end));
  }

  #countBelow(sorted: Uint32Array, key: Uint8Array): number {
    let low = 0;
    let high = sorted.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#versions.compareKey(sorted[middle] ?? 0, key, 0, key.length) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** An array takes one pass if it is sorted already, as after the deletion of a range. A typed array does not. */
  #sort(places: number[]): Uint32Array {
    return new Uint32Array(places.sort(this.#versions.byKey));
  }
}

function firstOf({ changes }: Run): number {
  return changes[0] ?? 0;
}

function lastOf({ changes }: Run): number {
  return changes.at(-1) ?? 0;
}
