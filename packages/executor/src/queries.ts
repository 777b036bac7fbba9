/**
 * Answers reads. Equal subscriptions share one run of their query, and its answer has an id. A read whose subscriptions know
 * the present ids waits, until an answer changes or its client repeats it.
 */
import { askedOnce, machineCallKind, outcomeKind, readCallName, readyQuery } from "@synod/machines/internal";
import type { CallName } from "@synod/machines/internal";
import { beginRead, readCount } from "@synod/replica/internal";
import { Change, Observations, readValue, throughBytes } from "@synod/values/internal";
import { byteString, ByteReader, ByteWriter, crc32c, DecodeError } from "@synod/wire/internal";
import type { Clock } from "./clock.ts";
import { callFunction } from "./functions.ts";
import { Inspection, inspectionName } from "./inspection.ts";
import type { Machine } from "./machine.ts";
import type { Machines, Running } from "./machines.ts";
import { writeAnswer, writeError } from "./outcome.ts";
import { replyWith } from "./replies.ts";
import type { Invocations } from "./invocations.ts";
import { RecentWrites, type ReadSet } from "./tables/read-set.ts";
import { TableCall } from "./tables/table-call.ts";
import { invocationKind, type ExecutorHost, type Read, type TurnResult } from "./turn.ts";

/** A client repeats a waiting read after a second. One that has not done so for this long has gone. */
const forgetMs = 5000;
/** The answer of a query that has read the time is valid for this long. */
const timedMs = 250;
/** Subscriptions get at most a quarter of the executor's time: after looking at them, it pauses three times as long. */
const pauseFactor = 3;
const maxWaitingReads = 16 * 1024;
const maxSharedBytes = 16 * 1024 * 1024;

export interface Query extends CallName {
  readonly known: number;
  /** All after `known`, which is equal for equal queries, and where the input begins in it. */
  readonly bytes: Uint8Array;
  readonly inputAt: number;
  /** The same as a string, for subscriptions. */
  readonly key: string;
}

export interface Asked {
  readonly client: number;
  readonly sequence: number;
  readonly isUrgent: boolean;
  readonly queries: readonly Query[];
}

export function needsCode({ machine }: Query): boolean {
  return machine !== inspectionName;
}

/** Undefined if the bytes are invalid. */
export function readAsked({ client, query: read }: Read): Asked | undefined {
  try {
    const all = new ByteReader(read);
    const one = new ByteReader(read);
    const sequence = all.integer("sequence");
    const { count, isUrgent } = readCount(all);
    const queries = [] as Query[];
    while (queries.length < count) {
      const start = all.offset + 4;
      all.skip(all.u32("length"), "query");
      one.resetWithin(all, start, all.offset);
      if (one.u8("kind") !== machineCallKind.query) return undefined;
      const known = one.integer("known answer");
      const at = one.offset;
      const { machine, version, name } = readCallName(one);
      const bytes = read.subarray(at, all.offset);
      queries.push({
        machine,
        version,
        name,
        known,
        bytes,
        inputAt: one.offset - at,
        key: known === askedOnce ? "" : byteString(bytes),
      });
    }
    return { client, sequence, isUrgent, queries };
  } catch (failure) {
    if (failure instanceof DecodeError) return undefined;
    throw failure;
  }
}

/** The answer of equal subscriptions. */
interface Shared {
  readonly id: number;
  /** Undefined if there was no room to keep it. */
  outcome: Uint8Array | undefined;
  /** Undefined in the same case, or if the query has thrown. */
  observations: Observations | undefined;
  /** Undefined if the machine has no tables. */
  readonly reads: ReadSet | undefined;
  /** It is valid while its reads hold, this machine has this number of changes or the observations hold, and until this time. */
  readonly data: Machine;
  changes: number;
  readonly untilMs: number;
  usedAtMs: number;
}

