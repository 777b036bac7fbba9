/** The adapters that need no modules of Node: for browsers, and for data that is never stored on disk. */
export * from "./error.ts";
export * from "./log.ts";
export { changeBuffers, type BufferChange } from "./kept-buffers.ts";
export type { MemoryArea } from "./memory-area.ts";
export * from "./memory-log.ts";
export * from "./memory-snapshots.ts";
export * from "./snapshots.ts";
