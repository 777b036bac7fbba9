/**
 * Locks, watches, reads of ranges, workers and schedules without promises, for the simulated world: the same code as clients run.
 */
export { breakLock, takeLock, type Lock, type LockOptions } from "./key-value/lock.ts";
export type { LockLink } from "./key-value/lock-queue.ts";
export { encodeWhere, readRevision } from "./key-value/pages.ts";
export { answerTo, both, nextOf, run, type Routine, type RoutineStream } from "./base/routine.ts";
export type { Time } from "./base/time.ts";
export { watch, type Told, type WatchOptions } from "./key-value/watching.ts";
export { tellChanges } from "./key-value/changes.ts";
export { readRange, type ReadPage } from "./key-value/whole-range.ts";
export { pause } from "./base/pause.ts";
export { command, until, type Link } from "./jobs/link.ts";
export { ScheduleLoop } from "./jobs/schedule-loop.ts";
export { WorkerLoop } from "./jobs/worker-loop.ts";
