/** Measures how long syncs take. Many disks become slow before they fail. */

/**
 * Syncs are counted in classes by their duration. These are the upper bounds of the classes in seconds, from a fast
 * flash disk to a disk that stalls.
 */
export const syncBounds: readonly number[] = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
];

export interface SyncReport {
  /** The number of syncs in each class. The last number counts syncs that took longer than the last bound. */
  readonly counts: readonly number[];
  /** The duration of all syncs together, in seconds. */
  readonly seconds: number;
  /** The average duration of the last 20 syncs in seconds, without the slowest one, because a good disk may stall once. */
  readonly recentSeconds: number;
  /** How long the oldest running sync has taken so far, in seconds; 0 when none is running. */
  readonly runningSeconds: number;
}

const recentSyncs = 20;

export class SyncTimes {
  readonly #counts: number[] = Array.from({ length: syncBounds.length + 1 }, () => 0);
  #seconds = 0;
  /** The durations of the last syncs, as a ring. */
  readonly #recent = new Float64Array(recentSyncs);
  #next = 0;
  /** The running syncs in the order of their start, each with its start time from `performance.now()`. */
  readonly #running = new Set<{ readonly since: number }>();

  /** Called when a sync begins; call the returned function when it ends. */
  begin(): () => void {
    const sync = { since: performance.now() };
    this.#running.add(sync);
    return () => {
      this.#running.delete(sync);
      const seconds = secondsSince(sync);
      const index = syncBounds.findIndex((bound) => seconds <= bound);
      const counted = index === -1 ? syncBounds.length : index;
      this.#counts[counted] = (this.#counts[counted] ?? 0) + 1;
      this.#seconds += seconds;
      this.#recent[this.#next] = seconds;
      this.#next = (this.#next + 1) % recentSyncs;
    };
  }

  report(): SyncReport {
    const [oldest] = this.#running;
    const usual = this.#recent.toSorted().subarray(0, -1);
    return {
      counts: [...this.#counts],
      seconds: this.#seconds,
      recentSeconds: usual.reduce((sum, seconds) => sum + seconds) / usual.length,
      runningSeconds: oldest === undefined ? 0 : secondsSince(oldest),
    };
  }
}

function secondsSince({ since }: { readonly since: number }): number {
  return (performance.now() - since) / 1000;
}
