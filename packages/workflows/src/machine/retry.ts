/** Lets a run go on that has failed, is paused, or waits in a backoff. A refusal undoes the whole command, also for children. */
import { notFound } from "@synod/machines/internal";
import { adoptChild, awaitChild, openChild } from "./children.ts";
import { failureOf } from "./failure.ts";
import { partsOfKey, type FailedStep, type RunName } from "./history.ts";
import type { RunLifecycle } from "./lifecycle.ts";
import { exceededLimitOf } from "./limits.ts";
import type { Runs } from "./runs.ts";
import { entriesOf, replaceHistory } from "./stored-history.ts";

/** Returns false if there is nothing to try again. @throws RangeError with the reason why a retry cannot help */
export function retry(runs: Runs, name: RunName): boolean {
  const lifecycle = runs.open(name);
  if (lifecycle === undefined) return false;
  const { state } = lifecycle.run;
  if (state === "failed") revive(runs, lifecycle);
  else if (state === "paused") lifecycle.resume();
  return endBackoffs(lifecycle) || state === "failed" || state === "paused";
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
  const reason = reasonAgainst(lifecycle);
  if (reason !== undefined) throw new RangeError(`the run ${run.id} cannot be retried: ${reason}`);
  const history = entriesOf(tables, run);
  const starts = new Map([...history, ...lifecycle.steps.all()].map(({ key, startedAt }) => [key, startedAt]));
  const failed = [...failedStepsOf(lifecycle), ...closeFailedSiblings(lifecycle)];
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
  if (child.run.state === "failed" && reasonAgainst(child) === undefined) revive(runs, child);
  if (child.run.startedAt === step.startedAt && child.run.parent === undefined) adoptChild(parent, child);
  parent.steps.close(step);
  awaitChild(parent, key, child);
  if (child.run.outcome !== undefined) parent.wake();
}

function failedStepsOf({ run, tables }: RunLifecycle): FailedStep[] {
  return [...tables.failedSteps.rows([run.token])];
}

function reasonAgainst(lifecycle: RunLifecycle): string | undefined {
  const { run, tables, line } = lifecycle;
  const limit = exceededLimitOf(run);
  if (limit !== undefined) return `it has more than ${limit}; start a new run`;
  const undone = "which may have undone earlier ones";
  const steps = failedStepsOf(lifecycle);
  const handled = steps.find(({ isHandled }) => isHandled);
  if (handled !== undefined)
    return `it has taken further steps after ${nameOf(handled)} failed, ${undone}; start a new run`;
  if (steps.length > 0 || run.failedBy !== line.workflow.lastCode) return undefined;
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
  const refusal = `the run ${parent.run.id} cannot be retried because of ${nameOf({ key, child: id })}`;
  if (child.run.state === "cancelled") throw new RangeError(`${refusal}, which was cancelled; remove that first`);
  try {
    if (child.run.state === "failed") retry(runs, child.name);
  } catch (cause) {
    throw cause instanceof RangeError ? new RangeError(`${refusal}: ${cause.message}`) : cause;
  }
  awaitChild(parent, key, child);
}
