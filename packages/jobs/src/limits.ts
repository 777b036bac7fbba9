/** The limits of queues and schedules. They decide which commands are refused, so they belong to the versions of both machines. */
import { maxDurationMs, maxNameLength } from "@synod/machines/internal";

export const jobLimits = {
  /** Characters of the name of a queue or schedule, and of the id or key of a job. */
  nameLength: maxNameLength,
  /** Characters of the error that a dead letter keeps. */
  errorLength: 500,
  dataBytes: 512 * 1024,
  /** Characters of the trace id, span id and flags that a job or run stores. */
  traceLength: 64,
  /** Queues that have jobs. */
  queues: 10_000,
  /** Characters of the rule of a schedule. */
  ruleLength: 1000,
  /** The input of the runs of a schedule. */
  scheduleInputBytes: 64 * 1024,
  /** Jobs in one answer. An answer ends earlier when their data has reached `pageBytes`. */
  pageJobs: 1000,
  pageBytes: 512 * 1024,
  /** The backoff stops doubling here. */
  backoffMs: 3_600_000,
  /** Any delay or timeout: ten years. */
  durationMs: maxDurationMs,
} as const;
