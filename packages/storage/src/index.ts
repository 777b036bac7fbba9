/**
 * Stable storage.
 */
export * from "./error.ts";
export * from "./files.ts";
export * from "./file-log.ts";
export { writeWholeFile, writeWholeFileLater } from "./whole-file.ts";
export * from "./file-snapshots.ts";
export * from "./folder-lock.ts";
export * from "./handle-files.ts";
export * from "./log.ts";
export { salvageLog } from "./log-salvage.ts";
export { changeBuffers, type BufferChange } from "./kept-buffers.ts";
export type { MemoryArea } from "./memory-area.ts";
export * from "./memory-log.ts";
export * from "./memory-snapshots.ts";
export * from "./missing-log.ts";
export { nodeFiles, type NodeFilesOptions } from "./node-files.ts";
export { openNewestSnapshot, SnapshotFile } from "./snapshot-file.ts";
export { snapshotSlot } from "./snapshot-format.ts";
export { isThere, readIfThere } from "./presence.ts";
export * from "./snapshots.ts";
export * from "./sync-times.ts";
