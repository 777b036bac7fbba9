/** Names that only Synod's own packages use. They may change in any release. */
export * from "./index.ts";
export { builtInMachines } from "./built-in.ts";
export * from "./defined/calls.ts";
export type { ErrorClasses } from "./defined/definition.ts";
export { timeEntryFor, type TimeSource } from "./defined/log-time.ts";
export { inProgramOnly, setDefinitionLoader } from "./defined/registry.ts";
export { StoreWithMachines, type MachinesHost } from "./defined/store-with-machines.ts";
export { Versions } from "./defined/versions.ts";
export { encodeCheck, encodeHalted, isOfClient, type Check } from "@synod/replica/internal";
export { peerNames } from "./peer-names.ts";
