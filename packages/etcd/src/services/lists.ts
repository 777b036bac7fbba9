/** Reads a list page by page, and encodes each page when it arrives, so that it needs no objects. */
import { mayReadAgain } from "@synod/client/internal";
import { type RangeReply, type RangeRequest, readerOrderOf, SortedRecords, type PageOf } from "@synod/store/internal";
import { scheduler } from "../scheduler.ts";
import type { Call } from "../server/method.ts";
import type { ReadOptions, Store } from "../store.ts";
import { cancelled } from "../server/asking.ts";
import type { Context } from "./context.ts";
import { encodeRecords } from "../messages/encode-records.ts";

export interface ListReceiver {
  /** The list is read from its beginning. That happens again if its revision is compacted meanwhile. */
  begin(): void;
  /** @param kvs the records of a page, as that field of a `RangeResponse` */
  take(kvs: Buffer): void;
  /** The next page is read when the promise resolves. */
  flush?(): Promise<void>;
}

/** Gives the records to the receiver. The reply has none. */
export async function readList(
  context: Pick<Context, "storeFor">,
  range: RangeRequest,
  call: Call,
  given: ReadOptions,
  receiver: ListReceiver,
): Promise<RangeReply> {
  // Without the signal, cancelled lists would pile up while there is no majority.
  const options = { ...given, signal: call.signal };
  const read = (store: Store) => passPages(pagesOf(store, range, options), receiver);
  for (let readings = 1; ; readings++) {
    try {
      receiver.begin();
      return await context.storeFor(call).reading(range, read, options);
    } catch (failure) {
      if (call.signal.aborted) throw cancelled();
      if (!mayReadAgain(range, failure, readings)) throw failure;
    }
  }
}

async function passPages(pages: AsyncIterable<PageOf<Buffer>>, receiver: ListReceiver): Promise<RangeReply> {
  for await (const { revision, count, more, endsEarly, records } of pages) {
    receiver.take(records);
    if (!endsEarly) return { revision, count, more, records: [] };
    await receiver.flush?.();
  }
  throw cancelled();
}

function pagesOf(store: Store, range: RangeRequest, options: ReadOptions): AsyncIterable<PageOf<Buffer>> {
  const compare = readerOrderOf(range);
  if (compare === undefined) return store.pages(range, encodeRecords, options);
  return sortedPages(store, { ...range, order: undefined }, new SortedRecords(compare), options);
}

async function* sortedPages(
  store: Store,
  range: RangeRequest,
  sorted: SortedRecords,
  options: ReadOptions,
): AsyncGenerator<PageOf<Buffer>, void> {
  for await (const page of store.pages(range, (records) => sorted.add(records), options)) {
    if (page.endsEarly) continue;
    for (const records of sorted.pages()) {
      yield { ...page, endsEarly: true, records: encodeRecords(records) };
      await scheduler.wait();
      if (options.signal?.aborted === true) return;
    }
    yield { ...page, records: Buffer.alloc(0) };
  }
}
