/**
 * Collects calls in batches, which the session sends, repeats and answers. This code runs for each command, so it creates as few
 * objects as possible: the promise, the call, and its arguments.
 */
import { onAbort, admit, rareTickMs, Cancelled, Closed, CommandRefused, UnreadableReply } from "@synod/calls/internal";
import type { Signal, CallOptions, WithAnySignal, ClientError, NotPermitted } from "@synod/calls/internal";
import { limits } from "@synod/protocol";
import { RequestWriter, type QueryWriter, type Refusal, type ReplyVisitor } from "@synod/replica";
import { commandsOf, IllFormedText, queriesOf } from "@synod/replica/internal";
import { DecodeError, type ByteReader, type ByteWriter } from "@synod/wire";
import type { Witnesses } from "./witnesses.ts";

/** Decodes an answer; throws the refusal of the machine. */
export type Decode<Answer> = (reply: ByteReader) => Answer;

/** The error of a call made at `since` that has passed its deadline. */
export type ErrorOf = (batch: Batch, since: number) => ClientError;

type CallWriter = RequestWriter | QueryWriter;

/** Counts calls that are neither answered nor failed. */
export interface Waiting {
  open: number;
}

const noRoom =
  `not run: the answers to all calls of one turn may have ${limits.answerBytes} bytes together, and there was no room for ` +
  "this one; call it again, or make fewer calls at a time";

const nothing = new Uint8Array(0);

/** The callers of calls that are sent and repeated together. They get the replies from it. */
export class Batch implements ReplyVisitor {
  readonly #waiting: Waiting;
  /** The bytes of all calls, once it accepts no more. The sender writes its header into them. */
  bytes: Uint8Array = nothing;
  /** The proposer to which the commands were last sent. */
  proposer = 0;
  /** How many empty reads must be answered before a large request is sent again, and the number that the next answer must have. */
  emptyReadsLeft = 0;
  emptyRead = 0;
  /** The number of calls, and of those that still wait. */
  size = 0;
  open = 0;
  // A call is an index of these arrays, in the order of the calls' bytes. Millions of objects would cost too much.
  readonly #decodes: (Decode<unknown> | undefined)[] = [];
  /**
   * Undefined once settled. A map that has contained the batch may keep it until the next full garbage collection, and each of these
   * functions would keep its promise with the answer.
   */
  readonly #resolves: (((answer: never) => void) | undefined)[] = [];
  readonly #rejects: (((error: unknown) => void) | undefined)[] = [];
  /** The times of the call and of its deadline. Until `date` sets both, the deadline is a duration. */
  readonly #since: number[] = [];
  readonly #deadlines: number[] = [];
  /** The signals of the calls that have one. */
  #signals: Map<number, { readonly signal: Signal; readonly stopListening: () => void }> | undefined;
  #earliest = Infinity;
  /** A proposer that refuses the batch names this number. Each attempt has a new one. */
  ticket = 0;
  /** For commands, their position in the session. For queries, the number that their answer repeats. */
  sequence = 0;
  /** The times of the first attempt and of the next one, in milliseconds of the client's clock. */
  sentAt = 0;
  retryAt = 0;
  /** Whether a proposer has refused the last attempt, or the client has left its node. */
  isRefused = false;
  /** The number of attempts, and how many of them a leader refused because its queue was full. */
  timesSent = 0;
  timesOverloaded = 0;
  timesUnanswered = 0;
  /** The node whose learner should answer the last attempt. */
  learner = 0;
  /** For queries that a replica answers, how old the answers may be in milliseconds. */
  staleMs: number | undefined;
  /** For queries that are answered only when there is something new. */
  isLongPoll = false;
  /** The answers so far, if the protocol needs several equal ones. */
  witnesses: Witnesses | undefined;

  /** @param waiting counts the waiting calls of several batches */
  constructor(waiting: Waiting) {
    this.#waiting = waiting;
  }

  /** Whether the batch was never sent, or every attempt was refused because the leader's queue was full. */
  get alwaysRefused(): boolean {
    return this.timesSent === this.timesOverloaded;
  }

