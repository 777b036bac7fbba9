/** Lets a run go on that has failed, is paused, or waits in a backoff. A refusal undoes the whole command, also for children. */
import { notFound } from "@synod/machines/internal";
import { failureOf } from "./failure.ts";
import { decodeEntry, partsOfKey, type FailedStep, type RunName } from "./history.ts";
import { awaitChild, exceededLimitOf, open } from "./reports.ts";
import { RunLifecycle, type WorkflowContext, type Workflows } from "./run-state.ts";

/** Returns false if there is nothing to try again. @throws RangeError with the reason why a retry cannot help */
export function retry(all: Workflows, name: RunName, context: WorkflowContext): boolean {
  const lifecycle = RunLifecycle.of(all, name, context);
  if (lifecycle === undefined) return false;
  const { state } = lifecycle.run;
  if (state === "failed") revive(lifecycle);
  else if (state === "paused") lifecycle.resume();
  return endBackoffs(lifecycle) || state === "failed" || state === "paused";
}

function endBackoffs(lifecycle: RunLifecycle): boolean {
  const inBackoff = Object.entries(lifecycle.run.open ?? {}).filter(
    ([key, { until }]) => until !== undefined && partsOfKey(key).kind === "step",
  );
  for (const [key] of inBackoff) lifecycle.notify(key, undefined);
  return inBackoff.length > 0;
}

/** Forgets the failures that have led to the end of the run, so that its function asks for these steps again. */
function revive(lifecycle: RunLifecycle): void {
  const { run } = lifecycle;
  const reason = reasonAgainst(lifecycle);
  if (reason !== undefined) throw new RangeError(`the run ${run.id} cannot be retried: ${reason}`);
  const begun = [
    ...run.history.map(decodeEntry),
    ...Object.entries(run.open ?? {}).map(([key, step]) => ({ key, ...step })),
  ];
  const starts = new Map(begun.map(({ key, startedAt }) => [key, startedAt]));
  const steps = [...(run.failure?.steps ?? []), ...closeFailedSiblings(lifecycle)];
  const keys = new Set(steps.map(({ key }) => key));
  for (const [index, { key, value }] of [...run.history.map(decodeEntry).entries()].toReversed()) {
    if (!keys.has(key)) continue;
    run.history.splice(index, 1);
    run.sizeBytes -= value.length;
  }
  run.outcome = undefined;
  run.failure = undefined;
  run.endedAt = undefined;
  lifecycle.enter("running");
  lifecycle.resume();
  for (const { key, child } of steps) {
    if (child !== undefined) reviveChild(lifecycle, key, child);
    else if (partsOfKey(key).kind === "child") open(lifecycle, key, starts.get(key)).lacksId = true;
  }
}

/**
 * Retries a child whose id the function has named again. Version 1 did not store the id of a failed child, and no version stores that of
 * a failed sibling which another caller has started.
 */
export function retryChild(
  all: Workflows,
  { key, child: id, ...name }: RunName & Readonly<Record<"key" | "child", string>>,
  context: WorkflowContext,
): void {
  const parent = RunLifecycle.of(all, name, context);
  const step = parent?.run.open?.[key];
  if (parent === undefined || step === undefined || parent.run.cancel !== undefined) return;
  const { name: workflow } = partsOfKey(key);
  const child = RunLifecycle.of(all, { workflow, id }, context);
  if (child === undefined) return parent.notify(key, failureOf(notFound(workflow, id)));
  // Otherwise the parent fails again, now with the id, and the next retry is refused with the reason.
  if (child.run.state === "failed" && reasonAgainst(child) === undefined) revive(child);
  if (child.run.startedAt === step.startedAt) child.run.startedBy ??= parent.run.token;
  parent.closeStep(key);
  awaitChild(parent, key, child, child.run.startedBy === parent.run.token);
  if (child.run.outcome !== undefined) parent.wake();
}

function reasonAgainst({ run, workflow }: RunLifecycle): string | undefined {
  const limit = exceededLimitOf(run);
  if (limit !== undefined) return `it has more than ${limit}; start a new run`;
  const undone = "which may have undone earlier ones";
  const handled = run.failure?.steps.find(({ isHandled }) => isHandled);
  if (handled !== undefined)
    return `it has taken further steps after ${nameOf(handled)} failed, ${undone}; start a new run`;
  if (run.failure?.steps.length !== 0 || run.failure.code !== workflow.lastCode) return undefined;
  const failed = run.history.map(decodeEntry).findLast(({ error }) => error !== undefined);
  if (failed === undefined) return undefined;
  const advice = "start a new run, or deploy a function that does not throw there";
  return `it has taken further steps after ${nameOf(failed)} failed, and has then thrown an error of its own; ${advice}`;
}

function nameOf({ key, child }: Pick<FailedStep, "key" | "child">): string {
  const { name } = partsOfKey(key);
  return child === undefined ? name : `the child ${child} of the workflow ${name}`;
}

/** The function has not got the errors of calls and children that have failed beside the first one. They would fail it again. */
function closeFailedSiblings(lifecycle: RunLifecycle): FailedStep[] {
  const failed = Object.entries(lifecycle.run.open ?? {}).filter(([, { outcome }]) => outcome?.error !== undefined);
  for (const [key, { outcome }] of failed) {
    lifecycle.run.sizeBytes -= outcome?.value.length ?? 0;
    lifecycle.closeStep(key);
  }
  return failed.map(([key, { child }]) => ({ key, child, isHandled: false }));
}

/** A child that was removed starts anew when the function asks for it. */
function reviveChild(parent: RunLifecycle, key: string, id: string): void {
  const child = RunLifecycle.of(parent.all, { workflow: partsOfKey(key).name, id }, parent.context);
  if (child === undefined) return;
  const refusal = `the run ${parent.run.id} cannot be retried because of ${nameOf({ key, child: id })}`;
  if (child.run.state === "cancelled") throw new RangeError(`${refusal}, which was cancelled; remove that first`);
  try {
    if (child.run.state === "failed") retry(parent.all, child.name, parent.context);
  } catch (cause) {
    throw cause instanceof RangeError ? new RangeError(`${refusal}: ${cause.message}`) : cause;
  }
  awaitChild(parent, key, child, child.run.startedBy === parent.run.token);
}
