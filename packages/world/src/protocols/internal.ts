/** The public names, and those that only Synod's own packages use, which may change in any release. */
export * from "./index.ts";
export { decreeModel } from "./basic/caller.ts";
export * from "./basic/basic.ts";
export * from "./byzantine/byzantine.ts";
export * from "./commit/paxos-commit.ts";
export * from "./commit/primary-backup.ts";
export * from "./derecho/derecho.ts";
export * from "./fast-byzantine/fast-byzantine.ts";
export * from "./fast/fast.ts";
export * from "./generalized/generalized.ts";
export type { MultiReplicationOptions, MultiRole } from "./multi/multi.ts";
export { newHostedProtocol } from "../hosted-protocol.ts";
export { DiskRows } from "../nodes/disk-rows.ts";
