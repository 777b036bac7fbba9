/** What executors must know about the machine of workflows, and the list of all built-in machines. */
import { boundedFigures, builtInQueues, builtInSchedules, type QueueFigures } from "@synod/jobs/internal";
import type { BuiltInMachine } from "@synod/machines/internal";
import { encodeSignal, encodeValue } from "./limits.ts";
import type { WorkflowSummary } from "./reads.ts";
import { runQueueOf, type Workflows } from "./run-state.ts";
import { workflows } from "./workflows.ts";

export interface BuiltInFigures extends QueueFigures {
  readonly workflows: readonly WorkflowSummary[];
}

const builtInWorkflows: BuiltInMachine<BuiltInFigures> = {
  definition: workflows,
  context: ({ call, newId }) => ({
    workflow: (workflow) => ({
      start(value, { id = newId(), ...unknown } = {}) {
        for (const name in unknown) throw new TypeError(`start: there is no option ${name}; expected id`);
        const input = encodeValue("the input of a run", value);
        return { id, isDuplicate: !call(workflows, "startRun", { workflow, id, input }) };
      },
      signal: (id, name, value) => call(workflows, "signal", { workflow, id, name, value: encodeSignal(name, value) }),
    }),
  }),
  shares: new Map([
    ["startRun", 1],
    ["signal", 1],
    // Runs under way get more than new ones, so that they can still reach their ends.
    ["advance", 1.1],
  ]),
  figures,
};

/** The machines that every node has. */
export const builtInMachines: readonly BuiltInMachine<BuiltInFigures>[] = [
  builtInQueues([
    {
      prefix: runQueueOf(""),
      machine: workflows.name,
      command: "deadLetter" satisfies keyof typeof workflows.commands,
    },
  ]),
  builtInSchedules,
  builtInWorkflows,
];

function figures(state: Workflows | undefined): Pick<BuiltInFigures, "workflows"> {
  const all = Array.from(state?.values() ?? [], ({ name, counts }) => ({ name, counts }));
  return { workflows: boundedFigures(all, ({ counts }) => counts.paused > 0 || counts.failed > 0, addWorkflows) };
}

function addWorkflows(one: WorkflowSummary, other: WorkflowSummary): WorkflowSummary {
  const counts = { ...one.counts };
  for (const state of Object.keys(counts) as (keyof typeof counts)[]) counts[state] += other.counts[state];
  return { name: "", counts };
}
