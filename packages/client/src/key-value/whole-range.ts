/**
 * Reads a range of keys that may be too large for one answer. The client reads it page by page, all as of the revision
 * of the first page. Each page holds this revision, so that a compaction does not end the reading.
 */
import { StoreError, type PageRequest, type RangePage, type RangeReply } from "@synod/machines/internal";
import { readerOrderOf, SortedRecords } from "@synod/store/internal";
import type { CompareRecords, EncodedRecords, PageOf, PageQuery } from "@synod/store/internal";
import type { PageTaker } from "../base/forwarded.ts";
import { nextOf, resultOf, type Routine, type Telling } from "../base/routine.ts";

/** How often the client starts a range again if its revision is compacted while the client reads it. */
const maxReadings = 5;

/** A page continues at the last key only if both bounds have at most this length together. Two very long keys would not fit into a query. */
const maxBoundsBytes = 512 * 1024;

/**
 * Reads one page. If `mayBeBehind` is false, the page must come from an up-to-date replica, even if the caller accepts
 * older answers.
 */
export type ReadPage<Page = RangePage> = (request: PageRequest, mayBeBehind: boolean) => Routine<Page>;

export type EncodedPage = PageOf<EncodedRecords>;

/** What a reader must know of a page to ask for the next one. */
type AnyPage = PageOf<{ readonly length: number; at(index: -1): { readonly key: Uint8Array } | undefined }>;

export function* readRange(request: PageRequest, readPage: ReadPage): Routine<RangeReply> {
  const compare = readerOrderOf(request);
  const asked = compare === undefined ? request : unsorted(request);
  const reply = yield* untilComplete(request, () => joinPages(tellPages(asked, readPage)));
  return compare === undefined ? reply : { ...reply, records: reply.records.toSorted(compare) };
}

/** Gives the records to `taker`. The answer has none. */
export function passRange(
  request: PageRequest,
  readPage: ReadPage<EncodedPage>,
  taker: PageTaker,
): Routine<RangeReply> {
  const compare = readerOrderOf(request);
  if (compare === undefined) return untilComplete(request, () => passPages(tellPages(request, readPage), taker));
  return untilComplete(request, () => passSorted(tellPages(unsorted(request), readPage), compare, taker));
}

function unsorted(request: PageRequest): PageRequest {
  return { ...request, order: undefined };
}

function* joinPages(pages: Telling<RangePage>): Routine<RangeReply> {
  const records: RangePage["records"][number][] = [];
  for (;;) {
    const { endsEarly, ...reply } = yield* nextPage(pages);
    if (!endsEarly && records.length === 0) return reply;
    for (const record of reply.records) records.push(record);
    if (!endsEarly) return { ...reply, records };
  }
}

function* passPages(pages: Telling<EncodedPage>, taker: PageTaker): Routine<RangeReply> {
  taker.begin();
  for (;;) {
    const { revision, count, more, endsEarly, records } = yield* nextPage(pages);
    taker.take(records);
    if (!endsEarly) return { revision, count, more, records: [] };
    yield* resultOf(taker.pause());
  }
}

function* passSorted(pages: Telling<EncodedPage>, compare: CompareRecords, taker: PageTaker): Routine<RangeReply> {
  const sorted = new SortedRecords(compare);
  const reply = yield* passPages(pages, {
    begin: () => taker.begin(),
    take: (records) => sorted.add(records),
    pause: () => taker.pause(),
  });
  let isFirst = true;
  for (const records of sorted.pages()) {
    if (!isFirst) yield* resultOf(taker.pause());
    isFirst = false;
    taker.take(records);
  }
  return reply;
}

function* untilComplete(request: PageRequest, read: () => Routine<RangeReply>): Routine<RangeReply> {
  for (let readings = 1; ; readings++) {
    try {
      return yield* read();
    } catch (failure) {
      const isOutrun = failure instanceof StoreError && failure.reason === "compacted" && !request.revision;
      if (!isOutrun || readings === maxReadings) throw failure;
    }
  }
}

function* nextPage<Page>(pages: Telling<Page>): Routine<Page> {
  const page = yield* nextOf(pages);
  if (page === undefined) throw new TypeError("a range ended without its last page");
  return page;
}

/** The pages of a range. Each has the `revision` and the `count` of the first one. */
export function* tellPages<Page extends AnyPage>(request: PageRequest, readPage: ReadPage<Page>): Telling<Page> {
  const first = yield* request.isContinued === true ? readLaterPage(request, readPage) : readPage(request, true);
  const revision = request.revision || first.revision;
  const isByKey = request.order === undefined || (request.order.by === "key" && request.order.descending !== true);
  const maxKeyBytes = maxBoundsBytes - (request.end?.length ?? 0);
  let { key, limit = 0 } = request;
  let skip = 0;
  for (let page = first; ;) {
    // The records may be overwritten once they are told.
    const last = page.endsEarly ? page.records.at(-1)?.key : undefined;
    // The next key in the order of bytes is one byte longer, which may be too long for the store.
    if (isByKey && last !== undefined && last.length <= maxKeyBytes) [key, skip] = [new Uint8Array(last), 1];
    else skip += page.records.length;
    yield { ...page, revision: first.revision, count: first.count };
    if (!page.endsEarly) return;
    if (limit > 0) limit -= page.records.length;
    page = yield* readLaterPage(
      { ...request, key, skip, limit, revision, isContinued: true, isUncounted: true },
      readPage,
    );
  }
}

/** Converts the records of each page at once, because the next query of a replica may overwrite them. */
export function* convertPages<Records>(
  pages: Telling<EncodedPage>,
  convert: (records: EncodedRecords) => Records,
): Telling<PageOf<Records>> {
  for (let page = yield* nextOf(pages); page !== undefined; page = yield* nextOf(pages))
    yield { ...page, records: convert(page.records) };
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
