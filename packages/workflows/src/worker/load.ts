/** Reads a whole run, page by page. */
import type { Routine } from "@synod/calls/internal";
import { decodeEntries, type HistoryEntry } from "../machine/history.ts";
import type { RunCursor, RunPage } from "../machine/reads.ts";

export interface LoadedRun extends Omit<RunPage, "history" | "first" | "next"> {
  /** Undefined if the caller has skipped entries. */
  readonly input: HistoryEntry | undefined;
  readonly history: readonly HistoryEntry[];
}

/**
 * Undefined if there is no such run. Of a run that goes on meanwhile, the later pages continue the history of the earlier ones.
 *
 * @param start its position is 0, or the number of entries that the caller has, with the input
 */
export function* loadRun(
  read: (cursor: RunCursor) => Routine<RunPage | undefined>,
  start: RunCursor = { position: 0 },
): Routine<LoadedRun | undefined> {
  let history: HistoryEntry[] = [];
  let open: LoadedRun["open"] = [];
  let before: RunPage | undefined;
  for (let cursor = start; ;) {
    const page = yield* read(cursor);
    if (page === undefined) return undefined;
    const isOther = before !== undefined && (page.token !== before.token || page.generation !== before.generation);
    const hasMoved = open.length > 0 && page.revision !== before?.revision;
    history = isOther ? [] : history.concat(decodeEntries(page.history).slice(cursor.position - page.first));
    open = isOther || hasMoved ? [] : open.concat(page.open);
    before = page;
    if (isOther || hasMoved) cursor = { ...start, position: start.position + history.length };
    else if (page.next !== undefined) cursor = page.next;
    else {
      const input = start.position === 0 ? history.shift() : undefined;
      return { ...page, input, history, open: open.toSorted((one, other) => one.number - other.number) };
    }
  }
}
