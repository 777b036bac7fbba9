/**
 * Runs the code of users: each command once, one after the other, without waiting for the log. It only reads its node's rows. Its dispatcher
 * gives it turns, has their batches chosen, and starts it afresh if they are not.
 */
import type { BuiltInMachine, MachineDefinition, Need } from "@synod/machines/internal";
import { PartsReader } from "@synod/replica/internal";
import { ByteWriter } from "@synod/wire";
import { Clock } from "./clock.ts";
import { Commands } from "./commands.ts";
import { builtInFigures, machineFigures, type Figures } from "./figures.ts";
import { endOfList, readClock, readItems, writeClock, writeItem } from "./batches/items.ts";
import { Machines, type FailedBegin } from "./machines.ts";
import { Conversions } from "./migrations/conversions.ts";
import { needsCode, Queries, readAsked } from "./queries.ts";
import { Quota } from "./quota.ts";
import { isCommand, readRequest, Requests } from "./requests.ts";
import { Invocations } from "./invocations.ts";
import { Rows } from "./rows.ts";
import { TableWork } from "./table-work.ts";
import { copyTables, type TablesCopy } from "./tables/copies.ts";
import type { ExecutorHost, Turn, TurnResult } from "./turn.ts";

/** Requests, reads and timers each get this long in a turn, so none keeps the others waiting. */
const sliceMs = 10;
/** A slice ends earlier when it has added this much to the batch. */
const sliceBytes = 1024 * 1024;
/** A chain of timers also ends its slice where the clock stands still, as in tests. */
const maxSliceCount = 5000;
/** When it looks again at timers that wait for code. */
const lackingMs = 1000;
/** When it looks again whether the feed has caught up with the store. */
const aheadMs = 2;
const maxNotices = 3;

/** @typeParam BuiltInFigures what its built-in machines together tell operators */
export class Executor<BuiltInFigures extends object = object> {
  readonly #host: ExecutorHost;
  readonly #clock: Clock;
  readonly #invocations: Invocations;
  readonly #rows: Rows;
  readonly #machines: Machines;
  readonly #quota: Quota;
  readonly #requests: Requests;
  readonly #queries: Queries;
  readonly #tableWork: TableWork;
  readonly #conversions: Conversions;
  #feed: Uint8Array[] = [];
  /** Whether the feed has brought rows that the machines do not have yet. */
  #hasNews = false;
  #epoch = 0;
  /** That of the last turn. */
  #place: string | undefined;
  /** What this turn has produced so far. */
  readonly #batch = new ByteWriter();
  readonly #lacks: Need[] = [];
  readonly #notices: string[] = [];
  #unmet: readonly Need[] = [];

