/** Names that only Synod's own packages use. They may change in any release. */
export * from "./index.ts";
export { builtInMachines, firstBuiltInMachines } from "./built-in.ts";
export * from "./defined/calls.ts";
export type { ErrorClasses } from "./defined/definition.ts";
export { timeEntryFor, type TimeSource } from "./defined/log-time.ts";
export { inProgramOnly, setDefinitionLoader } from "./defined/registry.ts";
export type { MachineState } from "./defined/running-machine.ts";
export { StoreWithMachines, type MachinesHost } from "./defined/store-with-machines.ts";
export type { Timer } from "./defined/timers.ts";
export { readValue as readPlainData, writeValue as writePlainData } from "./defined/value-bytes.ts";
export { Versions } from "./defined/versions.ts";
export { peerNames, type AnnouncedMember, type OfCluster } from "./peer-names.ts";
export { markAsOf, markOf, revisionTimes, type TimeMark } from "./revision-times.ts";
export { maxRevokedKeys, readRevokedKeys, revokedKeys, type RevokedKey } from "./revoked-keys.ts";
export {
  encodeCheck,
  encodeHalted,
  exactText,
  isOfClient,
  ReadQueue,
  utf8Text,
  type Check,
} from "@synod/replica/internal";
export { jobLimits, QueueFull, requireText, requireWhole } from "./jobs/limits.ts";
export { queues, requireJobSettings } from "./jobs/queues.ts";
export type { DeadLetterPage, JobSettings, TakenJob, WorkerReport } from "./jobs/queues.ts";
export { schedules, type ScheduleStatus } from "./jobs/schedules.ts";
export { outputOf } from "./standard-schema.ts";
export { withoutMachines } from "./backup.ts";
export { headersOf, LogTail, recordsOf, type LogPoint, type LogRecords } from "@synod/replica/internal";
