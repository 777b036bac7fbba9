/** The public names, and those that only Synod's own packages use, which may change in any release. */
export * from "./index.ts";
export * from "./options.ts";
export { newClusterName, storeModuleOf } from "./cluster-name.ts";
export { quotaOf } from "./quota.ts";
export { modulesOf } from "./defined-machines.ts";
export { recordVersion, requireVersion } from "./machine-version.ts";
export { attempt, readMarker } from "./folder.ts";
export { begunFile, unfinishedRecovery } from "./unfinished-recovery.ts";
export type { Marker } from "./marker.ts";
