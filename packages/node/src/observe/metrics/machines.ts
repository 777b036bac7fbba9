/** Metrics of machines, queues and workflows, from the executor of the node. */
import type { MachineReport } from "@synod/actors/internal";
import type { QueueSummary } from "@synod/jobs/internal";
import { executorOf } from "../statuses.ts";
import { only, type Metric } from "./metric.ts";

const maxNamedTables = 100;

function byMachine(valueOf: (machine: MachineReport) => number): Metric["read"] {
  return (seen) =>
    executorOf(seen)?.figures?.machines.map((each) => ({ value: valueOf(each), labels: { machine: each.name } })) ?? [];
}

/** The runs that need an instance count as the jobs of a queue, so one alarm and one panel cover both. */
function queuesOf(seen: Parameters<Metric["read"]>[0]): readonly QueueSummary[] {
  const { queues = [], workflows = [] } = executorOf(seen)?.figures ?? {};
  const ofRuns = workflows.flatMap(({ name, ready: waiting, active, oldestWaitingMs, unserved }) =>
    waiting + active === 0
      ? []
      : {
          name: `synod/workflows/${name}`,
          waiting,
          delayed: 0,
          active,
          dead: 0,
          oldestWaitingMs,
          retrying: 0,
          unserved,
        },
  );
  return [...queues, ...ofRuns];
}

function byQueue(valueOf: (queue: QueueSummary) => number): Metric["read"] {
  return (seen) => queuesOf(seen).map((each) => ({ value: valueOf(each), labels: { queue: each.name } }));
}

/** The largest tables have series of their own. The others are added up. */
export function rowsByTable(machines: readonly Pick<MachineReport, "name" | "tables">[]): ReturnType<Metric["read"]> {
  const all = machines
    .flatMap(({ name: machine, tables }) =>
      tables.map(({ name: table, rows }) => ({ value: rows, labels: { machine, table } })),
    )
    .toSorted((one, other) => other.value - one.value);
  if (all.length <= maxNamedTables) return all;
  const others = all.slice(maxNamedTables).reduce((sum, { value }) => sum + value, 0);
  return [...all.slice(0, maxNamedTables), { value: others, labels: { machine: "", table: "" } }];
}

export const machineMetrics: readonly Metric[] = [
  {
    name: "synod_queue_jobs",
    type: "gauge",
    help: "Jobs of a queue by state: waiting, delayed or active; only on the leader.",
    read: (seen) =>
      queuesOf(seen).flatMap((queue) =>
        (["waiting", "delayed", "active"] as const).map((state) => ({
          value: queue[state],
          labels: { queue: queue.name, state },
        })),
      ),
  },
  {
    name: "synod_queue_oldest_waiting_seconds",
    type: "gauge",
    help: "How long the next job of a queue has waited for a worker; only on the leader.",
    read: byQueue(({ oldestWaitingMs = 0 }) => oldestWaitingMs / 1000),
  },
  {
    name: "synod_queue_dead_letters",
    type: "gauge",
    help: "Dead letters of a queue, or failed timers of a machine; only on the leader.",
    read: byQueue(({ dead }) => dead),
  },
  {
    name: "synod_workflow_runs",
    type: "gauge",
    help: "Runs of a workflow by state, such as paused; only on the leader.",
    read: (seen) =>
      executorOf(seen)?.figures?.workflows.flatMap(({ name: workflow, counts }) =>
        Object.entries(counts).map(([state, value]) => ({ value, labels: { workflow, state } })),
      ) ?? [],
  },
  {
    name: "synod_limit_waiting",
    type: "gauge",
    help: "Jobs, runs and steps that wait for a limit, by its kind and key; only on the leader.",
    read: (seen) =>
      executorOf(seen)?.figures?.limiters.map(({ kind, key, waiting: value }) => ({ value, labels: { kind, key } })) ??
      [],
  },
  {
    name: "synod_machine_state_bytes",
    type: "gauge",
    help: "The estimated memory of one machine; only on the leader.",
    read: byMachine(({ sizeBytes }) => Math.round(sizeBytes)),
  },
  {
    name: "synod_table_rows",
    type: "gauge",
    help: "The rows of a table; only on the leader.",
    read: (seen) => rowsByTable(executorOf(seen)?.figures?.machines ?? []),
  },
  {
    name: "synod_machine_calls_total",
    type: "counter",
    help: "Commands, timers and queries that a machine has run; only on the leader.",
    read: byMachine(({ calls }) => calls),
  },
  {
    name: "synod_machine_call_seconds_total",
    type: "counter",
    help: "The time in these calls, except those that ended the executor; only on the leader.",
    read: byMachine(({ callMs }) => callMs / 1000),
  },
  {
    name: "synod_machine_aborted_calls_total",
    type: "counter",
    help: "Calls of a machine that failed with CallAborted; only on the leader.",
    read: byMachine(({ aborts }) => aborts),
  },
  {
    name: "synod_machine_migration_failed",
    type: "gauge",
    help: "1 for each machine whose migrate or initial has failed on this node.",
    read: (seen) => executorOf(seen)?.failedBegins.map(({ machine }) => ({ value: 1, labels: { machine } })) ?? [],
  },
  {
    name: "synod_executor_running_seconds",
    type: "gauge",
    help: "The duration of the running call of a machine so far; 0 if there is none.",
    read: (seen) => {
      const runningMs = executorOf(seen)?.runningMs;
      return only(runningMs === undefined ? undefined : runningMs / 1000);
    },
  },
];
