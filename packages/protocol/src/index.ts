/**
 * The roles of the protocols as deterministic state machines. They read no clock, draw no random numbers of their own,
 * and use no network or disk.
 */
export * from "./address.ts";
export * from "./ballot.ts";
export * from "./commands.ts";
export * from "./decrees.ts";
export * from "./definition.ts";
export * from "./digest.ts";
export * from "./layout.ts";
export * from "./output.ts";
export * from "./quorum.ts";
export * from "./value.ts";
export * from "./kept-bytes.ts";
export { limits, tickMilliseconds, timing, type Bounds, type Timing } from "./limits.ts";
export * from "./named-values.ts";
export * from "./replication/index.ts";
export * from "./reconfiguration/index.ts";
export * from "./service.ts";
export * from "./signature.ts";
export * from "./signed-text.ts";
