/** The public names, and those that only Synod's own packages use, which may change in any release. */
export * from "./index.ts";
export * from "./ballots.ts";
export * from "./configuration.ts";
export * from "./messages.ts";
export * from "./picking.ts";
export * from "./quorums.ts";
