/**
 * Finds the job that kills its worker. A lost lease does not say which of its jobs was the cause, so a job that is lost again and again
 * runs in ever smaller groups. Only a loss while it had to run alone, and did, is its own failure.
 */

/** A limit on the jobs of a worker. It ends at a time, so that long jobs neither starve a suspect nor leave workers idle for long. */
export interface Isolation {
  readonly maxJobs: number;
  readonly untilMs: number;
}

/** What a job's losses in a row have shown. As an isolation, it says how long the job waits for a worker with so few jobs. */
export interface Suspicion extends Isolation {
  readonly losses: number;
}

/** The jobs of a lost lease are split into this many groups. */
const groups = 8;
const firstIsolationMs = 5000;

/** It doubles, so that it outlasts the other jobs of a worker in the end, and the time that a suspect needs to kill it. */
function isolationMs(losses: number): number {
  return firstIsolationMs * 2 ** Math.min(losses - 2, 20);
}

/** @param together the number of jobs that the worker had */
export function isGuilty(suspicion: Suspicion | undefined, together: number): boolean {
  return together === 1 && suspicion?.maxJobs === 1;
}

export function afterLoss(before: Suspicion | undefined, together: number, nowMs: number): Suspicion {
  // Most workers die for other reasons, so after a first loss all their jobs go on at once.
  if (before === undefined) return { losses: 1, maxJobs: Infinity, untilMs: nowMs };
  const losses = before.losses + (isGuilty(before, together) ? 0 : 1);
  const maxJobs = Math.min(before.maxJobs, Math.ceil(together / groups));
  return { losses, maxJobs, untilMs: nowMs + isolationMs(losses) };
}

/** The number of jobs that a worker may have now. */
export function limitOf(isolations: Iterable<Isolation>, nowMs: number): number {
  let limit = Infinity;
  for (const { maxJobs, untilMs } of isolations) if (nowMs < untilMs) limit = Math.min(limit, maxJobs);
  return limit;
}

/**
 * The isolation of a suspect that a worker with this many jobs takes. Groups that have waited for their whole time get none, so that
 * they do not run one after the other for long. A job that must run alone gets it whenever the worker is idle.
 */
export function isolationOf(
  { losses, maxJobs, untilMs }: Suspicion,
  jobs: number,
  nowMs: number,
): Isolation | undefined {
  const isIsolated = nowMs < untilMs || (maxJobs === 1 && jobs === 0);
  return isIsolated ? { maxJobs, untilMs: nowMs + isolationMs(losses) } : undefined;
}
