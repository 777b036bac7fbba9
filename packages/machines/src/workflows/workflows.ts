/** The machine of all workflows of a cluster. It stores the runs, and instances run their functions. */
import { defineMachine } from "../defined/definition.ts";
import { pageByName } from "../inspection/name-pages.ts";
import { decodeData } from "../jobs/job-data.ts";
import { requireText, requireWhole } from "../jobs/limits.ts";
import { runQueueOf } from "../jobs/queue-state.ts";
import { queues } from "../jobs/queues.ts";
import { notFound, RunCancelled } from "./errors.ts";
import { failureOf } from "./failure.ts";
import { decodeEntry, partsOfKey, type RunName, type StepOutcome } from "./journal.ts";
import { workflowLimits } from "./limits.ts";
import { list, read, runsFrom, type WorkflowSummary } from "./reads.ts";
import { advance, finish, outcomeWhenDue, pauseAborted } from "./reports.ts";
import { Life, newWorkflow, workflowOf } from "./run-state.ts";
import type { StoredRun, WorkflowContext, Workflows } from "./run-state.ts";

export const workflows = defineMachine(import.meta, {
  name: "synod/workflows",
  version: 1,
  initial: (): Workflows => new Map(),
  commands: {
    startRun,
    signal,
    cancel,
    retry,
    // Instances send the following commands.
    join,
    advance,
    finish,
    pauseAborted,
    // Timers run the following commands.
    due: (all, step: RunName & { readonly key: string }, context: WorkflowContext) =>
      Life.of(all, step, context)?.notify(step.key, outcomeWhenDue(step.key)),
    resume: (all, name: RunName, context: WorkflowContext) => Life.of(all, name, context)?.resume(),
    resumePaused,
    forget(all, name: RunName, context: WorkflowContext): void {
      const life = Life.of(all, name, context);
      if (life?.run.outcome !== undefined) life.forget();
    },
    bury,
  },
  queries: {
    read,
    list,
    counts: (all, name: string) => (all.get(name) ?? newWorkflow(name)).counts,
    summaries: (all, after: string) =>
      pageByName(all, after, (name, { counts }): WorkflowSummary => ({ name, counts })),
    alerts: (all, name: string) => (all.get(name) ?? newWorkflow(name)).alerts,
    outcome(all, { workflow, id }: RunName): StepOutcome | undefined {
      const run = all.get(workflow)?.runs.get(id);
      if (run === undefined) throw notFound(workflow, id);
      return run.outcome;
    },
  },
});

/** Returns false for a duplicate. */
function startRun(all: Workflows, run: RunName & { readonly input: string }, context: WorkflowContext): boolean {
  if (Life.of(all, run, context) !== undefined) return false;
  Life.start(all, run, run.input, context);
  return true;
}

/** Returns false if the run has ended. */
function signal(
  all: Workflows,
  { name, value, ...to }: RunName & Readonly<Record<"name" | "value", string>>,
  context: WorkflowContext,
): boolean {
  requireText("signal", name);
  requireText("value", value, workflowLimits.valueBytes);
  const life = Life.of(all, to, context);
  if (life === undefined) throw notFound(to.workflow, to.id);
  const { run } = life;
  if (run.outcome !== undefined) return false;
  const key = receiverOf(run, name);
  if (key !== undefined) life.notify(key, { value });
  else if (
    (run.signals?.length ?? 0) >= workflowLimits.signals ||
    run.sizeBytes + value.length > workflowLimits.runBytes
  ) {
    const limits = `${workflowLimits.signals} signals that it has not taken, and ${workflowLimits.runBytes} bytes`;
    throw new RangeError(`the run ${run.id} is full: it may have ${limits}; send the signal when it has taken others`);
  } else {
    (run.signals ??= []).push({ name, value });
    run.sizeBytes += value.length;
  }
  return true;
}

/** The latest wait gets a signal, because earlier ones may have lost a race. Those that began together get them in turn. */
function receiverOf({ open }: StoredRun, signalName: string): string | undefined {
  let latest: { readonly key: string; readonly revision: number } | undefined;
  for (const [key, { outcome, revision }] of Object.entries(open ?? {})) {
    const { kind, name } = partsOfKey(key);
    const isWaiting = kind === "signal" && name === signalName && outcome === undefined;
    if (isWaiting && revision > (latest?.revision ?? 0)) latest = { key, revision };
  }
  return latest?.key;
}

/** Also cancels the children that it has started. Returns false if there is no such run, or it has ended. */
function cancel(all: Workflows, name: RunName, context: WorkflowContext): boolean {
  const life = Life.of(all, name, context);
  if (life === undefined || life.run.outcome !== undefined) return false;
  const { job, open } = life.run;
  for (const [key, { child, outcome }] of Object.entries(open ?? {})) {
    if (child !== undefined && outcome === undefined)
      context.after(0).cancel({ workflow: partsOfKey(key).name, id: child });
  }
  if (job !== "" && !context.machine(queues).remove({ queue: runQueueOf(name.workflow), id: job })) life.alert();
  life.end(
    "cancelled",
    failureOf(new RunCancelled(`the run ${name.id} of the workflow ${name.workflow} was cancelled`)),
  );
  return true;
}

/** Returns false unless the run is failed or paused. */
function retry(all: Workflows, name: RunName, context: WorkflowContext): boolean {
  const life = Life.of(all, name, context);
  if (life?.run.state !== "failed" && life?.run.state !== "paused") return false;
  const { run } = life;
  const { key, isHandled } = run.failedStep ?? {};
  if (key !== undefined && isHandled === true) {
    throw new RangeError(
      `the run ${run.id} cannot be retried: it has taken further steps after ${partsOfKey(key).name} failed, ` +
        "which may have undone earlier ones; start a new run",
    );
  }
  const index = run.journal.findLastIndex((entry) => decodeEntry(entry).key === key);
  for (const entry of index === -1 ? [] : run.journal.splice(index, 1))
    run.sizeBytes -= decodeEntry(entry).value.length;
  [run.outcome, run.failedStep, run.endedAt] = [undefined, undefined, undefined];
  life.resume();
  return true;
}

/** An instance has started. Its code may fit the paused runs. */
function join(
  all: Workflows,
  input: { readonly workflow: string; readonly keepMs: number },
  context: WorkflowContext,
): void {
  requireWhole("keepMs", input.keepMs, 0);
  workflowOf(all, input.workflow).keepMs = input.keepMs;
  resumePaused(all, { workflow: input.workflow, from: 0 }, context);
}

function resumePaused(
  all: Workflows,
  { workflow, from }: { readonly workflow: string; readonly from: number },
  context: WorkflowContext,
): void {
  const { runs, next } = runsFrom(workflowOf(all, workflow), { states: ["paused"], from });
  for (const run of runs) {
    run.pauses = 0;
    Life.of(all, { workflow, id: run.id }, context)?.resume();
  }
  if (next !== undefined) context.after(0).resumePaused({ workflow, from: next });
}

/** The job of a run has become a dead letter. A paused run would be tried again, and end further instances, so it fails. */
function bury(all: Workflows, job: Readonly<Record<"queue" | "id" | "data", string>>, context: WorkflowContext): void {
  const [workflow, id] = [job.queue.slice(runQueueOf("").length), String(Object(decodeData(job.data))[0])];
  const life = Life.of(all, { workflow, id }, context);
  if (!context.machine(queues).remove({ queue: job.queue, id: job.id }) || life?.run.job !== job.id) return;
  const advice = "find out whether it ends or blocks their process, and then retry it";
  life.end("failed", failureOf(new Error(`the run ${id} has lost its instance again and again; ${advice}`)));
}
