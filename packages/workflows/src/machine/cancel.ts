/**
 * Cancels a run and its descendants. From then on, the machine refuses each report of an instance that does not know of it. So the
 * function gets RunCancelled, even if its last step has just ended.
 */
import { RunCancelled } from "@synod/machines/internal";
import { failureOf } from "./failure.ts";
import { cancelChildren } from "./family.ts";
import type { RunName, StepOutcome } from "./history.ts";
import type { Runs } from "./runs.ts";

export interface CancelRequest extends RunName {
  /** Ends it at once, without its clean-up. */
  readonly force?: boolean | undefined;
  /** That of a child, whose id another run may have by now. */
  readonly token?: string | undefined;
}

/** Returns false if there is no such run, if it has ended, or if it is cleaning up and the cancel is not forced. */
export function cancel(runs: Runs, { force, token, ...name }: CancelRequest): boolean {
  const lifecycle = runs.open(name);
  if (lifecycle === undefined || (token ?? lifecycle.run.token) !== lifecycle.run.token) return false;
  const { run } = lifecycle;
  const isFromAncestor = token !== undefined;
  if (isFromAncestor) run.dueCancel = undefined;
  if (run.outcome !== undefined) {
    if (isFromAncestor) cancelChildren(runs, run, force === true);
    return false;
  }
  if (run.isCancelling === true && force !== true) return false;
  cancelChildren(runs, run, force === true);
  if (run.hold !== 0) lifecycle.alert();
  const hasSteps = run.generation !== undefined || run.entries > 1 || (run.steps ?? 0) > 0;
  if (hasSteps && force !== true) {
    run.isCancelling = true;
    lifecycle.resume();
  } else lifecycle.end("cancelled", cancelledOutcome(name));
  return true;
}

export function cancelledOutcome(name: RunName): StepOutcome {
  return failureOf(cancelledError(name));
}

export function cancelledError({ workflow, id }: RunName): RunCancelled {
  return new RunCancelled(`the run ${id} of the workflow ${workflow} was cancelled`);
}
