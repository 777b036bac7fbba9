/** Names that only Synod's own packages use. They may change in any release. */
export { syncFolderLater } from "./node-files.ts";
export { readManifestOf } from "./presence.ts";
export { trustThreadPool } from "./sync-threads.ts";
export { DisplacedLog } from "./log-end.ts";