  /** @param code the machines of the user */
  constructor(
    builtIn: readonly BuiltInMachine<BuiltInFigures>[],
    code: readonly MachineDefinition[],
    host: ExecutorHost,
  ) {
    const notify = (notice: string): void => void (this.#notices.length < maxNotices && this.#notices.push(notice));
    const clock = new Clock(host);
    const invocations = new Invocations(host, notify);
    const rows = new Rows(host.openRows ?? noStore, host.cacheBytes);
    const machines = new Machines(builtIn, code, invocations, rows, this.#batch, notify);
    machines.catalog.passRows = host.passRows;
    const quota = new Quota(machines, host.heapBytes);
    const commands = new Commands(machines, clock, quota, host.random);
    this.#host = host;
    this.#clock = clock;
    this.#invocations = invocations;
    this.#rows = rows;
    this.#machines = machines;
    this.#quota = quota;
    this.#requests = new Requests({ machines, commands, invocations, quota, notify });
    this.#queries = new Queries(machines, invocations, clock, host);
    this.#conversions = new Conversions(machines, clock, () => host.nowMs(), notify);
    this.#tableWork = new TableWork({ machines, invocations, quota, notify, nowMs: () => host.nowMs() });
  }

  /** The machines that it can run. */
  get code(): readonly Need[] {
    return this.#machines.code;
  }

  /** An estimate of the memory of all machines. */
  get sizeBytes(): number {
    return this.#machines.sizeBytes;
  }

  get failedBegins(): readonly FailedBegin[] {
    return this.#machines.failedBegins;
  }

  /** With the calls since the last figures. Undefined unless it is in charge. */
  takeFigures(): (Figures & BuiltInFigures) | undefined {
    if (!this.#machines.mayBegin) return undefined;
    try {
      if (!this.#rows.begin(this.#place)) return undefined;
      const added = builtInFigures(this.#machines, this.#clock.read()) as BuiltInFigures;
      const machines = machineFigures(this.#machines, this.#invocations.takeUsage(), this.#tableWork.summaries);
      return { epoch: this.#epoch, machines, ...added };
    } catch (failure) {
      // The next turn reports it.
      if (this.#rows.fault !== undefined) return undefined;
      throw failure;
    } finally {
      this.#rows.end();
    }
  }

  /** For tests, within a turn: the tables of all machines that have some. */
  copyTables(): ReadonlyMap<string, TablesCopy> {
    const { catalog } = this.#machines;
    return new Map(catalog.machines.map((machine) => [machine, copyTables(catalog, machine)]));
  }

  /** If this throws, the executor cannot go on. */
  turn(turn: Turn): TurnResult {
    this.#follow(turn);
    this.#machines.mayBegin = false;
    try {
      if (!turn.isFed) return this.#idle(Infinity);
      if (!this.#rows.begin(turn.place)) return this.#idle(aheadMs);
      const result = this.#work(turn);
      this.#rows.requireSound();
      return result;
    } catch (failure) {
      const { fault } = this.#rows;
      if (fault === undefined) throw failure;
      return { ...this.#idle(Infinity), fault: { isDamage: fault.name === "RowsDamaged", detail: fault.message } };
    } finally {
      this.#rows.end();
    }
  }

  #idle(wakeInMs: number): TurnResult {
    const nothing = { requests: 0, reads: 0, batch: new Uint8Array(0), answers: [], lacks: [], notices: [] };
    return { ...nothing, wakeInMs, code: this.code, limitBytes: this.#host.heapBytes };
  }

  #work(turn: Turn): TurnResult {
    const hasFollowed = this.#hasNews;
    if (hasFollowed) this.#machines.follow();
    this.#tableWork.areSummariesOld ||= hasFollowed;
    this.#hasNews = false;
    const isInCharge = turn.epoch > 0;
    if (isInCharge && !this.#conversions.run())
      return { ...this.#idle(0), batch: this.#takeBatch(), notices: this.#notices.splice(0) };
    this.#machines.mayBegin = isInCharge;
    this.#unmet = turn.unmet;
    this.#quota.quotaBytes = turn.quotaBytes;
    this.#quota.rowLimitBytes = turn.rowLimitBytes;
    const mayRun = isInCharge && this.#hasCode(this.#machines.outdated);
    const requests = this.#slice(mayRun ? turn.requests : [], (entry) => this.#request(entry));
    // Workers renew their leases before the timers of these run.
    const timerAtMs = mayRun ? this.#runTimers() : isInCharge ? this.#host.nowMs() + lackingMs : Infinity;
    const reads = this.#slice(turn.reads, (read) => {
      const asked = readAsked(read);
      if (asked !== undefined && isInCharge && !this.#hasCode(asked.queries.filter(needsCode))) return false;
      if (asked !== undefined) this.#queries.ask(asked);
      return true;
    });
    const tablesAtMs = isInCharge ? this.#tableWork.run() : Infinity;
    const loaded = isInCharge ? [...this.#machines.loaded] : [];
    const answers = this.#queries.endTurn(
      hasFollowed || this.#rows.dirtyBytes > 0 || loaded.some(({ writes }) => writes.length > 0),
    );
    const nowMs = this.#host.nowMs();
    this.#invocations.stopTiming(nowMs);
    for (const data of loaded) data.endTurn(this.#batch, nowMs, this.#host.pieceBytes);
    const wakeAtMs = loaded.some(({ isBusy }) => isBusy)
      ? nowMs
      : Math.min(timerAtMs, tablesAtMs, this.#queries.wakeAtMs);
    return {
      requests,
      reads,
      batch: this.#takeBatch(),
      answers,
      lacks: this.#lacks.splice(0),
      wakeInMs: Math.max(0, wakeAtMs - nowMs),
      code: this.code,
      limitBytes: this.#host.heapBytes,
      notices: this.#notices.splice(0),
    };
  }

  #follow({ isFresh, feed, isFed, epoch, aborts, place }: Turn): void {
    if (isFresh) {
      this.#feed = [];
      this.#batch.clear();
      this.#lacks.length = 0;
      this.#notices.length = 0;
      this.#rows.clear(place);
      this.#machines.clear();
      this.#queries.clear();
    }
    // Its figures count only the calls of that epoch.
    if (epoch !== this.#epoch) this.#invocations.takeUsage();
    this.#epoch = epoch;
    this.#place = place;
    for (const part of feed) this.#feed.push(part);
    const parts = isFed ? this.#feed.splice(0) : [];
    const reader = new PartsReader(parts);
    const sizeBytes = parts.reduce((sum, { length }) => sum + length, 0);
    while (reader.offset < sizeBytes) {
      for (const item of readItems(reader)) {
        if (item.kind === "time") this.#clock.reach(readClock(item.body));
        if (item.kind !== "rows") continue;
        this.#rows.follow(item.body);
        this.#hasNews = true;
      }
    }
    this.#invocations.remember(aborts);
  }

  /** Returns how many it has taken before the slice ended, or `take` returned false. */
  #slice<Work>(work: Iterable<Work>, take: (each: Work) => boolean): number {
    const endMs = this.#host.nowMs() + sliceMs;
    const endBytes = this.#batchBytes + sliceBytes;
    const { abortedCount } = this.#invocations;
    let count = 0;
    for (const each of work) {
      if (!take(each)) break;
      count += 1;
      if (this.#host.nowMs() >= endMs || this.#batchBytes >= endBytes || count >= maxSliceCount) break;
      // The next invocation is likely to be aborted too, which would undo this turn again.
      if (this.#invocations.abortedCount > abortedCount) break;
    }
    return count;
  }

  #request(entry: Uint8Array): boolean {
    const request = readRequest(entry);
    if (!this.#hasCode(request.calls.filter(isCommand))) return false;
    this.#requests.run(request, this.#batch);
    return true;
  }

  /** Lets machines begin or migrate. Returns false if a call should wait, because another node may have the code for it. */
  #hasCode(needs: readonly Need[]): boolean {
    for (const need of needs) {
      const lacking = this.#machines.prepare(need);
      if (lacking === undefined) continue;
      if (this.#unmet.some(({ machine, version }) => machine === lacking.machine && version === lacking.version))
        continue;
      this.#lacks.push(lacking);
      return false;
    }
    return true;
  }

  /** Returns when the next one is due, on the host's clock. */
  #runTimers(): number {
    let nextInMs = this.#machines.outdated.length > 0 ? lackingMs : Infinity;
    for (const { name, timers } of [...this.#machines.loaded]) {
      const need = { machine: name, version: 0 };
      const nowMs = this.#clock.read();
      const running = timers.nextMs(nowMs) <= nowMs && this.#hasCode([need]) ? this.#machines.find(need) : undefined;
      if (running !== undefined)
        this.#slice(running.data.timers.due(nowMs), (id) => (this.#requests.runTimer(running, id), true));
    }
    // A timer may have set others, in any machine.
    for (const { name, version, timers } of this.#machines.loaded) {
      const nowMs = this.#clock.read();
      const inMs = timers.nextMs(nowMs) - nowMs;
      nextInMs = Math.min(nextInMs, this.#machines.has({ machine: name, version }) ? inMs : lackingMs);
    }
    return this.#host.nowMs() + nextInMs;
  }

  get #batchBytes(): number {
    return this.#batch.length + this.#rows.dirtyBytes;
  }

  #takeBatch(): Uint8Array {
    const batch = this.#batch;
    const block = this.#rows.takeBlock();
    if (block !== undefined) writeItem(batch, "rows", "", block);
    if (batch.length === 0) return new Uint8Array(0);
    writeClock(batch, this.#clock.read());
    batch.raw(endOfList);
    return batch.take(Math.min(batch.length, sliceBytes));
  }
}

function noStore(place: string): never {
  throw new Error(`this executor cannot open the rows at ${place}`);
}
