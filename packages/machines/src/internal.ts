/** Names that only Synod's own packages use. They may change in any release. */
export * from "./index.ts";
export { builtInMachines } from "./built-in.ts";
export * from "./defined/calls.ts";
export type { ErrorClasses } from "./defined/definition.ts";
export { timeEntryFor, type TimeSource } from "./defined/log-time.ts";
export { inProgramOnly, setDefinitionLoader } from "./defined/registry.ts";
export type { MachineState } from "./defined/running-machine.ts";
export { StoreWithMachines, type MachinesHost } from "./defined/store-with-machines.ts";
export type { Timer } from "./defined/timers.ts";
export { readValue as readPlainData, writeValue as writePlainData } from "./defined/value-bytes.ts";
export { Versions } from "./defined/versions.ts";
export { peerNames } from "./peer-names.ts";
export { encodeCheck, encodeHalted, isOfClient, utf8Text, type Check } from "@synod/replica/internal";
