/**
 * Files that fail on request, to test storage.
 */
export type { PlaceKind, Place } from "./damage.ts";
export type { Survival } from "./disk.ts";
export { FaultyFiles, type FileOperation, type Fault, type FaultyFilesOptions } from "./faulty-files.ts";
