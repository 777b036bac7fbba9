/**
 * The earlier changes of a watch that catches up. The node's own replica gives them page by page, so they cross no network, and
 * need no objects. The store's client reads what that replica lacks, and revisions that are larger than a page.
 */
import { continued } from "@synod/client/internal";
import type { Range } from "../ranges.ts";
import type { Backing } from "../services/backing.ts";
import { steps } from "../step-queue.ts";
import { encodePage, encodeRevision, type EncodedEvents, type EventFilter } from "./encode-events.ts";

/** The store's client reports single revisions. Other work runs after this many. */
const stepRevisions = 500;

export interface PastRequest extends Range {
  readonly from: number;
  readonly filter: EventFilter;
  /** Whether the feed still holds the changes, so that they may be read even if they are compacted. */
  readonly isContinued: boolean;
}

export interface PastPage extends EncodedEvents {
  /** Whether the store has no later changes. The next page may then take long. */
  readonly isProgress?: boolean;
}

/** The changes up to `revision` or further, if the node's replica has them in one page, and this turn has time for it. */
export function pastAtOnce(
  backing: Backing,
  request: PastRequest,
  revision: number,
): readonly EncodedEvents[] | undefined {
  if (backing.internals?.hasLocalReplica !== true || !steps.admitsAtOnce()) return undefined;
  const page = ownPage(backing, request);
  return page !== undefined && page.through >= revision ? encodePage(page, request.filter) : undefined;
}

/** Goes on until its reader leaves. @param ending is read only if needed, because Node creates its signal at the first use */
export async function* pastChanges(
  backing: Backing,
  { key, end, filter, from, isContinued }: PastRequest,
  ending: AbortController,
): AsyncGenerator<PastPage, void> {
  const { store, internals } = backing;
  while (internals?.hasLocalReplica === true) {
    // Without a pause, the first events leave in one write with the answer that has created their watch.
    if (isContinued || !steps.admitsAtOnce()) await steps.wait();
    const page = ownPage(backing, { key, end, filter, from, isContinued });
    if (page === undefined) break;
    for (const events of encodePage(page, filter)) yield events;
    from = page.through + 1;
    isContinued = true;
  }
  const previous = filter.previousFrom < Infinity;
  const wanted = { key, ...(end === undefined ? {} : { end }), from, previous, signal: ending.signal };
  const all = store.changes(isContinued ? continued(wanted) : wanted);
  all.requestProgress();
  let count = 0;
  for await (const changes of all) {
    if (count++ % stepRevisions === 0) await steps.wait();
    yield { ...encodeRevision(changes, filter), isProgress: changes.changes.length === 0 };
    all.requestProgress();
  }
}

function ownPage({ internals }: Backing, { key, end, filter, from, isContinued }: PastRequest) {
  const previous = filter.previousFrom < Infinity;
  const only = onlyKindOf(filter);
  return internals?.localChanges({ key, end, previous, only, from: { slot: from, index: 0 }, isContinued });
}

function onlyKindOf({ hasPuts, hasDeletes }: EventFilter): "put" | "delete" | undefined {
  if (!hasPuts) return "delete";
  return hasDeletes ? undefined : "put";
}
