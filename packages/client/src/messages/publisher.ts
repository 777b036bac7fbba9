/**
 * The sending half of a client of plain messages. It writes messages directly to their final place, and lets its member
 * send them in order.
 */
import {
  defaultDeadlineMs,
  warnOnce,
  showValue,
  Cancelled,
  Closed,
  Overloaded,
  Timeout,
  requireWanted,
  SharedCall,
} from "@synod/calls/internal";
import type { CallOptions, NotPermitted } from "@synod/calls/internal";
import { addressOf, limits } from "@synod/protocol";
import type { Delivered, Follow, PlainMessage, Publish } from "@synod/protocol/internal/derecho";
import { isBytes } from "@synod/store/internal";
import { setImmediate } from "node:timers";
import { Calls, type Call, type CallsOptions } from "../base/calls.ts";
import type { ClientContext } from "../base/client-base.ts";
import { MessageMemory, placeOf, type Chunk } from "./message-memory.ts";
import {
  MessageWriter,
  requireFit,
  sizeOf,
  wordBytes,
  writeEach,
  writeMessages,
  type Draft,
  type WriteMessage,
} from "./message-writer.ts";
import { notSentFor, type Hindrance } from "./not-sent.ts";
import { Series } from "./series.ts";

interface Publication {
  readonly sequence: number;
  readonly value: Uint8Array;
  /** The member may have sent it; otherwise no member will ever deliver it. */
  isSent: boolean;
  readonly series: Series | undefined;
}

/** Messages of one turn that are sent together. Others with the same deadline may still join. */
interface Batch {
  readonly draft: Draft;
  readonly deadlineMs: number | undefined;
  readonly call: SharedCall;
  readonly publish: () => void;
}

/** The number of batches under way. A member accepts this many without refusing any, which would change their order. */
const mostUnderWay = 8;
/** If members send only the positions of messages, small messages are sent in groups of this size. */
const placedBytes = 256 * 1024;
/** Large messages are sent in groups of this many. */
const largeTogether = 4;
/**
 * If messages pass through the members themselves, groups have this size, so that one group does not fill the ring
 * between two threads.
 */
const carriedBytes = 32 * 1024;
/** How long to wait before a refused request is repeated, in milliseconds. */
const refusedMs = 50;
/** The bytes that may wait before `send` refuses more. */
const mostWaitingBytes = 256 * 1024 * 1024;

/** The answer of a member to a message that it should send. */
type Answer = Exclude<PlainMessage, Publish | Follow | Delivered>;

export interface PublisherOptions {
  readonly context: ClientContext<PlainMessage>;
  /** The node whose member sends the messages. */
  readonly node: number;
  /** The common memory of all clients. Without it, the messages themselves pass through the members. */
  readonly memory: MessageMemory | undefined;
  /** Whether messages pass through the members in any case, and the memory only tracks the progress of readers. */
  readonly carries?: boolean | undefined;
  /** The error for sending, if this client may only read. */
  readonly refusal?: NotPermitted | undefined;
  readonly take: CallsOptions<PlainMessage, Publication, void>["take"];
}

export class Publisher {
  readonly calls: Calls<PlainMessage, Publication, void>;
  readonly #options: PublisherOptions;
  readonly #memory: MessageMemory;
  readonly #writer: MessageWriter;
  /**
   * Starts at a random number, because an earlier client may have had the same address, and answers to it may still
   * arrive.
   */
  #sequence = Math.floor(Math.random() * 2 ** 48);
  #isClosed = false;
  #batch: Batch | undefined;
  /** The bytes of all calls that are neither answered nor failed. */
  #waitingBytes = 0;
  /** The last known reason why nothing can be sent. */
  #hindrance: Hindrance | undefined = { kind: "Down" };
  /** Messages that were given up and may still be delivered. */
  #inDoubt: { readonly sequence: number; readonly chunk: Chunk }[] = [];

