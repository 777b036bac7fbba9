/** The names that only Synod's own packages use. They may change in any release. */
export { withoutMachines, withoutSessions } from "./backup.ts";
export { hasLeaderCommand } from "./leader-commands.ts";
export { expiryEntryOf, firstEntryOf, timeEntryFor, writeTime, type TimeSource } from "./log-time.ts";
export type { EarlierCodeOf } from "./migrations/earlier-code.ts";
export { queues } from "./migrations/jobs/queues.ts";
export { OverdueReads } from "./overdue-reads.ts";
export { maxEpochs, type BackupPlace, type BackupRecord, type BackupReport } from "./records/backup-record.ts";
export {
  encodeRecordCommand,
  encodeRecordQuery,
  hasRecordCommand,
  type RecordCall,
  type RecordDefinition,
} from "./records/definition.ts";
export { peerNames, type AnnouncedMember, type OfCluster } from "./records/peer-names.ts";
export { markAsOf, markOf, revisionTimes, type TimeMark } from "./records/revision-times.ts";
export { maxRevokedKeys, readRevokedKeys, revokedKeys, type RevokedKey } from "./records/revoked-keys.ts";
export { StoreWithMachines, type MachinesHost } from "./store-with-machines.ts";
