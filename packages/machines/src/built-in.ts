import type { MachineDefinition } from "./defined/definition.ts";
import { peerNames } from "./peer-names.ts";

/** The machines that every node has. */
export const builtInMachines: readonly MachineDefinition[] = [peerNames];
