/** What executors must know about the machine of workflows, and the list of all built-in machines. */
import { boundedFigures, builtInQueues, builtInSchedules } from "@synod/jobs/internal";
import type { QueueFigures, ScheduledWorkflows, ScheduleFigures } from "@synod/jobs/internal";
import type { BuiltInMachine } from "@synod/machines/internal";
import { workflowConversion } from "./migrations/workflows.ts";
import { encodeSignal, encodeValue } from "./machine/limits.ts";
import { workflowSummaryOf, type WorkflowSummary } from "./machine/reads.ts";
import { newWorkflow, storedWorkflow } from "./machine/runs.ts";
import type { WorkflowTables } from "./machine/tables.ts";
import { workflows } from "./machine/workflows.ts";

export interface BuiltInFigures extends QueueFigures, ScheduleFigures {
  readonly workflows: readonly WorkflowSummary[];
}

/** A workflow whose next run has waited this long for an instance is in trouble. */
const slowMs = 60_000;

const builtInWorkflows: BuiltInMachine<BuiltInFigures> = {
  definition: workflows,
  context: ({ call, newId }) => ({
    workflow: (workflow) => ({
      start(value, { id = newId(), tags, concurrency, rate, priority, ...unknown } = {}) {
        for (const name in unknown)
          throw new TypeError(`start: there is no option ${name}; expected id, tags, concurrency, rate or priority`);
        const input = encodeValue("the input of a run", value);
        const request = { workflow, id, input, tags, concurrency, rate, priority };
        return { id, isDuplicate: call(workflows, "startRun", request) === false };
      },
      signal: (id, name, value) => call(workflows, "signal", { workflow, id, name, value: encodeSignal(name, value) }),
    }),
  }),
  newWork: new Set(["startRun"]),
  conversion: workflowConversion,
  figures,
};

const scheduled: ScheduledWorkflows = {
  require(workflow, { tablesOf }) {
    const tables = tablesOf(workflows);
    if (storedWorkflow(tables, workflow) === undefined) tables.workflows.insert(newWorkflow(workflow));
  },
  isUnserved(workflow, id, { tablesOf }) {
    const { runs, lines } = tablesOf(workflows);
    const run = runs.get([workflow, id]);
    return run?.stage === "waiting" && run.revision === 0 && lines.get(workflow)?.active === 0;
  },
};

/** The machines that every node has. */
export const builtInMachines: readonly BuiltInMachine<BuiltInFigures>[] = [
  builtInQueues,
  builtInWorkflows,
  builtInSchedules(scheduled),
];

function figures(tables: WorkflowTables | undefined, nowMs: number): Pick<BuiltInFigures, "workflows"> {
  const all =
    tables === undefined ? [] : Array.from(tables.workflows.rows(), (each) => workflowSummaryOf(tables, each, nowMs));
  return { workflows: boundedFigures(all, isInTrouble, addWorkflows) };
}

function isInTrouble({ counts, retrying, oldestWaitingMs = 0 }: WorkflowSummary): boolean {
  return counts.paused + counts.failed + retrying > 0 || oldestWaitingMs >= slowMs;
}

function addWorkflows(one: WorkflowSummary, other: WorkflowSummary): WorkflowSummary {
  const counts = { ...one.counts };
  for (const state of Object.keys(counts) as (keyof typeof counts)[]) counts[state] += other.counts[state];
  const { oldestWaitingMs } = (one.oldestWaitingMs ?? -1) > (other.oldestWaitingMs ?? -1) ? one : other;
  const sumOf = (field: "ready" | "active" | "retrying" | "unserved"): number => one[field] + other[field];
  return {
    name: "",
    counts,
    ready: sumOf("ready"),
    active: sumOf("active"),
    oldestWaitingMs,
    retrying: sumOf("retrying"),
    unserved: sumOf("unserved"),
  };
}
