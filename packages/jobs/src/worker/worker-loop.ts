/**
 * The logic of a worker, for jobs and for runs. A loop has at most one report under way, which tells outcomes, takes tasks and renews
 * the lease of all its tasks. A worker without tasks writes nothing, and waits with a long poll.
 */
import {
  abortWithoutContext,
  answerTo,
  command,
  pause,
  pauseMs,
  rethrow,
  run,
  until,
  Wait,
} from "@synod/calls/internal";
import { Cancelled, Closed, CommandRefused, defaultDeadlineMs, JobLost, Overloaded } from "@synod/calls/internal";
import type { Link, Routine } from "@synod/calls/internal";
import type { MachineDefinition } from "@synod/machines/internal";
import { jobLimits } from "../limits.ts";
import type { Worker } from "../tasks/leases.ts";
import type { Assignment, TakenTask, WorkerReport } from "../tasks/work.ts";
import { HeldTasks, type Held } from "./held-tasks.ts";
import { LeaseClock } from "./lease-clock.ts";

export type TaskMachine<Taken> = MachineDefinition<
  unknown,
  { readonly work: (tables: never, report: WorkerReport, context: never) => Assignment<Taken> },
  { readonly hasWaiting: (tables: never, queue: string) => boolean }
>;

export interface WorkerSettings<Taken> {
  readonly machine: TaskMachine<Taken>;
  readonly queue: string;
  readonly concurrency: number;
  readonly visibilityTimeoutMs: number;
  /** Lets running tasks go on for this long without an answer. By default they are stopped before the lease can expire. */
  readonly patienceMs?: number;
  /** Whether its tasks tell the machine their ends themselves. */
  readonly leavesEnds?: boolean;
  /**
   * Starts a task, and calls `ended` once, with the error if it has failed; a final one ends the retries. `lost` aborts if the worker
   * loses the task. Work that does not begin at once must ask `mayStart` first.
   */
  readonly start: (
    task: Taken,
    lost: AbortController,
    ended: (error?: string, isFinal?: boolean) => void,
    mayStart: () => boolean,
  ) => void;
  /** Called before it asks for this many tasks. A command that is sent now runs right before that. */
  readonly beforeAsking?: (wanted: number) => void;
  /** Receives lost tasks and failed calls. The worker continues. */
  readonly onError: (error: unknown) => void;
}

/** Room for a task that another command may take for the worker. Exactly one of the two functions must be called. */
export interface Claim<Taken> {
  readonly worker: Worker;
  readonly answered: (taken: { readonly task: Taken; readonly term: number } | undefined) => void;
  /** The command may have taken a task that the worker does not know. */
  readonly unanswered: () => void;
}

/** A worker that must leave room for a suspect asks again after this time, or when one of its tasks ends. */
const limitedMs = 500;
/** Older ones have expired by the time that a worker has abandoned so many. */
const maxAbandoned = 1000;
const tooSlow = "its worker did not reach the cluster in time";

export class WorkerLoop<Taken extends TakenTask> {
  readonly #link: Link;
  readonly #settings: WorkerSettings<Taken>;
  readonly #clock: LeaseClock;
  readonly #held = new HeldTasks<Taken>();
  /** Tasks that have not started, because the answer came so late that the lease must be renewed first. */
  #heldBack: Held<Taken>[] = [];
  /** The handlers that have not returned, including those of lost tasks; and the tasks that commands under way may bring. */
  #busy = 0;
  #claims = 0;
  #wanted = 0;
  #lease: number;
  /** The former leases, until the cluster has heard of them. */
  #abandoned: readonly number[] = [];
  /** The generation of the cluster when the lease was chosen. */
  #generation: number | undefined;
  #stopKeepAlive: (() => void) | undefined;
  #limitedUntil = 0;
  #hasWaiting = false;
  #mustAsk = false;
  #isWatching = false;
  #changed = new Wait();
  /** Fires when the worker takes no more tasks. */
  readonly #closing = new AbortController();
  /** Fires when the worker sends no more commands. */
  readonly #halted = new AbortController();
  readonly #over = new Wait();

