import type { MachineDefinition } from "./defined/definition.ts";
import { queues } from "./jobs/queues.ts";
import { schedules } from "./jobs/schedules.ts";
import { peerNames } from "./peer-names.ts";

/** The machines that every node has. Clusters replay their logs with this code, so a change needs a new version. */
export const builtInMachines: readonly MachineDefinition[] = [peerNames, queues, schedules];
