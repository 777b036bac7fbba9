/** The public names, and those that only Synod's own packages use, which may change in any release. */
export * from "./index.ts";
export * from "./keys.ts";
export * from "./pool.ts";
