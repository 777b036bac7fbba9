/** The public names, and those that only Synod's own packages use, which may change in any release. */
export * from "./index.ts";
export * from "./byte-string.ts";
export * from "./bytes.ts";
export * from "./copies.ts";
export * from "./copying.ts";
export * from "./crc32c.ts";
export * from "./frame.ts";
export * from "./shared-memory.ts";
