/** The limits of queues and schedules. They decide which commands are refused, so they belong to version 1 of both machines. */

export const jobLimits = {
  /** Characters of the name of a queue or schedule, and of the id of a job. */
  nameLength: 200,
  /** Characters of the error that a dead letter keeps. */
  errorLength: 500,
  dataBytes: 512 * 1024,
  /** Jobs of all queues. Each needs at most one timer, and a machine may have 2,000,000. */
  jobs: 1_500_000,
  /** Bytes of the data, ids and errors of all queues. */
  sizeBytes: 512 * 1024 * 1024,
  /** Queues that have jobs. */
  queues: 10_000,
  schedules: 10_000,
  /** Characters of the rule of a schedule. */
  ruleLength: 1000,
  /** Jobs in one answer. An answer ends earlier when their data has reached `pageBytes`. */
  pageJobs: 1000,
  pageBytes: 512 * 1024,
  /** The backoff stops doubling here. */
  backoffMs: 3_600_000,
  /** Any delay or timeout: ten years. */
  durationMs: 3650 * 86_400_000,
} as const;

/** A job was not added, because its queue or the cluster has reached a limit. */
export class QueueFull extends Error {
  override readonly name = "QueueFull";
  readonly _tag = "QueueFull";
}

/** @throws RangeError */
export function requireWhole(name: string, value: unknown, min: number, max: number = jobLimits.durationMs): void {
  if (Number.isInteger(value) && Number(value) >= min && Number(value) <= max) return;
  const got = typeof value === "string" ? JSON.stringify(value) : String(value);
  throw new RangeError(`${name}: expected a whole number from ${min} to ${max}, got ${got}`);
}

/** @throws TypeError, RangeError */
export function requireText(name: string, value: unknown, maxLength: number = jobLimits.nameLength): void {
  if (typeof value !== "string") throw new TypeError(`${name}: expected a string, got ${typeof value}`);
  if (value.length > 0 && value.length <= maxLength) return;
  throw new RangeError(`${name}: expected 1 to ${maxLength} characters, got ${value.length}`);
}
