/** Answers the reads of a replica: at once, or after a command has written something that they wait for. */
import type { Address, Value } from "@synod/protocol";
import { ByteReader, ByteWriter } from "@synod/wire";
import { queryStartBytes, readCount, skipAll } from "./entries.ts";
import type { StateMachine } from "./machine.ts";
import { looksAtClock, type ReadSlice } from "./read-slice.ts";
import type { RecentValues } from "./recent-values.ts";
import { maxSentBytes, Refusals, replyBytes } from "./refusals.ts";
import type { ReplicaCounters } from "./replica-counters.ts";
import * as replies from "./replies.ts";
import { unnamedWritesOf } from "./touches.ts";
import { maxRuns, WaitingReads, type WaitingRead } from "./waiting-reads.ts";

/** Sends a reply to a client, for example to a read that `hasWaited` for a write. The replica keeps the bytes, so never change them. */
export type Respond = (client: Address, reply: Uint8Array, hasWaited?: boolean) => void;

export type Postpone = (client: Address, query: Uint8Array) => void;

/** Sending more to the waiting reads of one slot would delay the next slots. */
const maxAnsweredBytes = 8 * 1024 * 1024;

const nothing = new Uint8Array(0);

export class Reads {
  waiting = new WaitingReads();
  readonly #machine: StateMachine;
  readonly #recent: RecentValues;
  readonly #slice: ReadSlice;
  readonly #counters: ReplicaCounters;
  readonly #read = new ByteReader(nothing);
  readonly #query = new ByteReader(nothing);
  readonly #replies = new ByteWriter(4 * 1024);
  readonly #refusals: Refusals;

  constructor(machine: StateMachine, recent: RecentValues, slice: ReadSlice, counters: ReplicaCounters) {
    this.#machine = machine;
    this.#recent = recent;
    this.#slice = slice;
    this.#counters = counters;
    this.#refusals = new Refusals(this.#replies, counters);
  }

  /**
   * Answers a read. If none of its queries has anything new, the answer waits, unless the client has already repeated
   * the read.
   *
   * @param through waiting reads were compared with the writes of all slots up to this one
   * @param due the waiting read, if a command has written something that it waits for
   * @throws DecodeError
   */
  answer(client: Address, query: Uint8Array, through: number, due?: WaitingRead): Uint8Array | undefined {
    const reader = this.#read;
    reader.reset(query);
    const sequence = reader.integer("sequence");
    const { count, isUrgent } = readCount(reader);
    skipAll(reader, count);
    const before = due ?? (this.waiting.size === 0 ? undefined : this.waiting.take({ client, sequence }));
    this.#recent.begin(before?.isPostponed === true ? 0 : before && through);
    replies.beginRead(this.#replies, sequence, count);
    const { awaited: parts } = this.#recent;
    const waitingQueries = this.#run(count, parts);
    const runs = (due?.runs ?? 0) + 1;
    const mayWait = count > 0 && waitingQueries === count && !isUrgent && runs < maxRuns;
    if (!mayWait) return this.#refusals.reasons.tell(this.#replies.copy());
    this.waiting.add({ client, sequence, query: new Uint8Array(query), parts, runs });
    return undefined;
  }

  /** See `Replica.answerNow`. */
  answerNow(query: Uint8Array): Uint8Array {
    this.#recent.begin(undefined);
    this.#slice.drop();
    this.#replies.clear();
    this.#query.reset(query);
    this.#machine.query(this.#query, this.#replies, this.#recent);
    return this.#replies.view();
  }

  /** Runs those waiting reads again that wait for parts of the state written in this slot. */
  answerWaiting(slot: number, value: Value, respond: Respond, postpone: Postpone | undefined): void {
    const { waiting } = this;
    if (!waiting.hasPart((part) => this.#machine.mayHaveWritten?.(part, slot) !== false)) return;
    const due = new Set<WaitingRead>();
    let hasUnnamed = false;
    this.#recent.visitWrites(value, (part) => {
      if (part === undefined) hasUnnamed = true;
      else waiting.find(part, due);
    });
    if (hasUnnamed) waiting.findEach(unnamedWritesOf(this.#machine, slot), due);
    this.#slice.begin();
    let answeredBytes = 0;
    for (const read of due) {
      waiting.take(read);
      if (postpone !== undefined && answeredBytes >= maxAnsweredBytes) {
        waiting.add({ ...read, parts: [], isPostponed: true });
        postpone(read.client, read.query);
        continue;
      }
      const reply = this.answer(read.client, read.query, slot - 1, read);
      if (reply !== undefined && reply.length <= maxSentBytes) respond(read.client, reply, true);
      answeredBytes += reply?.length ?? 0;
    }
  }

  /** A snapshot has replaced the state. Nobody knows what was written before it, so waiting reads are dropped, and clients repeat them. */
  restart(): void {
    this.waiting = new WaitingReads();
  }

  /**
   * Runs the queries of the present read until its budget or its time is spent. `skipAll` has checked that they are complete.
   *
   * @param awaited grows with each call of `wait`, and a query may wait for several parts
   * @returns the number of queries that wait
   */
  #run(count: number, awaited: readonly string[]): number {
    const recent = this.#recent;
    const writer = this.#replies;
    let waitingQueries = 0;
    this.#counters.commands += count;
    for (let index = 0, end = queryStartBytes, { budget } = recent; index < count; index++) {
      const start = end + 4;
      end = start + this.#read.numbers.getUint32(end, true);
      if (recent.budget < budget || looksAtClock(index)) recent.endIfLate();
      budget = recent.budget;
      const at = replies.beginReply(writer);
      if (at >= replyBytes || budget <= 0) {
        this.#refusals.notRun(at);
        continue;
      }
      this.#query.resetWithin(this.#read, start, end);
      const partsBefore = awaited.length;
      try {
        this.#machine.query(this.#query, writer, recent);
        replies.endReply(writer, at);
        if (writer.length - at > replyBytes) this.#refusals.tooLarge(at);
        else if (awaited.length > partsBefore) waitingQueries += 1;
      } catch (failure) {
        this.#refusals.thrown(at, failure, start);
      }
    }
    return waitingQueries;
  }
}
