/**
 * Cancels a run and its children. From then on, the machine refuses each report of an instance that does not know of it. So the
 * function gets RunCancelled, even if its last step has just ended.
 */
import { RunCancelled } from "@synod/machines/internal";
import { failureOf } from "./failure.ts";
import type { RunName, StepOutcome } from "./history.ts";
import type { RunLifecycle } from "./lifecycle.ts";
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
  if (lifecycle === undefined || lifecycle.run.outcome !== undefined) return false;
  const { run } = lifecycle;
  if ((token ?? run.token) !== run.token || (run.isCancelling === true && force !== true)) return false;
  cancelChildren(lifecycle, force);
  if (run.hold !== 0) lifecycle.alert();
  const hasSteps = run.entries > 1 || (run.steps ?? 0) > 0;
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

/** Each gets a command of its own, because it may have thousands of children itself. */
function cancelChildren({ run, tables, context }: RunLifecycle, force: boolean | undefined): void {
  if ((run.children ?? 0) === 0) return;
  for (const { workflow, id, relative: token } of tables.children.rows([run.token]))
    context.after(0).cancel({ workflow, id, token, force });
}
