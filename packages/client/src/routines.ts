/**
 * Locks, watches, reads of ranges, workers and schedules without promises, for the simulated world: the same code as clients run.
 */
export { breakLock, takeLock, type Lock, type LockOptions } from "./key-value/lock.ts";
export type { LockLink } from "./key-value/lock-queue.ts";
export { encodeWhere, readRevision } from "./key-value/pages.ts";
export { watch, type Told, type WatchOptions } from "./key-value/watching.ts";
export { tellChanges } from "./key-value/changes.ts";
export { readRange, type ReadPage } from "./key-value/whole-range.ts";
