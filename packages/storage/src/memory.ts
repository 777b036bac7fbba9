/** The adapters that need no modules of Node: for browsers, and for data that is never stored on disk. */
export { StorageError } from "./error.ts";
export type { Recovery, AcceptsLoss, Log } from "./log.ts";
export type { BufferChange } from "./kept-buffers.ts";
export type { MemoryArea } from "./memory-area.ts";
export { newMemoryLogArea, MemoryLog, type MemoryLogArea } from "./memory-log.ts";
export { newMemorySnapshotArea, MemorySnapshots } from "./memory-snapshots.ts";
export type { SnapshotInfo, SnapshotWriter, SnapshotStore } from "./snapshots.ts";
