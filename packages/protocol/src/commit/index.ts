export { commitConfigurationOf, type CommitConfiguration } from "./configuration.ts";
export type { TransactionId, Share, Begin, Put, Closed, Inquire, Overloaded } from "./messages.ts";
export * as paxosCommit from "./paxos-commit/index.ts";
export * as primaryBackup from "./primary-backup/index.ts";
export * as threePhase from "./three-phase/index.ts";
export * as twoPhase from "./two-phase/index.ts";
