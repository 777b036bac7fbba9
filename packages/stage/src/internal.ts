/** The public names, and those that only Synod's own packages use, which may change in any release. */
export * from "./index.ts";
export * from "./actor.ts";
export * from "./patched-role.ts";
export * from "./play/index.ts";
export * from "./simulated/digest.ts";
export * from "./trace/cost.ts";
export * from "./trace/draw.ts";
export * from "./trace/show.ts";
export * from "./trace/trace.ts";
export { MultiPlay, type MultiSettings, type ReplacedParts, type Ticket } from "./scenarios/casts/multi.ts";
