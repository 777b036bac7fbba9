/**
 * Sends and receives plain messages through a member. All members deliver all messages in the same order.
 */
import { queryOptions, rejectUnknown, requireKnown, WrongService, leavable } from "@synod/calls/internal";
import type { CallOptions, Known, NotPermitted } from "@synod/calls/internal";
import { addressOf, type Access } from "@synod/protocol";
import type { PlainMessage } from "@synod/protocol/derecho";
import { isBytes } from "@synod/store/internal";
import type { Endpoint } from "@synod/transports";
import type { PathEnd } from "@synod/transports/message-port";
import { ClientBase, type ClientPlace } from "../base/client-base.ts";
import { decodeText } from "../base/texts.ts";
import { Following, type FollowOptions } from "./following.ts";
import type { MessageBatch } from "./message-batch.ts";
import type { MessageMemory } from "./message-memory.ts";
import type { WriteMessage } from "./message-writer.ts";
import { Publisher } from "./publisher.ts";

const followOptions: Known<FollowOptions> = { from: true, through: true, signal: true };

export interface MulticastClientOptions extends ClientPlace {
  /** The node whose member sends the messages and reports its deliveries. */
  readonly node: number;
  readonly nodes: readonly number[];
  /**
   * The memory for the messages of all clients, if the members have no disks. Without it, the messages themselves go
   * through the members.
   */
  readonly memory?: MessageMemory | undefined;
  /**
   * Whether the members have disks, so that messages must pass through them; the memory then only tracks the progress
   * of readers.
   */
  readonly carries?: boolean | undefined;
  /** The error for sending, if this client may only read. */
  readonly sendRefusal?: NotPermitted | undefined;
}

/** @throws WrongService when the protocol has no members that send; RangeError when there is no such node */
export function requireMember(node: number, nodes: readonly number[], protocol: string, { requests }: Access): void {
  if (requests !== "member") {
    throw new WrongService({ message: `the protocol ${protocol} has no plain messages: derecho has them` });
  }
  if (!nodes.includes(node)) throw new RangeError(`no node ${node}: expected one of ${nodes.join(", ")}`);
}

export class MulticastClient extends ClientBase<PlainMessage> {
  readonly #publisher: Publisher;
  readonly #following: Following;
  /** The endpoint of the member. */
  readonly #member: Endpoint;

