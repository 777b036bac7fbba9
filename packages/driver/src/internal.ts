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