  constructor(link: Link, settings: WorkerSettings<Taken>) {
    this.#link = link;
    this.#settings = settings;
    this.#clock = new LeaseClock(link.time, settings.visibilityTimeoutMs, settings.patienceMs);
    this.#lease = link.randomId();
    this.#generation = link.generation?.();
    run(this.#work(), () => this.#over.end(), rethrow);
  }

  /** Takes no more tasks, and reports the running ones when they end. It gives back those that run longer than the deadline. */
  *close(deadlineMs: number): Routine<void> {
    this.#closing.abort();
    const { time } = this.#link;
    const giveUpAt = time.now() + deadlineMs;
    let haltAt = Infinity;
    const check = (): void => {
      if (time.now() >= giveUpAt) this.#giveUpAll("its worker was closed before it ended");
      if (this.#held.live.size === 0) haltAt = Math.min(haltAt, time.now() + defaultDeadlineMs);
      if (time.now() >= haltAt) this.#halt("its worker was closed, and did not reach the cluster");
    };
    this.#startHeldBack(true);
    check();
    this.#changed.end();
    const stop = time.every(50, check);
    yield this.#over;
    stop();
  }

  /** Asks for tasks as soon as it has room, although it knows of none. */
  ask(): void {
    this.#mustAsk = true;
    this.#changed.end();
  }

  /** Undefined if the worker has no room, or other tasks wait for it. */
  claim(): Claim<Taken> | undefined {
    if (this.#room <= 0 || this.#hasWaiting) return undefined;
    const sentAt = this.#link.time.now();
    this.#claims += 1;
    return {
      worker: this.#worker,
      answered: (taken) => {
        this.#claims -= 1;
        if (taken !== undefined && !this.#halted.signal.aborted) this.#receive([taken.task], taken.term, sentAt);
        this.#changed.end();
      },
      unanswered: () => {
        this.#claims -= 1;
        this.#changeLease();
        this.#changed.end();
      },
    };
  }

  *#work(): Routine<void> {
    while (!this.#halted.signal.aborted) {
      // After a restore, the lease may cover tasks that the worker has ended.
      if (this.#generation !== this.#link.generation?.()) this.#changeLease();
      this.#changed = new Wait();
      const isClosing = this.#closing.signal.aborted;
      if (isClosing && this.#held.isEmpty && this.#claims === 0) break;
      this.#tickWhileNeeded();
      const mustRenew = this.#held.live.size > 0 && this.#clock.mustRenew;
      if (this.#wantsTasks || mustRenew || this.#held.hasNews || this.#abandoned.length > 0) yield* this.#report();
      else {
        if (!this.#hasWaiting && !this.#isWatching && !isClosing) run(this.#watch(), () => undefined, rethrow);
        yield this.#changed;
      }
      yield* answerTo<void>((resolve) => this.#link.soon(resolve));
    }
    this.#halt("its worker was closed");
  }

  get #worker(): Worker {
    return { instance: this.#link.instance, lease: this.#lease, timeoutMs: this.#settings.visibilityTimeoutMs };
  }

  get #room(): number {
    const used = this.#busy + this.#claims + this.#wanted + this.#heldBack.length;
    return this.#closing.signal.aborted ? 0 : this.#settings.concurrency - used;
  }

  get #wantsTasks(): boolean {
    return (this.#hasWaiting || this.#mustAsk) && this.#room > 0 && this.#link.time.now() >= this.#limitedUntil;
  }

  /** A lease that may cover tasks which the worker does not know must expire. */
  #changeLease(): void {
    this.#abandoned = [...this.#abandoned.slice(1 - maxAbandoned), this.#lease];
    this.#lease = this.#link.randomId();
    this.#generation = this.#link.generation?.();
    this.#held.uncover();
  }

  *#report(): Routine<void> {
    const { machine, queue, beforeAsking } = this.#settings;
    const held = this.#held;
    const abandoned = this.#abandoned;
    const { news, isWhole } = held.nextNews();
    const wereHeldBack = this.#heldBack.length > 0;
    const mayTake = isWhole && !wereHeldBack && (news.size > 0 || this.#wantsTasks);
    const wanted = mayTake ? Math.max(0, Math.min(this.#room, jobLimits.pageJobs)) : 0;
    const term = held.live.size === 0 ? 0 : held.term;
    const report = {
      ...this.#worker,
      queue,
      term,
      news: [...news.values()],
      ...(abandoned.length > 0 && { abandoned }),
      wasBlocked: this.#clock.wasBlocked,
      wanted,
    };
    const sentAt = this.#link.time.now();
    if (wanted > 0) {
      this.#mustAsk = false;
      beforeAsking?.(wanted);
    }
    let answer: Assignment<Taken>;
    this.#wanted = wanted;
    try {
      answer = yield* command(this.#link, machine, "work", report, this.#halted.signal);
    } catch (failure) {
      this.#wanted = 0;
      if (wanted > 0 && !hasNotRun(failure)) this.#changeLease();
      return yield* this.#recover(failure, this.#halted.signal);
    }
    this.#wanted = 0;
    if (abandoned.length > 0) this.#abandoned = this.#abandoned.filter((lease) => !abandoned.includes(lease));
    this.#hasWaiting = answer.hasWaiting;
    this.#limitedUntil = answer.isLimited ? sentAt + limitedMs : 0;
    for (const each of held.confirm(news, answer))
      this.#tell(each, "its lease has expired, and it was taken again or has ended");
    if (wereHeldBack && held.areCovered) {
      this.#clock.renew(sentAt);
      this.#startHeldBack(true);
    }
    this.#receive(answer.tasks, answer.term, sentAt);
  }

  #receive(tasks: readonly Taken[], term: number, sentAt: number): void {
    if (tasks.length > 0 && this.#held.live.size === 0) this.#clock.restart(sentAt);
    for (const task of tasks) this.#heldBack.push(this.#held.add(task, term));
    if (this.#held.areCovered) this.#clock.renew(sentAt);
    this.#tickWhileNeeded();
    this.#startHeldBack(this.#closing.signal.aborted);
  }

  /** After a late answer, as in a failover, the lease is renewed first. If that is late, too, the timeout is too short. */
  #startHeldBack(isLastChance: boolean): void {
    const { mustRenew, isTrusted } = this.#clock;
    if ((mustRenew || !this.#held.areCovered) && !isLastChance) return;
    for (const held of this.#heldBack.splice(0)) {
      if (!this.#held.live.has(held)) continue;
      if (this.#closing.signal.aborted) this.#held.end(held, "released");
      else if (isTrusted) this.#start(held);
      else this.#giveUp(held, tooSlow);
    }
  }

  *#watch(): Routine<void> {
    const { signal } = this.#closing;
    const { machine, queue } = this.#settings;
    const query = { machine, name: "hasWaiting", input: queue } as const;
    this.#isWatching = true;
    try {
      this.#hasWaiting = yield* until(this.#link, query, (hasWaiting) => hasWaiting || undefined, signal);
    } catch (failure) {
      yield* this.#recover(failure, signal);
    }
    this.#isWatching = false;
    this.#changed.end();
  }

  *#recover(failure: unknown, signal: AbortSignal): Routine<void> {
    if (failure instanceof Closed) return this.#halt("its cluster was closed");
    if (signal.aborted) return;
    const isBusy = hasNotRun(failure);
    if (!isBusy) this.#settings.onError(failure);
    yield* pause(this.#link, isBusy ? 10 : pauseMs, signal);
  }

  #start(held: Held<Taken>): void {
    const { start, leavesEnds } = this.#settings;
    const ended = (error?: string, isFinal = false): void => {
      this.#busy -= 1;
      if (leavesEnds === true) this.#held.live.delete(held);
      else if (error === undefined) this.#held.end(held, "completed");
      else this.#held.end(held, "failed", error.slice(0, jobLimits.errorLength), isFinal);
      this.#changed.end();
    };
    this.#busy += 1;
    start(held.task, held.lost, ended, () => this.#mayStart(held));
  }

  /** Earlier handlers may have blocked the process, so that the lease may have expired. A job is given back then, and a run asks again. */
  #mayStart(held: Held<Taken>): boolean {
    if (!this.#held.live.has(held)) return false;
    // A task that was kept after an expiry has lost the permit of its rate.
    const needsPermit = held.task.hasRate === true && held.term !== held.firstTerm;
    if (!this.#clock.hasExpired && !needsPermit) {
      if (held.task.hasRate === true) this.#noteBegin(held);
      return true;
    }
    if (this.#settings.leavesEnds !== true) this.#giveUp(held, tooSlow);
    this.#changed.end();
    return false;
  }

  /** The handler is called after this, so the report must wait for a later turn. */
  #noteBegin(held: Held<Taken>): void {
    this.#link.soon(() => {
      if (this.#held.live.has(held)) this.#held.begin(held);
      this.#changed.end();
    });
  }

  #tickWhileNeeded(): void {
    const holds = !this.#held.isEmpty;
    if (holds) this.#stopKeepAlive ??= this.#link.keepAlive?.();
    else {
      this.#stopKeepAlive?.();
      this.#stopKeepAlive = undefined;
    }
    if (holds || this.#link.time.now() < this.#limitedUntil) this.#clock.start(this.#tick);
    else this.#clock.stop();
  }

  readonly #tick = (): void => {
    if (this.#link.isClosed()) return this.#halt("its cluster was closed");
    if (this.#clock.isCutOff) this.#giveUpAll(tooSlow);
    this.#changed.end();
  };

  #giveUpAll(reason: string): void {
    for (const held of [...this.#held.live]) this.#giveUp(held, reason);
  }

  /** Tells the handler to stop, and gives the task back. */
  #giveUp(held: Held<Taken>, reason: string): void {
    this.#held.end(held, "released");
    this.#tell(held, reason);
    this.#changed.end();
  }

  #tell({ task, lost }: Held<Taken>, reason: string): void {
    if (lost.signal.aborted) return;
    const error = new JobLost({ queue: this.#settings.queue, id: task.id, reason });
    abortWithoutContext(lost, error);
    this.#settings.onError(error);
  }

  #halt(reason: string): void {
    const all = this.#held.clear();
    this.#heldBack = [];
    this.#limitedUntil = 0;
    this.#tickWhileNeeded();
    for (const held of all) this.#tell(held, reason);
    this.#closing.abort();
    this.#halted.abort();
    this.#changed.end();
  }
}

export function hasNotRun(failure: unknown): boolean {
  if (failure instanceof Overloaded || failure instanceof Cancelled) return failure.mayTakeEffect === false;
  return failure instanceof CommandRefused && failure.outcome === "not-run";
}
