/**
 * Plain messages for Effect programs: sending is an effect, and delivered messages are a stream.
 */
import { MessagesMissed, UnreadableReply } from "@synod/calls/internal";
import * as Context from "effect/Context";
import type * as Effect from "effect/Effect";
import type * as Stream from "effect/Stream";
import type { FollowOptions } from "../messages/following.ts";
import type { MessageBatch } from "../messages/message-batch.ts";
import type { WriteMessage } from "../messages/message-writer.ts";
import type { MulticastClient } from "../messages/multicast.ts";
import { call, type Failure } from "./call.ts";
import { streamOf } from "./stream.ts";

/** Where a stream begins, and ends. */
export type FollowRange = Omit<FollowOptions, "signal">;

export class Multicast extends Context.Service<
  Multicast,
  {
    /** Sends messages together, in their order. Succeeds when all members have them. */
    send(messages: string | Uint8Array | readonly (string | Uint8Array)[]): Effect.Effect<void, Failure>;
    /** Sends any number of messages in their order, no faster than the members accept them. */
    sendAll(messages: Iterable<string | Uint8Array>): Effect.Effect<void, Failure>;
    /** Sends `count` messages of one size. `write` writes each one directly into the memory of the readers. */
    sendEach(count: number, sizeBytes: number, write: WriteMessage): Effect.Effect<void, Failure>;
    /** Each message that the member delivers; `UnreadableReply` when one is no text. One stream at a time. */
    readonly messages: Stream.Stream<string, MessagesMissed | UnreadableReply>;
    /** Like `messages`, beginning at the `next` of a batch or of a MessagesMissed. */
    messagesFrom(from: number): Stream.Stream<string, MessagesMissed | UnreadableReply>;
    /** Like `messages`, but with bytes. */
    readonly messageBytes: Stream.Stream<Uint8Array<ArrayBuffer>, MessagesMissed>;
    /**
     * Messages in the groups in which they arrived, as views of the received memory. Each batch must be read before the
     * stream continues, and must not be buffered.
     */
    batches(options?: FollowRange): Stream.Stream<MessageBatch, MessagesMissed>;
  }
>()("@synod/client/Multicast") {
  /** The service over a client; interrupting an effect cancels its call. */
  static readonly over = (client: MulticastClient): Multicast["Service"] => ({
    send: (messages) => call((signal) => client.send(messages, { signal })),
    sendAll: (messages) => call((signal) => client.sendAll(messages, { signal })),
    sendEach: (count, sizeBytes, write) => call((signal) => client.sendEach(count, sizeBytes, write, { signal })),
    messages: textsOf(client),
    messagesFrom: (from) => textsOf(client, from),
    messageBytes: streamOf(() => client.messageBytes(), isMissed),
    batches: (options) => streamOf(() => client.batches(options), isMissed),
  });
}

function textsOf(client: MulticastClient, from?: number): Stream.Stream<string, MessagesMissed | UnreadableReply> {
  return streamOf(() => client.messages({ from }), isMissedOrUnreadable);
}

function isMissed(failure: unknown): failure is MessagesMissed {
  return failure instanceof MessagesMissed;
}

function isMissedOrUnreadable(failure: unknown): failure is MessagesMissed | UnreadableReply {
  return isMissed(failure) || failure instanceof UnreadableReply;
}
