/** What the code of queues and schedules names. A cluster creates them. */
export type { AddOptions, Job, Queue, QueueOptions, QueueWorker, WorkOptions } from "./worker/queue.ts";
export type { Schedule, ScheduledRun, ScheduleHandler, ScheduleOptions } from "./worker/schedule.ts";
export { FinalError, QueueFull } from "@synod/machines/internal";
