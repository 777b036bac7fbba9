/**
 * Finds the task that kills its process. A lost lease does not say which task was the cause, so a task that is lost again and again
 * runs in ever smaller groups. Only a loss while it had its instance to itself is its own failure.
 */

/** A limit on the tasks of an instance. It ends at a time, so that long tasks neither starve a suspect nor leave workers idle for long. */
export interface Isolation {
  readonly maxJobs: number;
  readonly untilMs: number;
}

/** What a task's losses in a row have shown. As an isolation, it says how long the task waits for an instance with so few others. */
export interface Suspicion extends Isolation {
  readonly losses: number;
  /** Whether the last one has cost an attempt. */
  readonly isCharged?: boolean;
  /** The instance that has lost it last, and until when only its former worker there may have it. */
  readonly instance?: number;
  readonly reservedUntilMs?: number;
}

/** The tasks of a lost instance are split into this many groups. */
const groups = 8;
const firstIsolationMs = 5000;

/** It doubles, so that it outlasts the other tasks of an instance in the end, and the time that a suspect needs to kill it. */
function isolationMs(losses: number): number {
  return firstIsolationMs * 2 ** Math.min(losses - 2, 20);
}

/** @param together the number of tasks that the instance had */
export function afterLoss(
  before: Suspicion | undefined,
  together: number,
  isGuilty: boolean,
  nowMs: number,
): Suspicion {
  // Most instances die for other reasons, so after a first loss all their tasks go on at once.
  if (before === undefined) return { losses: 1, maxJobs: Infinity, untilMs: nowMs };
  const losses = before.losses + (isGuilty ? 0 : 1);
  const maxJobs = Math.min(before.maxJobs, Math.ceil(together / groups));
  return { losses, maxJobs, untilMs: nowMs + isolationMs(losses), isCharged: isGuilty };
}

/** The number of tasks that an instance may have now. */
export function limitOf(isolations: Iterable<Isolation>, nowMs: number): number {
  let limit = Infinity;
  for (const { maxJobs, untilMs } of isolations) if (nowMs < untilMs) limit = Math.min(limit, maxJobs);
  return limit;
}

/**
 * The isolation of a suspect that an instance with this many tasks takes. Groups that have waited for their whole time get none, so that
 * they do not run one after the other for long. A task that must run alone gets it whenever the instance is idle.
 */
export function isolationOf(
  { losses, maxJobs, untilMs }: Suspicion,
  tasks: number,
  nowMs: number,
): Isolation | undefined {
  const isIsolated = nowMs < untilMs || (maxJobs === 1 && tasks === 0);
  return isIsolated ? { maxJobs, untilMs: nowMs + isolationMs(losses) } : undefined;
}
