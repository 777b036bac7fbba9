/** The names that only Synod's own packages use. They may change in any release. */
export { closeDeadlineOf, reporterOf, requireFunction, type CloseOptions } from "./handlers.ts";
export { jobPages } from "./job-pages.ts";
export {
  flowOptions,
  infoOf,
  Queue,
  type AddOptions,
  type CompletedJob,
  type DeadLetter,
  type Job,
  type JobCounts,
  type JobInfo,
  type JobListOptions,
  type JobState,
  type QueueOptions,
  type QueueWorker,
  type WorkOptions,
} from "./queue.ts";
export { newId } from "./new-id.ts";
export { ScheduleLoop } from "./schedule-loop.ts";
export {
  checkInput,
  startSchedule,
  type Schedule,
  type ScheduledRun,
  type ScheduleHandler,
  type ScheduleInput,
  type ScheduleOptions,
} from "./schedule.ts";
export { traceAttempt, traceStart } from "./tracing.ts";
export { hasNotRun, WorkerLoop, type Claim } from "./worker-loop.ts";
