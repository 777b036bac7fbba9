/** The public names, and those that only Synod's own packages use, which may change in any release. */
export * from "./index.ts";
export * from "./histories.ts";
export * from "./written-keys.ts";
export { WrittenKeys } from "./written-keys.ts";
