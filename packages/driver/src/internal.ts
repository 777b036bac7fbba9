/** The public names, and those that only Synod's own packages use, which may change in any release. */
export * from "./index.ts";
export * from "./applied-values.ts";
export * from "./driver.ts";
export * from "./leaving.ts";
export * from "./membership-snapshot.ts";
export * from "./due-proposals.ts";
export * from "./replication.ts";
export * from "./role-actor.ts";
export * from "./sleep.ts";
export { Dispatcher, type DispatcherOptions, type ExecutorLink } from "./dispatcher/dispatcher.ts";
export { codeFacts } from "./dispatcher/successors.ts";
export { OverdueReads } from "./overdue-reads.ts";
