/** The public names, and those that only Synod's own packages use, which may change in any release. */
export * from "./index.ts";
export * from "./memory.ts";
export { MemoryTransport } from "./memory.ts";
export * from "./transport.ts";
export { SharedPartsReceiver, SharedPartsSender } from "./shared-parts.ts";