export class Queries {
  readonly #machines: Machines;
  readonly #inspection: Inspection;
  readonly #invocations: Invocations;
  readonly #clock: Clock;
  readonly #host: ExecutorHost;
  /** By client and sequence, beginning with the oldest. */
  readonly #waiting = new Map<string, Asked & { readonly sinceMs: number }>();
  readonly #shared = new Map<string, Shared>();
  readonly #recentWrites: RecentWrites;
  #sharedBytes = 0;
  #answers: TurnResult["answers"][number][] = [];
  /** When it may look at the waiting reads again, and when it must. */
  #pausedUntilMs = 0;
  #dueAtMs = Infinity;
  #tidiedAtMs = 0;
  #hasReadTime = false;
  readonly #context: { readonly now: number };

  constructor(machines: Machines, invocations: Invocations, clock: Clock, host: ExecutorHost) {
    this.#machines = machines;
    this.#inspection = new Inspection(machines, host.heapBytes, () => host.nowMs());
    this.#recentWrites = new RecentWrites(machines.rows);
    this.#invocations = invocations;
    this.#clock = clock;
    this.#host = host;
    const get = (): number => ((this.#hasReadTime = true), this.#clock.read());
    this.#context = Object.defineProperty({ now: 0 }, "now", { get });
  }

  /** When the waiting reads need another look. */
  get wakeAtMs(): number {
    return this.#waiting.size === 0 ? Infinity : Math.max(this.#dueAtMs, this.#pausedUntilMs);
  }

  clear(): void {
    for (const each of [this.#waiting, this.#shared]) each.clear();
    this.#recentWrites.stop();
    this.#sharedBytes = 0;
  }

  ask(asked: Asked): void {
    const name = `${asked.client} ${asked.sequence}`;
    this.#waiting.delete(name);
    const mayWait = !asked.isUrgent && this.#waiting.size < maxWaitingReads;
    if (mayWait && !this.#hasNews(asked)) this.#waiting.set(name, { ...asked, sinceMs: this.#host.nowMs() });
    else this.#answer(asked);
  }

  /** Answers the waiting reads that have news, and returns all answers of this turn. */
  endTurn(hasChanged: boolean): TurnResult["answers"] {
    const nowMs = this.#host.nowMs();
    if (hasChanged) this.#dueAtMs = nowMs;
    this.#recentWrites.endGroup();
    if (nowMs > this.#tidiedAtMs + forgetMs) this.#forget(nowMs);
    if (nowMs >= this.wakeAtMs) {
      this.#dueAtMs = Infinity;
      for (const [name, asked] of this.#waiting)
        if (this.#hasNews(asked) && this.#waiting.delete(name)) this.#answer(asked);
      const endMs = this.#host.nowMs();
      this.#pausedUntilMs = endMs - nowMs < 1 ? 0 : endMs + pauseFactor * (endMs - nowMs);
    }
    return this.#answers.splice(0);
  }

  #hasNews({ queries }: Asked): boolean {
    return queries.some((query) => {
      const running = query.known === askedOnce ? undefined : this.#machines.find(query);
      try {
        return running === undefined || this.#sharedAnswer(running, query).id !== query.known;
      } catch (failure) {
        // The refusal is the news.
        if (failure instanceof DecodeError) return true;
        throw failure;
      }
    });
  }

  #answer({ client, sequence, queries }: Asked): void {
    const reply = new ByteWriter();
    beginRead(reply, sequence, queries.length);
    const answers = this.#machines.mayBegin || queries.every((query) => this.#machines.find(query) !== undefined);
    // The client asks the leader next.
    if (!answers) return;
    for (const query of queries) {
      replyWith(reply, () => {
        if (!needsCode(query)) return this.#inspect(query, reply);
        const running = this.#machines.require(query);
        const shared = query.known === askedOnce ? undefined : this.#sharedAnswer(running, query);
        reply.integer(shared?.id ?? askedOnce);
        if (shared === undefined) this.#run(running, query, reply);
        else if (shared.id !== query.known && shared.outcome !== undefined) reply.raw(shared.outcome);
      });
    }
    this.#answers.push({ client, reply: reply.view() });
  }

  #inspect({ name, bytes, inputAt }: Query, reply: ByteWriter): void {
    reply.integer(askedOnce);
    const start = reply.length;
    try {
      writeAnswer(reply, this.#inspection.answer(name, readValue(new ByteReader(bytes, inputAt))));
    } catch (thrown) {
      reply.truncate(start);
      writeError(reply, thrown, { errors: {} });
    }
  }

  /** It has the outcome, unless the query knows that. */
  #sharedAnswer(running: Running, query: Query): Shared {
    const { data } = running;
    const nowMs = this.#host.nowMs();
    const old = this.#shared.get(query.key);
    if (old?.data === data && old.changes !== data.changes && old.observations?.stillHold) old.changes = data.changes;
    const isValid =
      old?.data === data && old.changes === data.changes && nowMs < old.untilMs && old.reads?.stillHolds() !== false;
    let shared = isValid && (old.outcome !== undefined || old.id === query.known) ? old : undefined;
    if (shared === undefined) {
      this.#hasReadTime = false;
      const observed = new Observations();
      const reads = running.tables.size === 0 ? undefined : this.#recentWrites.newReadSet();
      const outcome = throughBytes(
        (writer) => this.#run(running, query, writer, observed, reads),
        ({ source, endOffset }) => source.slice(0, endOffset),
      );
      // An abort does not follow from the state.
      const observations = outcome[0] === outcomeKind.answer ? observed : undefined;
      if (observations === undefined) reads?.addEverything();
      reads?.end();
      const isSame = isValid || (old?.outcome !== undefined && byteString(old.outcome) === byteString(outcome));
      const id = isSame ? old.id : 2 + Math.floor(this.#host.random() * 2 ** 52);
      const untilMs = this.#hasReadTime ? this.#host.nowMs() + timedMs : Infinity;
      this.#dropOutcome(old);
      if (this.#sharedBytes > maxSharedBytes) for (const each of this.#shared.values()) this.#dropOutcome(each);
      shared = { id, outcome, observations, reads, data, changes: data.changes, untilMs, usedAtMs: nowMs };
      this.#shared.set(query.key, shared);
      this.#sharedBytes += sizeOf(shared);
    }
    shared.usedAtMs = nowMs;
    this.#dueAtMs = Math.min(this.#dueAtMs, shared.untilMs);
    return shared;
  }

  #run(
    { code, data, tables }: Running,
    { name, bytes, inputAt }: Query,
    reply: ByteWriter,
    observations?: Observations,
    reads?: ReadSet,
  ): void {
    const start = reply.length;
    const change = new Change(data.roots, observations);
    try {
      this.#invocations.run([invocationKind.query, crc32c(bytes), bytes.length], code.name, name, () => {
        if (name === readyQuery) return writeAnswer(reply, undefined);
        const objects = change.root(0);
        const input = readValue(new ByteReader(bytes, inputAt));
        const run = (state: object): unknown => callFunction(code, "query", name, [state, input, this.#context]);
        writeAnswer(reply, tables.size === 0 ? run(objects) : new TableCall(tables, false, reads).run(objects, run));
      });
    } catch (thrown) {
      reply.truncate(start);
      writeError(reply, thrown, code);
    }
    change.close();
  }

  #forget(nowMs: number): void {
    this.#tidiedAtMs = nowMs;
    for (const [name, { sinceMs }] of this.#waiting) if (nowMs > sinceMs + forgetMs) this.#waiting.delete(name);
    for (const [key, shared] of this.#shared)
      if (nowMs > shared.usedAtMs + forgetMs && this.#shared.delete(key)) this.#dropOutcome(shared);
    if ([...this.#shared.values()].every(({ reads }) => reads === undefined)) this.#recentWrites.stop();
  }

  /** After the next change, its subscribers get the answer even if it is the same. They notice that. */
  #dropOutcome(shared: Shared | undefined): void {
    if (shared === undefined) return;
    this.#sharedBytes -= sizeOf(shared);
    shared.outcome = shared.observations = undefined;
    shared.reads?.widen();
  }
}

function sizeOf({ outcome, observations, reads }: Shared): number {
  return outcome === undefined ? 0 : outcome.length + (observations?.sizeBytes ?? 0) + (reads?.sizeBytes ?? 0);
}
