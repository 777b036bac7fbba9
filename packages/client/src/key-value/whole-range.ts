/**
 * Reads a range of keys that may be too large for one answer. The client reads it page by page, all as of the revision
 * of the first page. Each page holds this revision, so that a compaction does not end the reading.
 */
import { type QueryOptions, answerTo, nextOf, type Routine, type RoutineStream } from "@synod/calls/internal";
import { encodeRange, readerOrderOf, readRangePage, StoreError } from "@synod/store/internal";
import type { PageOf, PageQuery, PageRequest, RangePage, RangeReply } from "@synod/store/internal";
import type { Session } from "../session/session.ts";

/** How often the client starts a range again if its revision is compacted while the client reads it. */
const maxReadings = 5;

/** A page continues at the last key only if both bounds have at most this length together. Two very long keys would not fit into a query. */
const maxBoundsBytes = 512 * 1024;

/**
 * Reads one page. If `mayBeBehind` is false, the page must come from an up-to-date replica, even if the caller accepts
 * older answers.
 */
export type ReadPage<Page = RangePage> = (request: PageRequest, mayBeBehind: boolean) => Routine<Page>;

/** What a reader must know of a page to ask for the next one. */
type AnyPage = PageOf<{ readonly length: number; at(index: -1): { readonly key: Uint8Array } | undefined }>;

export function sessionPages(session: Pick<Session, "submitQuery">, options: QueryOptions | undefined): ReadPage {
  return (request, mayBeBehind) =>
    answerTo((resolve, reject) => {
      const asking = mayBeBehind ? options : { ...options, staleMs: 0 };
      session.submitQuery((query) => encodeRange(query, request), readRangePage, resolve, reject, asking);
    });
}

export function* readRange(request: PageRequest, readPage: ReadPage): Routine<RangeReply> {
  const compare = readerOrderOf(request);
  const asked = compare === undefined ? request : { ...request, order: undefined };
  for (let readings = 1; ; readings++) {
    try {
      const reply = yield* joinPages(tellPages(asked, readPage));
      return compare === undefined ? reply : { ...reply, records: reply.records.toSorted(compare) };
    } catch (failure) {
      if (!mayReadAgain(request, failure, readings)) throw failure;
    }
  }
}

/** Whether a range should be read from its beginning, because a compaction has outrun its reader. */
export function mayReadAgain(request: PageRequest, failure: unknown, readings: number): boolean {
  return failure instanceof StoreError && failure.reason === "compacted" && !request.revision && readings < maxReadings;
}

function* joinPages(pages: RoutineStream<RangePage>): Routine<RangeReply> {
  const records: RangePage["records"][number][] = [];
  for (;;) {
    const { endsEarly, ...reply } = yield* nextPage(pages);
    if (!endsEarly && records.length === 0) return reply;
    for (const record of reply.records) records.push(record);
    if (!endsEarly) return { ...reply, records };
  }
}

function* nextPage<Page>(pages: RoutineStream<Page>): Routine<Page> {
  const page = yield* nextOf(pages);
  if (page === undefined) throw new TypeError("a range ended without its last page");
  return page;
}

/** The pages of a range. Each has the `revision` and the `count` of the first one. */
export function* tellPages<Page extends AnyPage>(request: PageRequest, readPage: ReadPage<Page>): RoutineStream<Page> {
  const first = yield* request.isContinued === true ? readLaterPage(request, readPage) : readPage(request, true);
  const revision = request.revision || first.revision;
  const isByKey = request.order === undefined || (request.order.by === "key" && request.order.descending !== true);
  const maxKeyBytes = maxBoundsBytes - (request.end?.length ?? 0);
  let { key, limit = 0 } = request;
  let skip = 0;
  for (let page = first; ;) {
    const last = page.endsEarly ? page.records.at(-1)?.key : undefined;
    // The next key in the order of bytes is one byte longer, which may be too long for the store.
    if (isByKey && last !== undefined && last.length <= maxKeyBytes) {
      key = new Uint8Array(last);
      skip = 1;
    } else skip += page.records.length;
    yield { ...page, revision: first.revision, count: first.count };
    if (!page.endsEarly) return;
    if (limit > 0) limit -= page.records.length;
    page = yield* readLaterPage(
      { ...request, key, skip, limit, revision, isContinued: true, isUncounted: true },
      readPage,
    );
  }
}

/** All replicas that have reached the revision of the first page give the same answer. */
function* readLaterPage<Page>(request: PageQuery, readPage: ReadPage<Page>): Routine<Page> {
  try {
    return yield* readPage(request, true);
  } catch (failure) {
    if (!(failure instanceof StoreError && failure.reason === "futureRevision")) throw failure;
    return yield* readPage(request, false);
  }
}
