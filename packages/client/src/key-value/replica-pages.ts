/**
 * Reads keys and pages of ranges straight from the replica in the client's own thread. A reply through the session would be a copy, and
 * the garbage of a few long lists makes V8 collect the whole heap.
 */
import type { Transaction, TransactionReply } from "@synod/machines";
import { encodeRange, readRangePage, type PageRequest, type RangePage } from "@synod/machines/internal";
import { encodePagedTransaction, examinesAll, readEncodedPage, readPagedReply } from "@synod/store/internal";
import type { PageTaker } from "../base/forwarded.ts";
import { resultOf, type Routine } from "../base/routine.ts";
import type { LocalReplica } from "../session/connection.ts";
import { queryNow } from "./replica-query.ts";
import type { EncodedPage, ReadPage } from "./whole-range.ts";
import { isWhole } from "./whole-reply.ts";

/** The answer contains only the revision of the store. */
export const onlyRevision = { key: new Uint8Array(0), countOnly: true } as const;

/**
 * The records of a page are valid only until the next query of the replica.
 *
 * @param ask reads through the session. It finds out which revision the first page must include, and reads the pages that the replica cannot.
 */
export function replicaPages(
  replica: LocalReplica,
  ask: ReadPage<EncodedPage>,
  taker?: PageTaker,
): ReadPage<EncodedPage> {
  // Slow reads must wait in the replica's queue, which lets other work through.
  return (request, mayBeBehind) =>
    mayBeBehind && !examinesAll(request) ? readOwnPage(replica, request, ask, taker) : ask(request, mayBeBehind);
}

/** This is not a closure, because V8 creates a prototype and a hidden class for each new generator function. */
function* readOwnPage(
  replica: LocalReplica,
  request: PageRequest,
  ask: ReadPage<EncodedPage>,
  taker: PageTaker | undefined,
): Routine<EncodedPage> {
  // A compaction adds no revision, so only the session can tell whether the requested one still exists.
  const question = request.revision ? { ...onlyRevision, revision: request.revision } : onlyRevision;
  const minRevision = request.isContinued === true ? 0 : (yield* ask(question, true)).revision;
  if (request.isContinued !== true && taker?.mustPause?.() === true) yield* resultOf(taker.pause());
  const page = queryNow(replica, encodeRange, request, readEncodedPage);
  return page !== undefined && page.revision >= minRevision ? page : yield* ask(request, true);
}

/** Reads one key from the replica's present state, however old that is. Undefined for a range, and if the replica gives no answer. */
export function readAtOnce(replica: LocalReplica, request: PageRequest): Promise<RangePage> | undefined {
  try {
    const page = request.end === undefined ? queryNow(replica, encodeRange, request, readRangePage) : undefined;
    return page && Promise.resolve(page);
  } catch (failure) {
    return Promise.reject(failure);
  }
}

/** Undefined if the replica gives no answer. */
export function presentRevisionOf(replica: LocalReplica): number | undefined {
  return queryNow(replica, encodeRange, onlyRevision, readRangePage)?.revision;
}

/** Runs a transaction that only reads. Undefined if the replica lacks `minRevision`, or the results do not fit into one reply. */
export function transactAtOnce(
  replica: LocalReplica,
  transaction: Transaction,
  minRevision: number,
): TransactionReply | undefined {
  const reply = queryNow(replica, encodePagedTransaction, transaction, readPagedReply);
  return reply !== undefined && reply.revision >= minRevision && isWhole(reply) ? reply : undefined;
}
