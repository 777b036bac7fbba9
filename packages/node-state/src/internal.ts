/** The names that only Synod's own packages use. They may change in any release. */
export { withoutMachines, withoutSessions } from "./backup.ts";
export { hasLeaderCommand } from "./leader-commands.ts";
export { expiryEntryOf, firstEntryOf, timeEntryFor, writeTime, type TimeSource } from "./log-time.ts";
export type { EarlierCodeOf } from "./migrations/earlier-code.ts";
export { queues } from "./migrations/jobs/queues.ts";
export { OverdueReads } from "./overdue-reads.ts";
export {
  backupSection,
  maxEpochs,
  type BackupPlace,
  type BackupState,
  type BackupReport,
} from "./sections/backup-state.ts";
export {
  encodeSectionCommand,
  encodeSectionQuery,
  hasSectionCommand,
  type SectionCall,
  type Section,
} from "./sections/calls.ts";
export { peerNames, type AnnouncedMember, type OfCluster } from "./sections/peer-names.ts";
export { markAsOf, markOf, revisionTimes, type TimeMark } from "./sections/revision-times.ts";
export { maxRevokedKeys, readRevokedKeys, revokedKeys, type RevokedKey } from "./sections/revoked-keys.ts";
export { StoreWithMachines, type MachinesHost } from "./store-with-machines.ts";
