/** `RangeStream` of etcd 3.7: a range in several messages, all as of one revision. */
import { codes, etcdError, GrpcError } from "../errors.ts";
import { RangeResponse, type RangeRequest, type RangeStreamResponse } from "../messages/kv.ts";
import { alreadyEncoded, encode } from "../protobuf/encode.ts";
import type { Draft, Message } from "../protobuf/message.ts";
import { split } from "../protobuf/split.ts";
import type { Call, Send } from "../server/method.ts";
import { readOptionsOf } from "../server/asking.ts";
import type { Context } from "./context.ts";
import { rangeOf } from "./conversions.ts";
import { readList, type ListReceiver } from "./lists.ts";

/** The size of a message, unless a single record is larger, and the room in it for the fields other than records. */
const messageBytes = 1024 * 1024;
const otherBytes = 128;

export async function streamRange(
  context: Context,
  request: Message<typeof RangeRequest>,
  send: Send<Draft<typeof RangeStreamResponse>>,
  call: Call,
): Promise<void> {
  const range = rangeOf(request);
  requireStreamable(request);
  const messages = new Messages((bytes) => send({ range_response: alreadyEncoded(bytes) }));
  const options = readOptionsOf(call, request.serializable);
  const { revision, more, count } = await readList(context, range, call, options, messages);
  await messages.end(encode(RangeResponse, { header: context.header(revision), more, count }));
}

class Messages implements ListReceiver {
  readonly #send: (rangeResponse: Buffer) => Promise<void> | undefined;
  readonly #unsent: Buffer[] = [];
  #hasSent = false;

  constructor(send: (rangeResponse: Buffer) => Promise<void> | undefined) {
    this.#send = send;
  }

  begin(): void {
    // The client already has records of the compacted revision.
    if (this.#hasSent) throw etcdError("compacted");
    this.#unsent.length = 0;
  }

  take(kvs: Buffer): void {
    this.#unsent.push(...split(kvs, messageBytes - otherBytes));
  }

  async flush(): Promise<void> {
    for (const kvs of this.#unsent.splice(0)) {
      this.#hasSent = true;
      await this.#send(kvs);
    }
  }

  /** @param fields share the last message with records */
  end(fields: Buffer): Promise<void> {
    this.#unsent.push(Buffer.concat([...this.#unsent.splice(-1), fields]));
    return this.flush();
  }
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
