/**
 * Cancels a run and its descendants. From then on, the machine refuses each report of an instance that does not know of it. So the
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

/** The slots of a run or stub that a cancel has yet to reach. */
export interface CancelledSlots {
  readonly token: string;
  readonly force: boolean | undefined;
  readonly from?: number | undefined;
  readonly to?: number | undefined;
}

/** A command cancels this many children, and leaves their children and the rest to timers. */
const pageChildren = 250;

/** Returns false if there is no such run, if it has ended, or if it is cleaning up and the cancel is not forced. */
export function cancel(runs: Runs, { force, token, ...name }: CancelRequest): boolean {
  const lifecycle = runs.open(name);
  if (lifecycle === undefined || (token ?? lifecycle.run.token) !== lifecycle.run.token) return false;
  const { run } = lifecycle;
  if (run.outcome !== undefined) {
    // A child that has failed may have children that go on.
    if (token !== undefined) passOn(lifecycle, force);
    return false;
  }
  if (run.isCancelling === true && force !== true) return false;
  passOn(lifecycle, force);
  if (run.hold !== 0) lifecycle.alert();
  const hasSteps = run.generation !== undefined || run.entries > 1 || (run.steps ?? 0) > 0;
  if (hasSteps && force !== true) {
    run.isCancelling = true;
    lifecycle.resume();
  } else lifecycle.end("cancelled", cancelledOutcome(name));
  return true;
}

export function cancelChildren(runs: Runs, { token, force, from, to }: CancelledSlots): void {
  const { tables, context } = runs;
  const page = [...tables.children.rows([token], { from, to }).take(pageChildren + 1)];
  for (const { relative, workflow, id = "" } of page.slice(0, pageChildren)) {
    if (workflow !== undefined) cancel(runs, { workflow, id, token: relative, force });
    else {
      tables.stubs.update(relative, { passesCancel: true });
      context.after(0).cancelChildren({ token: relative, force });
    }
  }
  const next = page[pageChildren];
  if (next !== undefined) context.after(0).cancelChildren({ token, force, from: next.slot, to });
}

export function cancelledOutcome(name: RunName): StepOutcome {
  return failureOf(cancelledError(name));
}

export function cancelledError({ workflow, id }: RunName): RunCancelled {
  return new RunCancelled(`the run ${id} of the workflow ${workflow} was cancelled`);
}

/** The children that its clean-up starts get later slots, and are spared. */
function passOn({ run, context }: RunLifecycle, force: boolean | undefined): void {
  if (run.children === undefined) return;
  run.passesCancel = true;
  context.after(0).cancelChildren({ token: run.token, force, to: run.children + 1 });
}
