/** The public names, and those that only Synod's own packages use, which may change in any release. */
export * from "./index.ts";
export * from "./chosen.ts";
export * from "./command-history.ts";
export * from "./command-set.ts";
export * from "./configuration.ts";
export * from "./interference.ts";
export * from "./messages.ts";
export * from "./pace.ts";
export * from "./quorums.ts";
