/** The names that only Synod's own packages use. They may change in any release. */
export { boundedFigures } from "./machine/bounded-figures.ts";
export { builtInQueues, builtInSchedules, type QueueFigures, type ScheduleFigures } from "./built-in.ts";
export { decodeData, encodeData } from "./machine/job-data.ts";
export type { TakenJob } from "./machine/job-line.ts";
export { oldestWaitingMs, unservedOf, type JobPage, type QueueSummary } from "./machine/job-lists.ts";
export { jobLimits } from "./limits.ts";
export { defaultJobSettings, newJob, timerQueueOf, type NewJob } from "./machine/new-job.ts";
export { queues } from "./machine/queues.ts";
export { encodeRule, nextTime, type Rule } from "./machine/rules.ts";
export { schedules, type ScheduledWorkflows, type ScheduleSummary } from "./machine/schedules.ts";
export { countInLine, setFirstAlarm } from "./migrations/lines.ts";
export { Leases, type Lease, type LeaseName, type Worker } from "./tasks/leases.ts";
export { Limiters, type TicketName } from "./tasks/limiters.ts";
export { Line, lines, newLine, type LineRow } from "./tasks/line.ts";
export { backoffAfter, byStage, newTask, taskColumns, type Task } from "./tasks/task.ts";
export { awaitedLimitOf, hasRate, ticketColumns, ticketOf, type AwaitedLimit, type Ticket } from "./tasks/ticket.ts";
export { checkLease, work, type Assignment, type TakenTask, type WorkerReport } from "./tasks/work.ts";
