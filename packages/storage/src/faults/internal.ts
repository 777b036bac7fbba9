/** The public names, and those that only Synod's own packages use, which may change in any release. */
export * from "./index.ts";
export * from "./damage.ts";
export type { UnsyncedPiece } from "./disk.ts";
export * from "./stored-records.ts";
export { readWhole, writeWhole } from "../files.ts";
