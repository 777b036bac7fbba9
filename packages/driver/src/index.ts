/** The loop that runs each role, in every environment. */
export * from "./applied-values.ts";
export * from "./driver.ts";
export * from "./host.ts";
export * from "./leaving.ts";
export * from "./membership-snapshot.ts";
export * from "./due-proposals.ts";
export * from "./replication.ts";
export * from "./role-actor.ts";
export * from "./sealing.ts";
export * from "./sleep.ts";
