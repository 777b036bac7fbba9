/** Reads changes straight from the replica in the client's own thread. */
import { encodeHistory, readHistory } from "@synod/machines";
import type { HistoryPage, HistoryRequest, KeyChange, RevisionChanges } from "@synod/machines";
import { viewHistory } from "@synod/store/internal";
import { ByteReader } from "@synod/wire";
import type { LocalReplica } from "../session/connection.ts";
import { queryNow } from "./replica-query.ts";

export interface WholeRevisions {
  /** Only those with changes in the range. */
  readonly revisions: readonly RevisionChanges[];
  /** No change up to this revision is missing. */
  readonly through: number;
}

/** Undefined if the replica refuses the query, gives no answer, or lacks revisions before `from`. */
export function readHistoryNow(
  replica: LocalReplica,
  request: HistoryRequest,
  read = readHistory,
): HistoryPage | undefined {
  const page = queryNow(replica, encodeHistory, request, read);
  return page !== undefined && page.revision + 1 >= request.from.slot ? page : undefined;
}

/** The revisions of one page, whose records share a buffer. Also undefined if the page does not reach the end of the first revision. */
export function readRevisionsNow(replica: LocalReplica, request: HistoryRequest): WholeRevisions | undefined {
  const page = readHistoryNow(replica, request, viewCopy);
  return page !== undefined && page.next.slot > request.from.slot ? wholeRevisionsOf(page) : undefined;
}

/** The next query overwrites the reply, and one copy costs much less than one for each record. */
function viewCopy(reply: ByteReader): HistoryPage {
  return viewHistory(new ByteReader(new Uint8Array(reply.raw(reply.remaining, "history"))));
}

/** Leaves out the last revision of a page if the next page continues it. */
function wholeRevisionsOf({ changes, next }: HistoryPage): WholeRevisions {
  const revisions: { readonly revision: number; readonly changes: KeyChange[] }[] = [];
  for (const change of changes) {
    if (change.revision === next.slot) break;
    const last = revisions.at(-1);
    if (last?.revision === change.revision) last.changes.push(change);
    else revisions.push({ revision: change.revision, changes: [change] });
  }
  return { revisions, through: next.slot - 1 };
}
