/** Reads a whole run, page by page. */
import type { Routine } from "@synod/calls/internal";
import type { RunPage } from "../machine/reads.ts";

/**
 * Undefined if there is no such run. Of a run that goes on meanwhile, the later pages continue the history of the earlier ones.
 *
 * @param skipped the number of entries of the history that the caller has
 */
export function* loadRun(
  read: (from: number) => Routine<RunPage | undefined>,
  skipped = 0,
): Routine<RunPage | undefined> {
  let run = yield* read(skipped);
  while (run?.next !== undefined) {
    const page = yield* read(run.next);
    if (page === undefined) return undefined;
    // After a change, the positions of open steps have moved.
    const hasMoved = page.revision !== run.revision && run.open.length > 0;
    if (page.token !== run.token) run = yield* read(skipped);
    else if (hasMoved) run = { ...page, history: run.history, open: [], next: skipped + run.history.length };
    else run = { ...page, history: [...run.history, ...page.history], open: [...run.open, ...page.open] };
  }
  return run;
}
