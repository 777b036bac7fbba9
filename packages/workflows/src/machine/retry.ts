/** Lets a run go on that has failed, is paused, or waits in a backoff. */
import { notFound } from "@synod/machines/internal";
import { awaitChild, openChild } from "./children.ts";
import { failureOf } from "./failure.ts";
import { addChild } from "./family.ts";
import { partsOfKey, type FailedStep, type RunName } from "./history.ts";
import type { RunLifecycle } from "./lifecycle.ts";
import { exceededLimitOf } from "./limits.ts";
import { stepRowsOf } from "./open-steps.ts";
import type { Runs } from "./runs.ts";
import { entriesOf, replaceHistory } from "./stored-history.ts";
import type { StoredRun, WorkflowTables } from "./tables.ts";

/** Returns false if there is nothing to try again. @throws RangeError with the reason why a retry cannot help */
export function retry(runs: Runs, name: RunName): boolean {
  const lifecycle = runs.open(name);
  if (lifecycle === undefined) return false;
  const { state } = lifecycle.run;
  const reason = state === "failed" ? reasonAgainst(runs.tables, lifecycle.run) : undefined;
  if (reason !== undefined) throw new RangeError(reason);
  if (state === "failed") revive(runs, lifecycle);
  else if (state === "paused") lifecycle.resume();
  return endBackoffs(lifecycle) || state === "failed" || state === "paused";
}

/** Why `retry` would refuse this run. */
export function retryRefusal(tables: WorkflowTables, { workflow, id }: RunName): string | undefined {
  const run = tables.runs.get([workflow, id]);
  return run?.state === "failed" ? reasonAgainst(tables, run) : undefined;
}

function endBackoffs(lifecycle: RunLifecycle): boolean {
  const { steps, context } = lifecycle;
  const inBackoff = steps.all().filter(({ key, at = 0 }) => at > context.now && partsOfKey(key).kind === "step");
  for (const step of inBackoff) steps.schedule(step, context.now);
  if (inBackoff.length > 0) lifecycle.wake();
  return inBackoff.length > 0;
}

/** Forgets the failures that have led to the end of the run, so that its function asks for these steps again. */
function revive(runs: Runs, lifecycle: RunLifecycle): void {
  const { run, tables } = lifecycle;
  const history = entriesOf(tables, run);
  const starts = new Map([...history, ...lifecycle.steps.all()].map(({ key, startedAt }) => [key, startedAt]));
  const failed = [...tables.failedSteps.rows([run.token]), ...closeFailedSiblings(lifecycle)];
  const keys = new Set(failed.map(({ key }) => key));
  for (const { key, value } of history) if (keys.has(key)) run.sizeBytes -= value.length;
  replaceHistory(
    tables,
    run,
    history.filter(({ key }) => !keys.has(key)),
  );
  lifecycle.forgetFailedSteps();
  run.outcome = undefined;
  run.endedAt = undefined;
  lifecycle.enter("running");
  lifecycle.resume();
  for (const { key, child } of failed) {
    if (child !== undefined) reviveChild(runs, lifecycle, key, child);
    else if (partsOfKey(key).kind === "child") openChild(lifecycle, key, starts.get(key) ?? 0, { lacksId: true });
  }
}

/**
 * Retries a child whose id the function has named again. Version 1 did not store the id of a failed child, and no version stores that of
 * a failed sibling which another caller has started.
 */
export function retryChild(
  runs: Runs,
  { key, child: id, ...name }: RunName & Readonly<Record<"key" | "child", string>>,
): void {
  const parent = runs.open(name);
  const step = parent?.steps.get(key);
  if (parent === undefined || step === undefined || parent.run.isCancelling === true) return;
  const { name: workflow } = partsOfKey(key);
  const child = runs.open({ workflow, id });
  if (child === undefined) return parent.notify(key, failureOf(notFound(workflow, id)));
  // Otherwise the parent fails again, now with the id, and the next retry is refused with the reason.
  if (child.run.state === "failed" && reasonAgainst(runs.tables, child.run) === undefined) revive(runs, child);
  if (child.run.startedAt === step.startedAt && child.run.parent === undefined)
    addChild(runs.tables, parent.run, child.run);
  parent.steps.close(step);
  awaitChild(parent, key, child);
  if (child.run.outcome !== undefined) parent.wake();
}

/** The children that have failed the run must be retried, too. @param seen runs can wait for each other by their ids */
function reasonAgainst(tables: WorkflowTables, run: Readonly<StoredRun>, seen = new Set<string>()): string | undefined {
  const refusal = `the run ${run.id} cannot be retried`;
  const own = ownReasonAgainst(tables, run);
  if (own !== undefined) return `${refusal}: ${own}`;
  seen.add(run.token);
  const siblings =
    stepRowsOf(run) === 0 ? [] : tables.steps.rows([run.token]).filter(({ error }) => error !== undefined);
  for (const step of [...tables.failedSteps.rows([run.token]), ...siblings]) {
    const child = step.child === undefined ? undefined : tables.runs.get([partsOfKey(step.key).name, step.child]);
    if (child?.state === "cancelled")
      return `${refusal} because of ${nameOf(step)}, which was cancelled; remove that first`;
    const reason = child?.state === "failed" && !seen.has(child.token) ? reasonAgainst(tables, child, seen) : undefined;
    if (reason !== undefined) return `${refusal} because of ${nameOf(step)}: ${reason}`;
  }
  return undefined;
}

function ownReasonAgainst(tables: WorkflowTables, run: Readonly<StoredRun>): string | undefined {
  const limit = exceededLimitOf(run);
  if (limit !== undefined) return `it has more than ${limit}; start a new run`;
  const undone = "which may have undone earlier ones";
  const steps = [...tables.failedSteps.rows([run.token])];
  const handled = steps.find(({ isHandled }) => isHandled);
  if (handled !== undefined)
    return `it has taken further steps after ${nameOf(handled)} failed, ${undone}; start a new run`;
  if (steps.length > 0 || run.failedBy !== tables.workflows.get(run.queue)?.lastCode) return undefined;
  const failed = entriesOf(tables, run).findLast(({ error }) => error !== undefined);
  if (failed === undefined) return undefined;
  const advice = "start a new run, or deploy a function that does not throw there";
  return `it has taken further steps after ${nameOf(failed)} failed, and has then thrown an error of its own; ${advice}`;
}

function nameOf({ key, child }: Pick<FailedStep, "key" | "child">): string {
  const { name } = partsOfKey(key);
  return child === undefined ? name : `the child ${child} of the workflow ${name}`;
}

/** The function has not got the errors of calls and children that have failed beside the first one. They would fail it again. */
function closeFailedSiblings({ run, steps }: RunLifecycle): FailedStep[] {
  const failed = steps.all().filter(({ error }) => error !== undefined);
  for (const step of failed) {
    run.sizeBytes -= step.value?.length ?? 0;
    steps.close(step);
  }
  return failed.map(({ key, child }) => ({ key, child, isHandled: false }));
}

/** A child that was removed starts anew when the function asks for it. */
function reviveChild(runs: Runs, parent: RunLifecycle, key: string, id: string): void {
  const child = runs.open({ workflow: partsOfKey(key).name, id });
  if (child === undefined) return;
  if (child.run.state === "failed") {
    revive(runs, child);
    endBackoffs(child);
  }
  awaitChild(parent, key, child);
}
