/** The names that only Synod's own packages use. They may change in any release. */
export { boundedFigures } from "./machine/bounded-figures.ts";
export { builtInQueues, builtInSchedules, type QueueFigures } from "./machine/built-in.ts";
export { decodeData, encodeData } from "./machine/job-data.ts";
export type { JobPage, QueueSummary } from "./machine/job-lists.ts";
export { jobLimits } from "./machine/limits.ts";
export { defaultJobSettings, newJob, type NewJob } from "./machine/new-job.ts";
export { queues, timerQueueOf, type Assignment, type TakenJob, type WorkerReport } from "./machine/queues.ts";
export { schedules, type ScheduleSummary } from "./machine/schedules.ts";
