/**
 * Reads the pages of a range straight from the replica in the client's own thread. A reply through the session would be a copy, and
 * the garbage of a few long lists makes V8 collect the whole heap.
 */
import { encodeRange, readRangePage, StoreError, type PageRequest, type RangePage } from "@synod/machines";
import { examinesAll, readEncodedPage } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import type { PageTaker } from "../base/forwarded.ts";
import { resultOf } from "../base/routine.ts";
import type { LocalReplica } from "../session/connection.ts";
import type { EncodedPage, ReadPage } from "./whole-range.ts";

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
  return function* (request, mayBeBehind) {
    // Slow reads must wait in the replica's queue, which lets other work through.
    if (!mayBeBehind || examinesAll(request)) return yield* ask(request, mayBeBehind);
    const minRevision = request.isContinued === true ? 0 : (yield* ask(onlyRevision, true)).revision;
    if (request.isContinued !== true && taker?.mustPause?.() === true) yield* resultOf(taker.pause());
    const page = readNow(replica, request, readEncodedPage);
    return page !== undefined && page.revision >= minRevision ? page : yield* ask(request, true);
  };
}

/** Reads one key from the replica's present state, however old that is. Undefined for a range, and if the replica gives no answer. */
export function readAtOnce(replica: LocalReplica, request: PageRequest): Promise<RangePage> | undefined {
  try {
    const page = request.end === undefined ? readNow(replica, request, readRangePage) : undefined;
    return page && Promise.resolve(page);
  } catch (failure) {
    return Promise.reject(failure);
  }
}

const query = new ByteWriter();

function readNow<Page>(
  replica: LocalReplica,
  request: PageRequest,
  read: (reply: ByteReader) => Page,
): Page | undefined {
  query.clear();
  encodeRange(query, request);
  const reply = replica.query(query.view());
  try {
    return reply && read(new ByteReader(reply));
  } catch (failure) {
    // The session reports the refusal, unless this replica is only behind.
    if (failure instanceof StoreError) return undefined;
    throw failure;
  }
}
