import type { MachineDefinition } from "./defined/definition.ts";

/** The machines that every node has. */
export const builtInMachines: readonly MachineDefinition[] = [];
