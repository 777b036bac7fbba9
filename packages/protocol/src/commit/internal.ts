/** The public names, and those that only Synod's own packages use, which may change in any release. */
export * from "./index.ts";
export * from "./configuration.ts";
export * from "./messages.ts";
export * from "./place.ts";
export * as paxosCommit from "./paxos-commit/internal.ts";
export * as primaryBackup from "./primary-backup/internal.ts";
export * as threePhase from "./three-phase/internal.ts";
export * as twoPhase from "./two-phase/internal.ts";
