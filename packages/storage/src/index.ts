/**
 * Stable storage.
 */
export { StorageError } from "./error.ts";
export type { OpenFile, FileLayer } from "./files.ts";
export { FileLog, type FileLogOptions } from "./file-log.ts";
export { FileSnapshots } from "./file-snapshots.ts";
export { lockFolder, type FolderLock } from "./folder-lock.ts";
export { HandleFiles, type AccessHandle } from "./handle-files.ts";
export type { Recovery, AcceptsLoss, Log } from "./log.ts";
export type { BufferChange } from "./kept-buffers.ts";
export type { MemoryArea } from "./memory-area.ts";
export { newMemoryLogArea, MemoryLog, type MemoryLogArea } from "./memory-log.ts";
export { newMemorySnapshotArea, MemorySnapshots } from "./memory-snapshots.ts";
export { requireLog } from "./missing-log.ts";
export { nodeFiles, type NodeFilesOptions } from "./node-files.ts";
export type { SnapshotInfo, SnapshotWriter, SnapshotStore } from "./snapshots.ts";
