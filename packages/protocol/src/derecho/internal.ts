/** The public names, and those that only Synod's own packages use, which may change in any release. */
export * from "./index.ts";
export * from "./configuration.ts";
export * from "./messages.ts";
export * from "./plain-messages.ts";
export * from "./turns.ts";
