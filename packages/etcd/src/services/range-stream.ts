/** `RangeStream` of etcd 3.7: a range in several messages, all as of one revision. */
import { codes, GrpcError } from "../errors.ts";
import type { RangeRequest, RangeStreamResponse } from "../messages/kv.ts";
import type { Draft, Message } from "../protobuf/message.ts";
import type { Call, Send } from "../server/method.ts";
import type { KeyRecord, RangeReply } from "../store.ts";
import { forwardingOf } from "./asking.ts";
import type { Backing } from "./backing.ts";
import { keyValueOf, rangeOf } from "./conversions.ts";

/** The size of a message, unless a single record is larger, and the largest size of the numbers in a record. */
const partBytes = 1024 * 1024;
const recordHeadBytes = 64;

export async function streamRange(
  backing: Backing,
  request: Message<typeof RangeRequest>,
  send: Send<Draft<typeof RangeStreamResponse>>,
  call: Call,
): Promise<void> {
  const range = rangeOf(request);
  requireStreamable(request);
  (await backing.access.of(call)).requireRead(range);
  const staleMs = request.serializable ? await backing.serializableReads.staleMsFor(call) : undefined;
  const options = { ...forwardingOf(call), ...(staleMs !== undefined && { staleMs }), signal: call.signal };
  const pages = backing.internals?.pages(range, options) ?? [await backing.store.range(range, options)];
  let part: KeyRecord[] = [];
  let sizeBytes = 0;
  let first: Pick<RangeReply, "revision" | "count"> | undefined;
  let more = false;
  for await (const page of pages) {
    first ??= { revision: page.revision, count: page.count };
    ({ more } = page);
    for (const record of page.records) {
      const addedBytes = record.key.length + record.value.length + recordHeadBytes;
      if (part.length > 0 && sizeBytes + addedBytes > partBytes) {
        await send({ range_response: { kvs: part.map(keyValueOf) } });
        if (call.signal.aborted) return;
        [part, sizeBytes] = [[], 0];
      }
      part.push(record);
      sizeBytes += addedBytes;
    }
  }
  const header = backing.header(first?.revision);
  await send({ range_response: { kvs: part.map(keyValueOf), header, more, count: first?.count } });
}

/** Refuses what etcd refuses, with its texts. Clients then use `Range`. */
function requireStreamable(request: Message<typeof RangeRequest>): void {
  const { sort_order: order, sort_target: target } = request;
  if (order !== "NONE" && (order !== "ASCEND" || target !== "KEY")) {
    throw new GrpcError(codes.unimplemented, "RangeStream does not support custom sort orders");
  }
  const { min_mod_revision, max_mod_revision, min_create_revision, max_create_revision } = request;
  if ([min_mod_revision, max_mod_revision, min_create_revision, max_create_revision].some((bound) => bound !== 0)) {
    throw new GrpcError(codes.unimplemented, "RangeStream does not support revision filters");
  }
}
