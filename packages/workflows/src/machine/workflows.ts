/** The machine of all workflows of a cluster. It stores the runs, and instances run their functions. */
import { decodeData, queues } from "@synod/jobs/internal";
import { defineBuiltIn, pageByName, notFound } from "@synod/machines/internal";
import { cancel } from "./cancel.ts";
import { adopt, join, keepAnew, pausesByOthers, resumePaused } from "./deploys.ts";
import { failureOf } from "./failure.ts";
import { fromVersion1 } from "./from-version-1.ts";
import type { RunName, StepOutcome } from "./history.ts";
import { list, read, type WorkflowSummary } from "./reads.ts";
import { advance, finish, outcomeWhenDue, pauseAborted } from "./reports.ts";
import { retry, retryChild } from "./retry.ts";
import {
  runQueueOf,
  RunLifecycle,
  newWorkflow,
  type NewRun,
  type WorkflowContext,
  type Workflows,
} from "./run-state.ts";
import { signal } from "./signals.ts";

export const workflows = defineBuiltIn(import.meta, {
  name: "synod/workflows",
  version: 2,
  migrate: fromVersion1,
  initial: (): Workflows => new Map(),
  commands: {
    startRun,
    signal,
    cancel,
    retry,
    remove,
    // Instances send the following commands.
    join,
    adopt,
    advance,
    finish,
    pauseAborted,
    // Timers run the following commands.
    due: (all, step: RunName & { readonly key: string }, context: WorkflowContext) =>
      RunLifecycle.of(all, step, context)?.notify(step.key, outcomeWhenDue(step.key)),
    resume: (all, name: RunName, context: WorkflowContext) => RunLifecycle.of(all, name, context)?.resume(),
    resumePaused,
    keepAnew,
    retryChild,
    forget(all, name: RunName, context: WorkflowContext): void {
      const lifecycle = RunLifecycle.of(all, name, context);
      if (lifecycle?.run.outcome === undefined) return;
      if (lifecycle.keptUntil <= context.now) lifecycle.forget();
      else lifecycle.keep();
    },
    deadLetter,
    // A timer that version 1 has stored may have this name, and a migration cannot change timers.
    bury: deadLetter,
  },
  queries: {
    read,
    list,
    counts: (all, name: string) => (all.get(name) ?? newWorkflow(name)).counts,
    summaries: (all, after: string) =>
      pageByName(all, after, (name, { counts }): WorkflowSummary => ({ name, counts })),
    alerts(all, { workflow: name, code }: Readonly<Record<"workflow" | "code", string>>) {
      const workflow = all.get(name) ?? newWorkflow(name);
      return { ...workflow.alerts, pauses: pausesByOthers(workflow, code) };
    },
    outcome(all, { workflow, id }: RunName): StepOutcome | undefined {
      const run = all.get(workflow)?.runs.get(id);
      if (run === undefined) throw notFound(workflow, id);
      return run.outcome;
    },
  },
});

/** Returns false for a duplicate. */
function startRun(all: Workflows, run: NewRun, context: WorkflowContext): boolean {
  if (RunLifecycle.of(all, run, context) !== undefined) return false;
  RunLifecycle.start(all, run, context);
  return true;
}

/** Returns false unless the run has ended. */
function remove(all: Workflows, name: RunName, context: WorkflowContext): boolean {
  const lifecycle = RunLifecycle.of(all, name, context);
  if (lifecycle?.run.outcome === undefined) return false;
  lifecycle.forget();
  return true;
}

/** The job of a run has become a dead letter. A paused run would be tried again, and end further instances, so it fails. */
function deadLetter(
  all: Workflows,
  job: Readonly<Record<"queue" | "id" | "data", string>>,
  context: WorkflowContext,
): void {
  const workflow = job.queue.slice(runQueueOf("").length);
  const id = String(Object(decodeData(job.data))[0]);
  const lifecycle = RunLifecycle.of(all, { workflow, id }, context);
  if (!context.machine(queues).remove({ queue: job.queue, id: job.id }) || lifecycle?.run.job !== job.id) return;
  // Its instance had stayed on for attempts under way.
  if (lifecycle.run.outcome !== undefined) return void (lifecycle.run.job = "");
  const advice = "find out whether it ends or blocks their process, and then retry it";
  lifecycle.end("failed", failureOf(new Error(`the run ${id} has lost its instance again and again; ${advice}`)));
}
