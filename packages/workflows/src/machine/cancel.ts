/**
 * Cancels a run and its children. From then on, the machine refuses each report of an instance that does not know of it. So the
 * function gets RunCancelled, even if its last step has just ended.
 */
import { queues } from "@synod/jobs/internal";
import { RunCancelled } from "@synod/machines/internal";
import { failureOf } from "./failure.ts";
import { partsOfKey, type RunName, type StepOutcome } from "./history.ts";
import { runQueueOf, RunLifecycle, type StoredRun, type WorkflowContext, type Workflows } from "./run-state.ts";

export interface CancelRequest extends RunName {
  /** Ends it at once, without its clean-up. */
  readonly force?: boolean | undefined;
}

/** Returns false if there is no such run, if it has ended, or if it is cleaning up and the cancel is not forced. */
export function cancel(all: Workflows, { force, ...name }: CancelRequest, context: WorkflowContext): boolean {
  const lifecycle = RunLifecycle.of(all, name, context);
  if (lifecycle === undefined || lifecycle.run.outcome !== undefined) return false;
  const { run } = lifecycle;
  if (run.cancel !== undefined && force !== true) return false;
  const children = [...(run.cancel?.children ?? []), ...childrenOf(run)];
  for (const child of children) context.after(0).cancel({ ...child, force });
  const hasSteps = run.history.length + run.openCount > 0;
  if (hasSteps && force !== true) {
    run.cancel = { children };
    if (run.job === "") lifecycle.resume();
    else lifecycle.alert();
    return true;
  }
  const job = { queue: runQueueOf(name.workflow), id: run.job };
  if (job.id !== "" && !context.machine(queues).remove(job)) lifecycle.alert();
  lifecycle.end("cancelled", cancelledOutcome(name));
  return true;
}

export function cancelledOutcome(name: RunName): StepOutcome {
  return failureOf(cancelledError(name));
}

export function cancelledError({ workflow, id }: RunName): RunCancelled {
  return new RunCancelled(`the run ${id} of the workflow ${workflow} was cancelled`);
}

/** Those that it has started, and that have not ended. */
function childrenOf({ open }: StoredRun): RunName[] {
  return Object.entries(open ?? {}).flatMap(([key, { child, outcome }]) =>
    child !== undefined && outcome === undefined ? { workflow: partsOfKey(key).name, id: child } : [],
  );
}
