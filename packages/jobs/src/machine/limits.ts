/** The limits of queues and schedules. They decide which commands are refused, so they belong to the versions of both machines. */
import { maxDurationMs, maxNameLength } from "@synod/machines/internal";

export const jobLimits = {
  /** Characters of the name of a queue or schedule, and of the id or key of a job. */
  nameLength: maxNameLength,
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
  /** Positions that one page of a list looks at, most of which may be gaps. */
  pagePositions: 50_000,
  /** The backoff stops doubling here. */
  backoffMs: 3_600_000,
  /** Any delay or timeout: ten years. */
  durationMs: maxDurationMs,
} as const;

export { requireText, requireWhole } from "@synod/machines/internal";
export { QueueFull } from "@synod/machines/internal";
