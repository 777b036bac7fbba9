/** Reads a whole run, page by page. */
import type { Routine } from "@synod/calls/internal";
import type { RunPage } from "../machine/reads.ts";

/**
 * Undefined if there is no such run. Of a run that goes on meanwhile, the later pages continue the journal of the earlier ones.
 *
 * @param skipped the number of entries of the journal that the caller has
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
    else if (hasMoved) run = { ...page, journal: run.journal, open: [], next: skipped + run.journal.length };
    else run = { ...page, journal: [...run.journal, ...page.journal], open: [...run.open, ...page.open] };
  }
  return run;
}
