/** A cursor on the store's log of changes. Its whole state is the next revision, so changes wait in the store, not here. */
import type { KeyChange, RevisionChanges, HistoryPage, HistoryRequest } from "@synod/store/internal";
import { isWithin, widened } from "../ranges.ts";
import type { ReadOptions, Store } from "../store.ts";

export interface Cursor extends Omit<HistoryRequest, "from"> {
  /** The first revision to read. */
  readonly from: number;
}

export interface NextChanges {
  /** Only whole revisions, and none without changes. */
  readonly revisions: readonly RevisionChanges[];
  /** No change up to this revision is missing. */
  readonly through: number;
}

/** Reads about a page, or one larger revision. It waits for as long as the store needs. Rejects with a StoreError after a compaction. */
export async function readChanges(store: Store, cursor: Cursor, given: ReadOptions): Promise<NextChanges> {
  const options = { ...given, consistency: "serializable", deadlineMs: Infinity } as const;
  const wider = widened(cursor);
  const request = { ...cursor, ...wider };
  const pages: HistoryPage[] = [];
  let next = { slot: cursor.from, index: 0 };
  do {
    const later = pages.length > 0 && { mayWait: false, isContinued: true };
    const page = await store.history({ ...request, ...later, from: next }, options);
    pages.push(page);
    next = page.next;
  } while (next.slot === cursor.from && next.index > 0);
  const revisions: { readonly revision: number; readonly changes: KeyChange[] }[] = [];
  for (const { changes } of pages) {
    for (const change of changes) {
      // The next call reads this revision from its beginning.
      if (change.revision === next.slot) break;
      if (wider !== undefined && !isWithin({ key: cursor.key, end: cursor.end }, change.record.key)) continue;
      const last = revisions.at(-1);
      if (last?.revision === change.revision) last.changes.push(change);
      else revisions.push({ revision: change.revision, changes: [change] });
    }
  }
  return { revisions, through: next.slot - 1 };
}
