/** Names that only Synod's own packages use. They may change in any release. */
export { newClusterName, storeModuleOf } from "./cluster-name.ts";
export { quotaOf } from "./quota.ts";
export { modulesOf } from "./defined-machines.ts";
export { recordVersion, requireVersion } from "./machine-version.ts";
export { attempt, readMarker } from "./folder.ts";
export { begunFile, unfinishedRecovery } from "./unfinished-recovery.ts";
export type { Marker } from "./marker.ts";
