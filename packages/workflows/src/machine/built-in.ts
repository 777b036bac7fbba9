import { queues, schedules } from "@synod/jobs/internal";
import type { MachineDefinition } from "@synod/machines/internal";
import { workflows } from "./workflows.ts";

/** The machines that every node has. */
export const builtInMachines: readonly MachineDefinition[] = [queues, schedules, workflows];
