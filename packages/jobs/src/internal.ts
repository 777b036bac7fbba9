/** The names that only Synod's own packages use. They may change in any release. */
export { decodeData, encodeData } from "./machine/job-data.ts";
export { summaryOf, type JobPage, type QueueSummary } from "./machine/job-lists.ts";
export { jobLimits } from "./machine/limits.ts";
export { defaultJobSettings, newJob, type NewJob } from "./machine/new-job.ts";
export { runQueueOf, type Queues } from "./machine/queue-state.ts";
export { queues, timerQueueOf, type Assignment, type TakenJob, type WorkerReport } from "./machine/queues.ts";
export { schedules, type ScheduleSummary } from "./machine/schedules.ts";
