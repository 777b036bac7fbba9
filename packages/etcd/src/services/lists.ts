/** Reads a list page by page, and encodes each page when it arrives, so that it needs no objects. Other calls run between the pages. */
import type { RangeQuery } from "@synod/client";
import { forwarded, type PageTaker } from "@synod/client/internal";
import { abortSignalOf } from "../close-signal.ts";
import { codes, GrpcError } from "../errors.ts";
import type { Call } from "../server/method.ts";
import { steps } from "../step-queue.ts";
import type { EtcdStore, RangeReply } from "../store.ts";
import { optionsOf } from "./asking.ts";
import { encodeRecords } from "./encode-records.ts";

export interface ListReceiver {
  /** The list is read from its beginning. That happens again if its revision is compacted meanwhile. */
  begin(): void;
  /** @param kvs the records of a page, as that field of a `RangeResponse` */
  take(kvs: Buffer): void;
  /** The next page is read when the promise resolves. */
  flush?(): Promise<void>;
}

/**
 * The reply has records only if the store gave them all at once, as it does for a single key.
 *
 * @param isSynodClient false if the store only has the methods of a client
 */
export function readList(
  store: EtcdStore,
  range: RangeQuery,
  call: Call,
  receiver: ListReceiver,
  isSynodClient = true,
): Promise<RangeReply> {
  const taker: PageTaker = {
    // Without the signal, cancelled lists would pile up while there is no majority.
    signal: call.signal,
    begin: () => receiver.begin(),
    take: (records) => receiver.take(encodeRecords(records)),
    mustPause: () => !steps.admitsAtOnce(),
    async pause() {
      // The list must be in the queue at once, because other lists decide by that whether they read their first page.
      await steps.wait();
      if (receiver.flush !== undefined) await receiver.flush().then(() => steps.wait());
      requireOpen(call);
    },
  };
  const usesTaker = isSynodClient && range.end !== undefined;
  const options = usesTaker ? optionsOf(call) : { ...optionsOf(call), signal: abortSignalOf(call.signal) };
  return store.range(range, forwarded(options, taker)).catch((failure: unknown) => {
    requireOpen(call);
    throw failure;
  });
}

function requireOpen({ signal }: Call): void {
  if (signal.aborted) throw new GrpcError(codes.cancelled, "the request was cancelled");
}
