import type { MachineDefinition } from "./defined/definition.ts";
import { queues } from "./jobs/queues.ts";
import { schedules } from "./jobs/schedules.ts";
import { workflows } from "./workflows/workflows.ts";

/** The machines that every node has. */
export const builtInMachines: readonly MachineDefinition[] = [queues, schedules, workflows];