  constructor(options: PublisherOptions) {
    const { context, take, memory = new MessageMemory(0) } = options;
    this.#options = options;
    this.#memory = memory;
    this.#writer = new MessageWriter(memory);
    this.calls = new Calls({
      ...context,
      mostUnderWay,
      ask: (call, unanswered) => this.#ask(call, unanswered),
      take,
      givenUp: ({ isSent }, afterMs) =>
        isSent ? new Timeout({ afterMs }) : notSentFor(options.node, this.#hindrance, afterMs),
    });
  }

  /** Sends messages together. @throws Overloaded, and the errors of `sizeOf` */
  send(messages: readonly (string | Uint8Array)[], options?: CallOptions): Promise<void> {
    if (this.#waitingBytes >= mostWaitingBytes) {
      const message = `overloaded: ${this.#waitingBytes} bytes of this client's messages are waiting already; wait for some of them before you send more`;
      throw new Overloaded({ message, mayTakeEffect: false });
    }
    requireWanted(options?.signal);
    const sizeBytes = sizeOf(messages);
    const { draft, call } = this.#join(sizeBytes, limits.batchBytes, options) ?? this.#open(sizeBytes, options);
    writeMessages(draft.chunk, draft.end - sizeBytes, messages);
    return call.wait(options?.signal);
  }

  async sendAll(messages: Iterable<string | Uint8Array>, options?: CallOptions): Promise<void> {
    // A string is iterable, too, but must be sent as one message.
    if (typeof messages === "string" || isBytes(messages)) {
      throw new TypeError("messages: expected several, got one: write sendAll([message]), or send(message)");
    }
    if (!(Symbol.iterator in Object(messages))) {
      throw new TypeError("messages: expected an array or another synchronous iterable");
    }
    requireWanted(options?.signal);
    const series = new Series();
    for (const message of messages) {
      requireStillWanted(options?.signal);
      let sizeBytes = sizeOf([message]);
      let batch = this.#join(sizeBytes, this.#togetherBytes, options);
      if (batch === undefined) {
        // Waits before it opens a batch, because an open one is sent during the wait, however little it contains.
        while (this.#isFull(series)) await this.#proceed(series, options);
        // Checks again, because the caller may have transferred the message's memory during the wait.
        sizeBytes = sizeOf([message]);
        batch = this.#open(sizeBytes, options, series);
      }
      const { draft, call } = batch;
      writeMessages(draft.chunk, draft.end - sizeBytes, [message]);
      if (draft !== series.last) series.add(draft, call.wait(options?.signal));
    }
    this.#close();
    while (series.size > 0) await series.takeOldest();
  }

  async sendEach(count: number, sizeBytes: number, write: WriteMessage, options?: CallOptions): Promise<void> {
    requireWhole("count", count);
    requireWhole("sizeBytes", sizeBytes);
    if (Object.prototype.toString.call(write) === "[object AsyncFunction]")
      warnOnce(
        "sendEach: the function is async, but a message leaves at its first await; have the data ready before the call",
      );
    const eachBytes = wordBytes + sizeBytes;
    requireFit(eachBytes);
    requireWanted(options?.signal);
    const together = Math.max(this.#isPlaced ? largeTogether : 1, Math.floor(this.#togetherBytes / eachBytes));
    const series = new Series();
    this.#close();
    for (let index = 0; index < count; index += together) {
      while (this.#isFull(series)) await this.#proceed(series, options);
      const messages = { first: index, count: Math.min(together, count - index), sizeBytes };
      const draft = this.#begin(messages.count * eachBytes);
      try {
        writeEach(draft.chunk, draft.start + wordBytes, messages, write);
      } catch (failure) {
        this.#drop(draft.chunk);
        throw failure;
      }
      series.add(draft, this.#publish(draft, options, series));
    }
    while (series.size > 0) await series.takeOldest();
  }

  /**
   * Whether a message must arrive before the next one is sent. A call without messages under way can always send one.
   */
  #isFull(series: Series): boolean {
    if (series.size >= mostUnderWay || this.#memory.isCrowded) return true;
    if (this.#memory.isFull && this.#waitingBytes > 0) return true;
    // Members send messages again if others do not receive them soon. So large messages that pass through the members
    // are sent one by one.
    return !this.#isPlaced && series.sizeBytes >= mostUnderWay * carriedBytes;
  }

  /**
   * Waits until there may be room for another message. Several calls may wait for the same room, so the caller must
   * check again.
   */
  async #proceed(series: Series, options: CallOptions | undefined): Promise<void> {
    // Other calls must not join a batch that fails with this one.
    this.#close();
    await this.#room(series, options);
    if (this.#isFull(series)) await series.takeOldest();
    requireStillWanted(options?.signal);
  }

  /** Waits while readers are far behind, or while other calls have many messages under way. Rejects at the deadline. */
  async #room(series: Series, { deadlineMs = defaultDeadlineMs, signal }: CallOptions = {}): Promise<void> {
    const { context, node } = this.#options;
    const isHeldUp = (): boolean => this.#memory.isCrowded || (series.size === 0 && this.#isFull(series));
    for (const since = context.now(); isHeldUp(); await this.#memory.progress()) {
      const afterMs = Math.round(context.now() - since);
      if (this.#isClosed) throw new Closed();
      requireStillWanted(signal);
      if (afterMs < deadlineMs) continue;
      if (!this.#memory.isCrowded) throw series.errorOf(notSentFor(node, this.#hindrance, afterMs));
      const reason = `the readers were too far behind for ${afterMs} ms, and the rest was not sent; try again later`;
      throw new Timeout({ afterMs, reason });
    }
  }

  /** Whether only the positions of messages pass through the members. */
  get #isPlaced(): boolean {
    return this.#options.memory !== undefined && this.#options.carries !== true;
  }

  get #togetherBytes(): number {
    return this.#isPlaced ? placedBytes : carriedBytes;
  }

  /** The answer of the member. */
  hears(answer: Answer): void {
    const isHeld = answer.kind === "Published";
    this.#hindrance = isHeld ? undefined : answer;
    for (const call of this.calls.named(String(answer.sequence))) {
      call.asked.isSent = isHeld;
      if (isHeld) this.calls.answer(call, undefined);
      else this.calls.askAfter(call, refusedMs);
    }
  }

  /** A path to the member is open. Messages sent through an earlier path get no answer. */
  connected(): void {
    this.disconnected();
    this.#hindrance = undefined;
  }

  /** The member has ended. Its unfinished messages get no answer; the others wait for its return. */
  disconnected(): void {
    const { context, node } = this.#options;
    this.#hindrance = { kind: "Down" };
    for (const call of this.calls.underWay) {
      if (!call.asked.isSent) continue;
      const reason = `node ${node} ended, or was cut off, before all held the messages; they may still be delivered`;
      this.calls.fail(call, new Timeout({ afterMs: Math.round(context.now() - call.since), reason }));
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#close();
    this.#settle(Infinity);
    this.#writer.close();
  }

  /**
   * A silent member may have sent the message, so only refused ones are repeated. Later ones wait, to keep the order.
   */
  #ask(call: Call<Publication, void>, unanswered: boolean): void {
    if (unanswered) return;
    const { sequence, value, series } = call.asked;
    if (series?.failure !== undefined) return this.calls.fail(call, series.failure);
    const isHeldUp = this.calls.underWay.some(({ asked: before }) => !before.isSent && before.sequence < sequence);
    if (isHeldUp || this.#hindrance?.kind === "Down") return this.calls.askAfter(call, 0);
    call.asked.isSent = true;
    this.#options.context.send(addressOf("learner", this.#options.node), { kind: "Publish", sequence, value });
  }

  /** Makes room for more messages in the open batch, if it has the same deadline and enough room. */
  #join(sizeBytes: number, mostBytes: number, options: CallOptions | undefined): Batch | undefined {
    const batch = this.#batch;
    if (batch === undefined || batch.deadlineMs !== options?.deadlineMs) return undefined;
    // All callers of this batch have cancelled it.
    if (batch.call.signal?.aborted === true) return undefined;
    const { start, end } = batch.draft;
    const fits = end - start + sizeBytes <= mostBytes && this.#writer.extend(batch.draft, sizeBytes);
    return fits ? batch : undefined;
  }

  /** Opens a batch for everything sent in this turn of the event loop. */
  #open(sizeBytes: number, options: CallOptions | undefined, series?: Series): Batch {
    this.#close();
    const draft = this.#begin(sizeBytes);
    const call = new SharedCall();
    const publish = (): void => {
      const { signal } = call;
      call.make(this.#publish(draft, signal === undefined ? options : { ...options, signal }, series));
    };
    const batch: Batch = { draft, deadlineMs: options?.deadlineMs, call, publish };
    this.#batch = batch;
    setImmediate(() => {
      if (this.#batch === batch) this.#close();
    });
    return batch;
  }

  /** A value with room for messages of this size. The caller must leave or drop it. @throws Closed, NotPermitted */
  #begin(sizeBytes: number): Draft {
    if (this.#options.refusal !== undefined) throw this.#options.refusal;
    if (this.#isClosed) throw new Closed();
    const draft = this.#writer.begin(sizeBytes);
    this.#writer.extend(draft, sizeBytes);
    return draft;
  }

  /** Removes a value that will not be delivered, so that no reader waits for it. */
  #drop(chunk: Chunk): void {
    chunk.values -= 1;
    this.#memory.leave(chunk);
  }

  /** Closes the present batch and sends it. */
  #close(): void {
    const batch = this.#batch;
    this.#batch = undefined;
    batch?.publish();
  }

  async #publish({ chunk, start, end }: Draft, options: CallOptions | undefined, series?: Series): Promise<void> {
    this.#sequence += 1;
    const sequence = this.#sequence;
    const value = this.#isPlaced ? placeOf(chunk, start, end) : chunk.bytes.subarray(start, end);
    const publication = { sequence, value, isSent: false, series };
    this.#waitingBytes += end - start;
    try {
      await this.calls.call(String(sequence), publication, options);
    } catch (failure) {
      if (this.#isPlaced && publication.isSent && !this.#isClosed) {
        this.#inDoubt.push({ sequence, chunk });
        chunk.readers += 1;
      }
      // After a close, the member still delivers what it has, so the readers must see it before the chunk is used again.
      if (this.#isPlaced && publication.isSent && failure instanceof Closed) this.#memory.leave(chunk);
      else this.#drop(chunk);
      throw failure;
    } finally {
      this.#waitingBytes -= end - start;
    }
    if (this.#isPlaced) this.#memory.leave(chunk);
    else {
      this.#drop(chunk);
      this.#memory.pace.holds(end - start);
    }
    this.#settle(sequence);
  }

  /**
   * When a message is delivered, each earlier message of this client either was delivered before or never will be. So
   * the memory no longer keeps the earlier ones for readers that have not seen them.
   */
  #settle(through: number): void {
    if (this.#inDoubt.length === 0) return;
    const settled = this.#inDoubt.filter(({ sequence }) => sequence < through);
    this.#inDoubt = this.#inDoubt.filter(({ sequence }) => sequence > through);
    for (const { chunk } of settled) chunk.readers -= 1;
  }
}

/** @throws RangeError */
function requireWhole(name: string, number: number): void {
  if (Number.isSafeInteger(number) && number >= 0) return;
  throw new RangeError(`${name}: expected a whole number from 0, got ${showValue(number)}`);
}

/** For a call that has begun to send. @throws Cancelled */
function requireStillWanted(signal: AbortSignal | undefined): void {
  if (signal?.aborted === true) throw new Cancelled({ reason: signal.reason });
}