  get hasDeadline(): boolean {
    return this.#earliest < Infinity;
  }

  /** Before the batch is sent again: roles refer to bytes that were sent, so each further attempt needs a copy. */
  renewed(): this {
    this.bytes = this.bytes.slice();
    return this;
  }

  /**
   * Adds the caller of a call.
   *
   * @param deadlineMs how long the call is tried from the next `date` on
   * @returns the call's place in the batch
   */
  add<Answer>(
    decode: Decode<Answer>,
    resolve: (answer: Answer) => void,
    reject: (error: unknown) => void,
    deadlineMs: number,
  ): number {
    this.open += 1;
    this.#waiting.open += 1;
    // V8 does not inline `push` here.
    const index = this.size++;
    this.#decodes[index] = decode;
    this.#resolves[index] = resolve;
    this.#rejects[index] = reject;
    this.#deadlines[index] = deadlineMs;
    return index;
  }

  /** Sets the time of the calls since the last turn. Reading the clock for each call would add a tenth to its cost. */
  date(now: number): void {
    for (let index = this.#since.length; index < this.#deadlines.length; index++) {
      const deadline = now + (this.#deadlines[index] ?? 0);
      this.#since[index] = now;
      this.#deadlines[index] = deadline;
      if (deadline < this.#earliest) this.#earliest = deadline;
    }
  }

  reply(index: number, reply: ByteReader): void {
    const decode = this.#decodes[index];
    const reject = this.#rejects[index];
    const resolve = this.#settle(index);
    if (resolve === undefined || decode === undefined) return;
    try {
      // This cast is safe, because `add` received the decoder together with the promise's functions.
      resolve(decode(reply) as never);
    } catch (failure) {
      reject?.(failure instanceof DecodeError ? unreadable(failure) : failure);
    }
  }

  /** A call that was not run still waits. */
  refused(index: number, reason: string, outcome: Refusal): void {
    if (outcome === "not-run") return;
    this.fail(index, new CommandRefused({ message: `refused by the state machine: ${reason}`, outcome }));
  }

  /** Fails the calls that were not run, because the replies to the others left no room for theirs. */
  failNotRun(): void {
    this.failAll(() => new CommandRefused({ message: noRoom, outcome: "not-run" }));
  }

  /** Moves an unanswered call to another batch, which repeats it. */
  passOn(index: number, to: Batch, now: number): void {
    const decode = this.#decodes[index];
    const reject = this.#rejects[index];
    const signal = this.#signals?.get(index)?.signal;
    const since = this.#since[index] ?? 0;
    const deadline = this.#deadlines[index] ?? 0;
    const resolve = this.#settle(index);
    if (decode === undefined || resolve === undefined || reject === undefined) throw new RangeError(`no call ${index}`);
    to.date(now);
    const place = to.add(decode as Decode<never>, resolve, reject, deadline - now);
    to.date(now);
    to.#since[place] = since;
    if (signal !== undefined) to.cancelWith(signal, place);
  }

  /** Gives a call up when the signal fires. */
  cancelWith(signal: Signal, index: number): void {
    const abort = (): void => this.fail(index, new Cancelled({ reason: signal.reason }));
    (this.#signals ??= new Map()).set(index, { signal, stopListening: onAbort(signal, abort) });
  }

  /** Whether a call still waits. */
  isOpen(index: number): boolean {
    return this.#resolves[index] !== undefined;
  }

  /** Fails a call if it still waits. */
  fail(index: number, error: unknown): void {
    const reject = this.#rejects[index];
    if (this.#settle(index) !== undefined) reject?.(error);
  }

  /** Whether the batch must be repeated, or one of its calls passes its deadline, before the next rare tick. */
  isDueSoon(now: number): boolean {
    const soon = now + rareTickMs;
    return this.#earliest <= soon || (this.timesSent > 0 && this.retryAt <= soon);
  }

  /** Fails calls whose deadline had passed at `readUntil`. Calls since the last turn may be later: their time begins `now`. */
  expire(readUntil: number, now: number, errorOf: ErrorOf): void {
    this.date(now);
    if (readUntil < this.#earliest) return;
    this.#earliest = Infinity;
    // A caller may react with a new call, which may be added to this batch. New calls are checked next time.
    const { length } = this.#deadlines;
    for (let index = 0; index < length; index++) {
      const deadline = this.#deadlines[index] ?? Infinity;
      if (this.#resolves[index] === undefined) continue;
      if (deadline > readUntil) this.#earliest = Math.min(this.#earliest, deadline);
      else this.fail(index, errorOf(this, this.#since[index] ?? now));
    }
  }

  /** Each call gets an error of its own, for the stack of its caller. */
  failAll(newError: () => ClientError): void {
    for (const index of this.#resolves.keys()) if (this.isOpen(index)) this.fail(index, newError());
  }

  #settle(index: number): ((answer: never) => void) | undefined {
    const resolve = this.#resolves[index];
    if (resolve === undefined) return undefined;
    this.#resolves[index] = this.#rejects[index] = this.#decodes[index] = undefined;
    this.open -= 1;
    this.#waiting.open -= 1;
    this.#signals?.get(index)?.stopListening();
    return resolve;
  }
}

function unreadable(cause: DecodeError): UnreadableReply {
  return new UnreadableReply({
    message: `unreadable reply: ${cause.message}; does the cluster run another state machine?`,
    cause,
  });
}

/**
 * A batch with fewer calls than this accepts more of them even above `limits.batchBytes`. Each batch costs the nodes as much time as
 * copying several megabytes, so calls with long values should share this cost, too.
 */
const fewCalls = 512;

export interface IntakeRules {
  /** Requests a turn soon. Calls made until then are sent together. */
  readonly wake: () => void;
  /** Called when a call may pass its deadline before the next rare tick. */
  readonly hurry: () => void;
  /** The error for every call, if this client may not make any. */
  readonly refusal?: NotPermitted | undefined;
  /** The most calls in one batch. */
  readonly mostCalls?: number;
  /** The largest size of a single call; by default `limits.valueBytes`. */
  readonly requestBytes?: number | undefined;
}

export class Intake {
  readonly #options: IntakeRules;
  /** The batch that accepts calls, if there is one, and the writer of these calls. */
  #open: Batch | undefined;
  readonly #writer: CallWriter;
  readonly waiting: Waiting;
  /** Whether there were calls since the last turn. */
  called = false;
  #closed = false;
  /** Whether a call is being written. */
  #isWriting = false;
  /** Batches that were not sent yet. */
  #batches: Batch[] = [];

  /** @param waiting also counts the calls of other intakes, if they share a limit */
  constructor(
    Writer: new (capacityBytes?: number, mostBytes?: number) => CallWriter,
    options: IntakeRules,
    waiting: Waiting = { open: 0 },
  ) {
    this.#options = options;
    this.waiting = waiting;
    this.#writer = new Writer(0, options.requestBytes);
  }

  /** Requests a turn. */
  wake(): void {
    this.called = true;
    this.#options.wake();
  }

  /** A turn has begun. Calls since the last turn get the current time. */
  turned(now: number): void {
    this.called = false;
    for (const batch of this.#batches) batch.date(now);
  }

  /** The next batch to send, if there is one with waiting calls. */
  take(now: number): Batch | undefined {
    for (let batch = this.#batches.shift(); batch !== undefined; batch = this.#batches.shift()) {
      if (batch.open === 0) continue;
      batch.date(now);
      if (batch === this.#open) this.#end();
      return batch.open < batch.size && this.#writer instanceof RequestWriter ? this.#withoutFailed(batch, now) : batch;
    }
    return undefined;
  }

  /** Whether a call waits in a batch that was not sent yet. */
  get isWaiting(): boolean {
    for (const { open } of this.#batches) if (open > 0) return true;
    return false;
  }

  /** Whether a call that was not sent passes its deadline before the next rare tick. */
  isDueSoon(now: number): boolean {
    return this.#batches.some((batch) => batch.isDueSoon(now));
  }

  /**
   * Repeats the queries of a read that still wait, because the replica had no room or time for their answers. They go before
   * newer queries, which could otherwise take that room again and again.
   */
  askAgain(read: Batch, now: number): void {
    this.#end();
    const newer = this.#batches.splice(0);
    // A replica may run only one slow query of a read before other reads. So long polls are halved, or the last would wait for long.
    const half = read.isLongPoll ? read.open >> 1 : -1;
    for (const [index, query] of queriesOf(read.bytes).entries()) {
      if (!read.isOpen(index)) continue;
      const batch = this.#write((writer) => writer.raw(query));
      if (read.staleMs !== undefined) batch.staleMs = Math.min(batch.staleMs ?? Infinity, read.staleMs);
      read.passOn(index, batch, now);
      if (read.open === half) this.#end();
    }
    this.#end();
    this.#batches = this.#batches.concat(newer);
  }

  /** Fails calls that passed their deadline before they were sent. */
  expire(readUntil: number, now: number, errorOf: ErrorOf): void {
    // A caller may react with a new call immediately. New calls are checked next time.
    const { length } = this.#batches;
    for (let index = 0; index < length; index++) this.#batches[index]?.expire(readUntil, now, errorOf);
    // Without a session, nothing can be sent.
    if (length > 0) this.#batches = this.#batches.filter(({ open }) => open > 0);
  }

  close(): void {
    this.#closed = true;
    for (const batch of this.#batches) batch.failAll(() => new Closed());
    this.#batches = [];
  }

  /** Adds a call to a batch, and returns that batch; throws when the call is refused at once. */
  submit<Answer>(
    encode: (writer: ByteWriter) => void,
    decode: Decode<Answer>,
    resolve: (answer: Answer) => void,
    reject: (error: unknown) => void,
    options: WithAnySignal<CallOptions> | undefined,
  ): Batch {
    if (this.#closed) throw new Closed();
    if (this.#options.refusal !== undefined) throw this.#options.refusal;
    if (this.#isWriting) throw new TypeError("the encoding of a command or query cannot call its own client");
    const deadlineMs = admit(options, this.waiting.open);
    if (!this.called) this.wake();
    this.#isWriting = true;
    let batch: Batch;
    try {
      batch = this.#write(encode);
    } catch (failure) {
      // In spite of its type, a text may contain half a surrogate pair.
      const isData = failure instanceof IllFormedText;
      throw isData ? new CommandRefused({ message: failure.message, outcome: "refused" }) : failure;
    } finally {
      this.#isWriting = false;
    }
    const index = batch.add(decode, resolve, reject, deadlineMs);
    if (options?.signal !== undefined) batch.cancelWith(options.signal, index);
    if (deadlineMs <= rareTickMs) this.#options.hurry();
    return batch;
  }

  /** Moves the waiting calls to a new batch. Failed commands must not run after an outage only because they were beside these. */
  #withoutFailed(batch: Batch, now: number): Batch {
    const writer = new RequestWriter(0, this.#options.requestBytes);
    const rest = new Batch(this.waiting);
    writer.begin();
    for (const [index, command] of commandsOf(batch.bytes).entries()) {
      if (!batch.isOpen(index)) continue;
      writer.add((call) => call.raw(command));
      batch.passOn(index, rest, now);
    }
    rest.bytes = writer.take();
    return rest;
  }

  /** Writes a call to the last batch, or to a new one if it has no room there. If `encode` throws, nothing is added. */
  #write(encode: (writer: ByteWriter) => void): Batch {
    const { mostCalls = Infinity } = this.#options;
    const last = this.#batches.at(-1);
    if (last !== undefined && last === this.#open && last.open < mostCalls) {
      const hasRoom = this.#writer.sizeBytes < limits.batchBytes || last.open < fewCalls;
      if (hasRoom && this.#writer.add(encode)) return last;
    }
    this.#end();
    this.#writer.begin();
    this.#writer.add(encode);
    this.#open = new Batch(this.waiting);
    this.#batches.push(this.#open);
    return this.#open;
  }

  /** The last batch accepts no more calls, so that the next one can use the writer. */
  #end(): void {
    if (this.#open !== undefined) this.#open.bytes = this.#writer.take();
    this.#open = undefined;
  }
}
