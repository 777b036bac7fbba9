/** The public names, and those that only Synod's own packages use, which may change in any release. */
export * from "./index.ts";
export * from "@synod/replica/internal";
export * from "@synod/store/internal";
export { encodeJson, readJson } from "./json-text.ts";
export { decodeState, encodeState } from "./state.ts";
export { withoutSessions } from "./backup.ts";
export {
  backupRecord,
  maxEpochs,
  type BackupPlace,
  type BackupRecord,
  type BackupReport,
} from "./records/backup-record.ts";
export { builtInMachines } from "./built-in.ts";
export { faultOfNames, isDefinitions } from "./defined/list.ts";
export * from "./executor/calls.ts";
export { Executor } from "./executor/executor.ts";
export type { Figures, MachineFigures } from "./executor/figures.ts";
export type { FailedBegin } from "./executor/machines.ts";
export { TestNode, type TestTurn } from "./executor/test-node.ts";
export * from "./executor/turn.ts";
export type { AnswerOf, InputOf, NamesOf, SchemaOf } from "./defined/inferred.ts";
export { decodeData, encodeData, sameAsData } from "./jobs/job-data.ts";
export { defaultJobSettings, newJob, type AddedJob, type JobOptions, type NewJobOptions } from "./jobs/new-job.ts";
export { hasLeaderCommand } from "./leader-commands.ts";
export type { ErrorClasses } from "./defined/definition.ts";
export { expiryEntryOf, firstEntryOf, timeEntryFor, timeKind, writeTime, type TimeSource } from "./log-time.ts";
export { inProgramOnly, setDefinitionLoader, uptimeOf, variantOf, type DefinitionLoader } from "./defined/registry.ts";
export { StoreWithMachines, type MachinesHost } from "./store-with-machines.ts";
export { copyOf, readValue as readPlainData, writeExact as writePlainData } from "./data/value-bytes.ts";
export type { EarlierCodeOf } from "./migrations/earlier-code.ts";
export { peerNames, type AnnouncedMember, type OfCluster } from "./records/peer-names.ts";
export { markAsOf, markOf, revisionTimes, type TimeMark } from "./records/revision-times.ts";
export { maxRevokedKeys, readRevokedKeys, revokedKeys, type RevokedKey } from "./records/revoked-keys.ts";
export { encodeRecordCommand, encodeRecordQuery, hasRecordCommand } from "./records/definition.ts";
export type { RecordCall, RecordDefinition } from "./records/definition.ts";
export { jobLimits, QueueFull, requireText, requireWhole } from "./jobs/limits.ts";
export { queues, requireJobSettings } from "./jobs/queues.ts";
export type { JobPage, ListedJob, JobPageRequest } from "./jobs/job-lists.ts";
export type { StoredOutput, TakenJob, WorkerReport } from "./jobs/queues.ts";
export type { JobSettings } from "./jobs/new-job.ts";
export { schedules, type ScheduleStatus } from "./jobs/schedules.ts";
export { encodeClaim, encodePart, journalKind, Journals, type BatchPart } from "./journal/journals.ts";
export { outputOf } from "./standard-schema.ts";
export { withoutMachines } from "./backup.ts";
export { applyWrites } from "./data/writes.ts";
export type { Roots } from "./executor/machine.ts";
export { endOfList, readClock, readItems, readReply, type Item } from "./journal/items.ts";
export { FinalError, isFinalError } from "./jobs/final-error.ts";
export { textOf } from "./defined/error-text.ts";
export { errorFrom } from "./defined/error-description.ts";
export * from "./workflows/failure.ts";
export * from "./workflows/journal.ts";
export * from "./workflows/limits.ts";
export type { RunList, RunPage, RunSummary } from "./workflows/reads.ts";
export { makesRoom } from "./workflows/reports.ts";
export type { Lineage } from "./workflows/deploys.ts";
export { cancelledError } from "./workflows/cancel.ts";
export { runQueueOf } from "./jobs/queue-state.ts";
export type { RunJob } from "./workflows/run-state.ts";
export { workflows } from "./workflows/workflows.ts";
export { inspectionName, type MachineSummary } from "./inspection/inspection.ts";
export type { NamePage } from "./inspection/name-pages.ts";
export type { StateEntry, StateKey, StatePage, StateRequest } from "./inspection/state-pages.ts";
export type { ValueKind, ValueSummary } from "./inspection/state-pages.ts";
export type { QueueSummary } from "./jobs/job-lists.ts";
export type { ScheduleSummary } from "./jobs/schedules.ts";
export type { WorkflowSummary } from "./workflows/reads.ts";
export { exactKindOf } from "./data/exact-data.ts";
