/** Reads changes straight from the replica in the client's own thread. */
import { encodeHistory, type HistoryRequest } from "@synod/machines/internal";
import { readEncodedHistory, type EncodedChanges, type HistoryOf } from "@synod/store/internal";
import type { ByteReader } from "@synod/wire";
import type { LocalReplica } from "../session/connection.ts";
import { queryNow } from "./replica-query.ts";

export interface ReplicaChanges {
  /** Valid only until the next query of the replica. They may end with a part of the revision after `through`. */
  readonly changes: EncodedChanges;
  /** No change up to this revision is missing. */
  readonly through: number;
}

/** Undefined if the replica refuses the query, gives no answer, or lacks revisions before `from`. */
export function readHistoryNow<Changes>(
  replica: LocalReplica,
  request: HistoryRequest,
  read: (reply: ByteReader) => HistoryOf<Changes>,
): HistoryOf<Changes> | undefined {
  const page = queryNow(replica, encodeHistory, request, read);
  return page !== undefined && page.revision + 1 >= request.from.slot ? page : undefined;
}

/** Also undefined if the page does not reach the end of the first revision. */
export function readRevisionsNow(replica: LocalReplica, request: HistoryRequest): ReplicaChanges | undefined {
  const page = readHistoryNow(replica, request, readEncodedHistory);
  if (page === undefined || page.next.slot <= request.from.slot) return undefined;
  return { changes: page.changes, through: page.next.slot - 1 };
}
