/**
 * Runs seeds in parallel until one breaks a rule.
 *
 * Seeds are started in ascending order, and all running ones are completed. So the result is the lowest failing seed of
 * the range, whatever the number and speed of the threads. A search for a given time has no range; every second task
 * runs variants of seeds that reached a rare situation.
 */
import type { Pool } from "./pool.ts";
import { RareSeeds } from "./rare-seeds.ts";
import { Totals, type Counts } from "./totals.ts";
import type { SeedOptions } from "@synod/museum";
import type { Failed } from "./tasks.ts";

export interface SearchPlan extends SeedOptions {
  readonly first: number;
  /** The last seed of the range. */
  readonly last: number;
  /** No new seeds are started after this time. */
  readonly seconds: number | undefined;
}

export interface Searched {
  readonly counts: Counts;
  readonly wallSeconds: number;
  /** How many of the runs were variants of earlier seeds. */
  readonly variants: number;
  /** The lowest seed that broke a rule. */
  readonly failed: Failed | undefined;
}

/** The result before any seed was run. */
export const nothingSearched: Searched = {
  counts: new Totals().counts(),
  wallSeconds: 0,
  variants: 0,
  failed: undefined,
};

/**
 * The number of seeds in a task. They take some tenths of a second, for one message to the thread and one back. If the
 * length of the runs was given, each seed is a task.
 */
const mostSeedsPerTask = 4;

/** The number of tasks that each thread gets in advance, so that it never waits for the next one. */
const tasksPerThread = 2;

/**
 * Explains errors that do not come from a run: the pool has ended a thread because it took too long or needed too much
 * memory.
 */
function explain(cause: unknown): string {
  if (!(cause instanceof Error)) return String(cause);
  return cause.name === "AbortError" ? "one of these seeds takes longer than two minutes" : cause.message;
}

/** @param onSearched called after each task with the progress */
export async function search(
  pool: Pool,
  { first, last, seconds, ...options }: SearchPlan,
  onSearched: (searched: Searched) => void,
): Promise<Searched> {
  const began = performance.now();
  const wallSeconds = (): number => (performance.now() - began) / 1000;
  const lanes = pool.threads * tasksPerThread;
  const share = Math.floor((last - first + 1) / (lanes * 2));
  const seedsPerTask = options.length === undefined ? Math.max(1, Math.min(mostSeedsPerTask, share)) : 1;
  const totals = new Totals();
  let next = first;
  const rareSeeds = new RareSeeds();
  let tasks = 0;
  let variants = 0;
  let failed: Failed | undefined;
  const searched = (): Searched => ({ counts: totals.counts(), wallSeconds: wallSeconds(), variants, failed });
  const begin = (): { readonly first: number; readonly last: number } => {
    tasks += 1;
    const variant = seconds !== undefined && tasks % 2 === 0 ? rareSeeds.next() : undefined;
    if (variant !== undefined) {
      variants += 1;
      return { first: variant, last: variant };
    }
    const range = { first: next, last: Math.min(last, next + seedsPerTask - 1) };
    next = range.last + 1;
    return range;
  };
  const isOver = (): boolean =>
    failed !== undefined || next > last || (seconds !== undefined && wallSeconds() >= seconds);
  const run = async (): Promise<void> => {
    while (!isOver()) {
      const range = begin();
      const result = await pool.run("seeds", { ...options, ...range }).catch((cause: unknown) => {
        throw new Error(`seeds ${range.first}..${range.last}: ${explain(cause)}`, { cause });
      });
      totals.add(result.counts);
      rareSeeds.add(result.reachedBy);
      if (result.failed !== undefined && result.failed.seed < (failed?.seed ?? Infinity)) failed = result.failed;
      onSearched(searched());
    }
  };
  await Promise.all(Array.from({ length: lanes }, run));
  return searched();
}
