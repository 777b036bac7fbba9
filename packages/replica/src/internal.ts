/** Names that only Synod's own packages use. They may change in any release. */
export * from "./index.ts";
export type { DueCommand, DueHost, NodeFacts } from "./due-commands.ts";
export { encodeCheck, encodeDue, firstCommandKind, hasCall, hasCallOfKind, isOfClient, type Check } from "./entries.ts";
export { encodeHalted } from "./replies.ts";
export { messageOf } from "./error-message.ts";
export { tooLargeToStore } from "./limit-error.ts";
export * from "./parts.ts";
export { ReadQueue } from "./read-queue.ts";
export { readSnapshotStart, replicaParts, restOf, startParts } from "./replica-snapshot.ts";
export { Sessions } from "./sessions.ts";
export * from "./utf8.ts";
export { WaitingReads } from "./waiting-reads.ts";
export { commandsOf, headersOf } from "./entries.ts";
export { LogTail, recordsOf, type LogPoint, type LogRecords } from "./log-tail.ts";
export { failedMigrationSlot, type MigratingMachine } from "./failed-migration.ts";
export { unnamedWrites, unnamedWritesOf } from "./touches.ts";
export * from "./restore-steps.ts";
