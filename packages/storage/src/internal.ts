/** The public names, and those that only Synod's own packages use, which may change in any release. */
export * from "./index.ts";
export * from "./error.ts";
export * from "./files.ts";
export { writeWholeFile } from "./whole-file.ts";
export { ChangingFile } from "./changing-file.ts";
export { rename, renameSync } from "./rename.ts";
export * from "./file-snapshots.ts";
export { salvageLog } from "./log-salvage.ts";
export { changeBuffers } from "./kept-buffers.ts";
export * from "./missing-log.ts";
export { openNewestSnapshot, SnapshotFile } from "./snapshot-file.ts";
export { snapshotSlot } from "./snapshot-format.ts";
export { isThere, readIfThere } from "./presence.ts";
export * from "./sync-times.ts";
export { syncFolderLater } from "./node-files.ts";
export { readManifestOf } from "./presence.ts";
export { trustThreadPool } from "./sync-threads.ts";
export { DisplacedLog } from "./log-end.ts";
