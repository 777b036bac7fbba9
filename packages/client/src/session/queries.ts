/**
 * The queue of queries. Queries that accept older answers travel separately, because a batch has a single answer, which
 * must be recent enough for all its callers.
 */
import { type QueryOptions, type WithAnySignal, amountOf } from "@synod/calls/internal";
import { anyAgeMs } from "@synod/protocol/internal";
import { QueryWriter } from "@synod/replica";
import type { ByteReader, ByteWriter } from "@synod/wire";
import { Intake, type Batch, type ErrorOf, type IntakeRules, type Waiting } from "./intake.ts";

/**
 * The number of reads under way at the same time: enough to keep every role busy, but few enough that batches grow
 * under load.
 */
export const readsUnderWay = 4;

/** The options of a query as the session gets them. */
export interface Asking extends QueryOptions {
  /**
   * The query is answered when there is something new, and from time to time otherwise. Other queries do not wait for
   * it.
   */
  readonly isLongPoll?: boolean;
}

/**
 * How many waiting queries are sent together. A write that concerns one of them answers all of them, and they are sent
 * again. Separately, each would be repeated every second.
 */
const longPollsTogether = 32;
/** The replica's state may be this old. A replica that was cut off for longer does not answer. */
const longPollStaleMs = 5000;

export class Queries {
  readonly #linearizable: Intake;
  readonly #stale: Intake;
  readonly #longPolls: Intake;
  readonly intakes: readonly Intake[];
  /** The intakes that take turns. The one that has sent last is at the end. */
  #order: readonly Intake[];
  readonly waiting: Waiting = { open: 0 };
  /** Whether no query waits to be sent. */
  isEmpty = true;

  constructor(options: IntakeRules) {
    this.#linearizable = new Intake(QueryWriter, options, this.waiting);
    this.#stale = new Intake(QueryWriter, options, this.waiting);
    this.#longPolls = new Intake(QueryWriter, { ...options, mostCalls: longPollsTogether }, this.waiting);
    this.#order = [this.#linearizable, this.#stale];
    this.intakes = [...this.#order, this.#longPolls];
  }

  /** Whether a query that was not sent passes its deadline before the next rare tick. */
  isDueSoon(now: number): boolean {
    return this.intakes.some((intake) => intake.isDueSoon(now));
  }

  /** Adds a query; throws when it is refused at once. */
  submit<Answer>(
    encode: (writer: ByteWriter) => void,
    decode: (reader: ByteReader) => Answer,
    resolve: (answer: Answer) => void,
    reject: (error: unknown) => void,
    options: WithAnySignal<Asking> | undefined,
  ): void {
    this.isEmpty = false;
    const staleMs = options?.staleMs || Number.isNaN(options?.staleMs) ? amountOf("staleMs", options?.staleMs) : 0;
    const isLongPoll = options?.isLongPoll === true;
    if (isLongPoll) return void this.#longPolls.submit(encode, decode, resolve, reject, options);
    if (staleMs < 1) return void this.#linearizable.submit(encode, decode, resolve, reject, options);
    const batch = this.#stale.submit(encode, decode, resolve, reject, options);
    batch.staleMs = Math.min(batch.staleMs ?? anyAgeMs, Math.floor(staleMs));
  }

  /** The next batch to send, if any. Without room for linearizable and for stale reads, only long polls are sent. */
  take(now: number, hasRoom: boolean, hasStaleRoom = hasRoom): Batch | undefined {
    for (const intake of this.#order) {
      const batch = (intake === this.#stale ? hasStaleRoom : hasRoom) ? intake.take(now) : undefined;
      if (batch === undefined) continue;
      if (intake !== this.#order.at(-1)) this.#order = [...this.#order.filter((each) => each !== intake), intake];
      return batch;
    }
    const batch = this.#takeLongPolls(now);
    if (hasRoom && hasStaleRoom) this.isEmpty = batch === undefined;
    return batch;
  }

  /** Repeats the queries of a read that still wait, because the replica had no room or time for their answers. */
  askAgain(read: Batch, now: number): void {
    this.isEmpty = false;
    const intake = (read.staleMs ?? 0) > 0 ? this.#stale : this.#linearizable;
    (read.isLongPoll ? this.#longPolls : intake).askAgain(read, now);
  }

  /** Fails queries that passed their deadline before they were sent. */
  expire(readUntil: number, now: number, errorOf: ErrorOf): void {
    for (const intake of this.intakes) intake.expire(readUntil, now, errorOf);
  }

  close(): void {
    for (const intake of this.intakes) intake.close();
  }

  #takeLongPolls(now: number): Batch | undefined {
    const batch = this.#longPolls.take(now);
    if (batch === undefined) return undefined;
    batch.isLongPoll = true;
    batch.staleMs = longPollStaleMs;
    return batch;
  }
}