  constructor({ node, nodes, memory, carries, sendRefusal, closed, ...options }: MulticastClientOptions) {
    const stop = (): void => {
      this.#publisher.close();
      this.#following.stop();
      closed();
    };
    super({ ...options, closed: stop });
    const { context } = this;
    this.#following = new Following({ context, node, nodes, memory });
    this.#publisher = new Publisher({
      context,
      node,
      memory,
      carries,
      refusal: sendRefusal,
      take: (message, from) => {
        if (message.kind === "Delivered") this.#following.hears(message, from);
        else if (message.kind !== "Publish" && message.kind !== "Follow") this.#publisher.hears(message);
      },
    });
    this.attach(this.#publisher.calls);
    this.#member = options.route(addressOf("learner", node));
  }

  override connect(endpoint: Endpoint, path?: PathEnd): void {
    super.connect(endpoint, path);
    if (endpoint === this.#member) this.#publisher.connected();
    this.#following.connected();
  }

  override disconnect(endpoint: Endpoint): void {
    super.disconnect(endpoint);
    if (endpoint === this.#member) this.#publisher.disconnected();
  }

  /**
   * Sends messages together, in order. Resolves when all members have them, so all members will deliver them. While the
   * member is down, the messages wait for it. The call does not wait for readers: a reader that is too far behind
   * misses messages (`sendAll` waits).
   *
   * Rejects with Timeout, whose message says whether they may still be delivered; with NoQuorum or Overloaded when the
   * members accepted none before the deadline, or when 256 MiB already wait in this client; with NotPermitted for a
   * client that may only read; with LimitError, Cancelled or Closed; with CommandRefused for a text with half a
   * surrogate pair; with TypeError for a message that is neither text nor bytes; and with RangeError for an invalid
   * deadline.
   */
  async send(messages: string | Uint8Array | readonly (string | Uint8Array)[], options?: CallOptions): Promise<void> {
    requireKnown("send", options, queryOptions);
    // An array, because the messages are read twice, and an iterator can be read only once.
    const isOne = typeof messages === "string" || isBytes(messages);
    // Anything else that is not iterable is refused as a message.
    const all = isOne || !(Symbol.iterator in Object(messages)) ? [messages as string] : [...messages];
    if (all.length === 0) return;
    return this.#publisher.send(all, options);
  }

  /**
   * Sends any number of messages in order, in groups of a suitable size, and no faster than the members accept them.
   * Resolves when all members have all of them. Rejects like `send`; then messages up to some point may be delivered.
   * The deadline applies to each group, not to the whole call. The call waits for readers that are far behind, but not
   * for one that takes more than a second for a group.
   *
   * A member refuses messages when it has too many to send, or when it is removed from the view. They are sent again
   * before any later ones. But up to seven later groups were already on their way, and may be delivered first.
   */
  sendAll(messages: Iterable<string | Uint8Array>, options?: CallOptions): Promise<void> {
    return rejectUnknown("sendAll", options, queryOptions) ?? this.#publisher.sendAll(messages, options);
  }

  /**
   * Like `sendAll`, for `count` messages of `sizeBytes` each. `write` writes each message at its final place, and must
   * fill it completely, because the memory contains older data. This is the fastest way for many small messages, and
   * for large ones. Rejects with the error of `write`, and with RangeError for an invalid `count` or `sizeBytes`.
   *
   * @example
   * await member.sendEach(1000, 8, (view, at, index) => view.setFloat64(at, prices[index]));
   */
  sendEach(count: number, sizeBytes: number, write: WriteMessage, options?: CallOptions): Promise<void> {
    return (
      rejectUnknown("sendEach", options, queryOptions) ?? this.#publisher.sendEach(count, sizeBytes, write, options)
    );
  }

  /**
   * Each message that the member delivers: from the first one ever, if any member still has it, otherwise from the
   * oldest that this member has. While the member is down it delivers nothing; afterwards it continues where it was.
   * Ends when the client closes.
   *
   * Throws MessagesMissed when the next messages are no longer stored, because the member was down for long, or because
   * this reader took more than a second for a group while others sent much. Throws UnreadableReply at a message that is
   * not text; `messageBytes` returns any.
   */
  messages(options?: FollowOptions): AsyncGenerator<string, void, void> {
    requireKnown("messages", options, followOptions);
    return leavable((signal) => this.#texts({ ...options, signal }), options?.signal);
  }

  /** Like `messages`, but with bytes. */
  messageBytes(options?: FollowOptions): AsyncGenerator<Uint8Array<ArrayBuffer>, void, void> {
    requireKnown("messageBytes", options, followOptions);
    return leavable((signal) => this.#copies({ ...options, signal }), options?.signal);
  }

  /**
   * Like `messageBytes`, but in batches, without copying the messages. A reader can continue later at the `next` of a
   * batch, also through another member.
   *
   * @example for await (const batch of member.batches({ from })) { for (const message of batch) take(message); from =
   *   batch.next; }
   */
  batches(options?: FollowOptions): AsyncGenerator<MessageBatch, void, void> {
    requireKnown("batches", options, followOptions);
    return leavable((signal) => this.#following.batches({ ...options, signal }), options?.signal);
  }

  async *#texts(options: FollowOptions): AsyncGenerator<string, void, void> {
    for await (const bytes of this.#copies(options)) yield decodeText(bytes, "messageBytes");
  }

  async *#copies(options: FollowOptions): AsyncGenerator<Uint8Array<ArrayBuffer>, void, void> {
    for await (const batch of this.#following.batches(options)) {
      for (const message of batch) {
        if (options.signal?.aborted === true || this.isClosed) return;
        yield new Uint8Array(message);
      }
    }
  }
}
