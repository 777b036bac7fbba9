/**
 * The logic of a worker. A loop has at most one command under way, which reports outcomes, takes jobs and extends the lease of all
 * its jobs. A worker without jobs writes nothing, and waits with a long poll.
 */
import {
  pause,
  defaultDeadlineMs,
  abortWithoutContext,
  answerTo,
  both,
  run,
  Wait,
  Closed,
  CommandRefused,
  JobLost,
  Overloaded,
  command,
  pauseMs,
  rethrow,
  until,
} from "@synod/calls/internal";
import type { Routine, Link } from "@synod/calls/internal";
import { jobLimits } from "../machine/limits.ts";
import { queues, type TakenJob, type WorkerReport } from "../machine/queues.ts";
import { LeaseClock } from "./lease-clock.ts";

export interface WorkerSettings {
  readonly queue: string;
  readonly concurrency: number;
  readonly visibilityTimeoutMs: number;
  /**
   * Starts a job, and calls `ended` once, with the error if it has failed; a final one ends the retries. `lost` aborts if the worker loses the job. A handler that
   * does not start at once must ask `mayStart` first.
   */
  readonly start: (
    job: TakenJob,
    lost: AbortController,
    ended: (error?: string, isFinal?: boolean) => void,
    mayStart: () => boolean,
  ) => void;
  /** Called before it asks for this many jobs. A command that is sent now runs right before that. */
  readonly beforeAsking?: (wanted: number) => void;
  /** Receives lost jobs and failed calls. The worker continues. */
  readonly onError: (error: unknown) => void;
}

/** A job that the lease covers, as far as the worker knows. */
interface Attempt {
  readonly job: TakenJob;
  readonly lost: AbortController;
}

/** The outcomes are those of a `WorkerReport`. */
interface EndedAttempt extends Attempt {
  readonly outcome: "completed" | "failed" | "released" | "lost";
  readonly error?: string | undefined;
  readonly isFinal?: boolean | undefined;
}

/** What the loops of one worker share, so that together they keep to its concurrency. */
interface Handlers {
  /** The number of handlers that have not returned, including those of lost jobs. */
  busy: number;
  /** Wakes the loop that takes jobs. */
  returned?: () => void;
}

/** This many ids and errors fit into one command, even with 6 bytes for each character. */
const maxOutcomes = 400;
/** A worker that must leave room for a suspect asks for jobs again after this time, or when one of its jobs ends. */
const limitedMs = 500;
const tooSlow = "its worker did not reach the cluster within visibilityTimeoutMs";

export class WorkerLoop {
  readonly #link: Link;
  readonly #settings: WorkerSettings;
  /** Jobs that have not started, because the answer came so late that the lease must be extended first. */
  #taken: TakenJob[] = [];
  readonly #running = new Set<Attempt>();
  /** Attempts whose outcome the cluster has not confirmed, beginning with the oldest. */
  #ended: EndedAttempt[] = [];
  /** The ids of jobs that it has lost in an outage, until the cluster has heard that. */
  #cleared: string[] = [];
  readonly #handlers: Handlers;
  /** Takes the jobs after a restore. */
  #successor: WorkerLoop | undefined;
  #lease = 0;
  /** The generation of the cluster that has given the lease. */
  #generation: number | undefined;
  readonly #clock: LeaseClock;
  #limitedUntil = 0;
  #hasWaiting = false;
  #mustAsk = false;
  #isWatching = false;
  #changed = new Wait();
  /** Fires when the worker takes no more jobs. */
  readonly #closing = new AbortController();
  /** Fires when the worker sends no more commands. */
  readonly #halted = new AbortController();
  readonly #over = new Wait();

  constructor(link: Link, settings: WorkerSettings, handlers: Handlers = { busy: 0 }) {
    this.#link = link;
    this.#settings = settings;
    this.#handlers = handlers;
    this.#clock = new LeaseClock(link.time, settings.visibilityTimeoutMs);
    handlers.returned = () => this.#changed.end();
    run(this.#work(), () => this.#over.end(), rethrow);
  }

  /** Takes no more jobs, and reports the running ones when they end. It gives back those that run longer than the deadline. */
  *close(deadlineMs: number): Routine<void> {
    if (this.#successor === undefined) yield* this.#close(deadlineMs);
    else yield* both(this.#close(deadlineMs), this.#successor.close(deadlineMs));
  }

  /** Asks for jobs as soon as it has room, although it knows of none. */
  ask(): void {
    this.#mustAsk = true;
    this.#changed.end();
    this.#successor?.ask();
  }

  *#close(deadlineMs: number): Routine<void> {
    this.#closing.abort();
    this.#changed.end();
    const { time } = this.#link;
    const giveUpAt = time.now() + deadlineMs;
    let haltAt = Infinity;
    const check = (): void => {
      if (time.now() >= giveUpAt) this.#giveUpRunning("its worker was closed before it ended", "released");
      if (this.#running.size === 0) haltAt = Math.min(haltAt, time.now() + defaultDeadlineMs);
      if (time.now() >= haltAt) this.#halt("its worker was closed, and did not reach the cluster");
    };
    check();
    const stop = time.every(50, check);
    yield this.#over;
    stop();
  }

  *#work(): Routine<void> {
    while (!this.#halted.signal.aborted) {
      this.#handOverIfRestored();
      this.#changed = new Wait();
      const isClosing = this.#closing.signal.aborted;
      if (isClosing && this.#lease === 0) break;
      const mustExtend = this.#lease !== 0 && this.#clock.mustExtend;
      const hasNews = this.#ended.length + this.#taken.length + this.#cleared.length > 0;
      if (this.#wantsJobs || mustExtend || hasNews) yield* this.#report();
      else {
        if (!this.#hasWaiting && !this.#isWatching && !isClosing) run(this.#watch(), () => undefined, rethrow);
        yield this.#changed;
      }
      yield* answerTo<void>((resolve) => this.#link.soon(resolve));
    }
    this.#halt("its worker was closed");
  }

  /**
   * After a restore, the lease may cover jobs that the worker has ended, which run again only when it expires. So this loop only
   * ends its running jobs, and another one takes further jobs under a new lease.
   */
  #handOverIfRestored(): void {
    if (this.#closing.signal.aborted || !this.#isRestored) return;
    this.#closing.abort();
    this.#successor = new WorkerLoop(this.#link, this.#settings, this.#handlers);
  }

  /** Whether the lease is from before a restore or recovery. */
  get #isRestored(): boolean {
    return this.#lease !== 0 && this.#generation !== this.#link.generation?.();
  }

  get #room(): number {
    return this.#closing.signal.aborted ? 0 : this.#settings.concurrency - this.#handlers.busy - this.#taken.length;
  }

  get #wantsJobs(): boolean {
    const mayGetOne = this.#hasWaiting || this.#mustAsk;
    return mayGetOne && this.#room > 0 && (this.#lease === 0 || this.#link.time.now() >= this.#limitedUntil);
  }

  *#report(): Routine<void> {
    const { queue, visibilityTimeoutMs: timeoutMs } = this.#settings;
    const ended = this.#ended.slice(0, maxOutcomes);
    const cleared = this.#cleared.slice(0, maxOutcomes - ended.length);
    const endedAs = (wanted: EndedAttempt["outcome"]) => ended.filter(({ outcome }) => outcome === wanted);
    const wereHeldBack = this.#taken.length > 0;
    const released = this.#closing.signal.aborted ? this.#taken : [];
    const onlyExtends = ended.length === 0 && !wereHeldBack && !this.#wantsJobs;
    const report: WorkerReport = {
      queue,
      lease: this.#lease,
      timeoutMs,
      completed: endedAs("completed").map(({ job }) => job.id),
      failed: endedAs("failed").map(({ job, error = "", isFinal = false }) => [job.id, error, isFinal]),
      released: [...endedAs("released").map(({ job }) => job), ...released].map(({ id }) => id),
      lost: endedAs("lost").map(({ job }) => job.id),
      cleared,
      wanted: wereHeldBack || onlyExtends ? 0 : Math.min(this.#room, jobLimits.pageJobs),
    };
    const sentAt = this.#link.time.now();
    if (report.wanted > 0) {
      this.#mustAsk = false;
      this.#settings.beforeAsking?.(report.wanted);
    }
    try {
      const { isLost, lease, jobs, hasWaiting, isLimited } = yield* command(
        this.#link,
        queues,
        "work",
        report,
        this.#halted.signal,
      );
      this.#cleared.splice(0, cleared.length);
      if (isLost) this.#loseExpired();
      else this.#ended.splice(0, ended.length);
      this.#taken = [...this.#taken.slice(released.length), ...jobs];
      this.#hasWaiting = hasWaiting;
      this.#limitedUntil = isLimited ? sentAt + limitedMs : 0;
      this.#clock.extend(sentAt);
      if (lease !== report.lease) this.#generation = this.#link.generation?.();
      // A lease that covers only jobs which the worker does not know must expire.
      this.#setLease(this.#running.size + this.#ended.length + this.#taken.length > 0 ? lease : 0);
    } catch (failure) {
      // If the command may have run, the lease may cover jobs that the worker does not know. So the worker lets it expire.
      // After a restore it does so anyway, but only when the running jobs have ended.
      if (!hasNotRun(failure) && !onlyExtends && !this.#isRestored) this.#loseAll("its worker has lost its session");
      return yield* this.#recover(failure, this.#halted.signal);
    }
    if (!this.#closing.signal.aborted) this.#startTaken(wereHeldBack);
  }

  /** After a late answer, as in a failover, the lease is extended first. If that is late, too, the timeout is too short. */
  #startTaken(wereHeldBack: boolean): void {
    const { mustExtend, isTrusted } = this.#clock;
    if (!wereHeldBack && mustExtend) return;
    for (const job of this.#taken.splice(0)) {
      const attempt: Attempt = { job, lost: new AbortController() };
      if (isTrusted) this.#start(attempt);
      else this.#giveUp(attempt, tooSlow, "released");
    }
  }

  *#watch(): Routine<void> {
    const { signal } = this.#closing;
    const query = { machine: queues, name: "hasWaiting", input: this.#settings.queue } as const;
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

  #start(attempt: Attempt): void {
    this.#running.add(attempt);
    this.#handlers.busy += 1;
    const ended = (error?: string, isFinal?: boolean): void => {
      this.#handlers.busy -= 1;
      this.#end(attempt, error?.slice(0, jobLimits.errorLength), isFinal);
      this.#handlers.returned?.();
    };
    this.#settings.start(attempt.job, attempt.lost, ended, () => this.#mayStart(attempt));
  }

  /** Earlier handlers may have blocked the process, so that no tick has noticed the end of the lease. */
  #mayStart(attempt: Attempt): boolean {
    if (!this.#running.has(attempt)) return false;
    if (!this.#clock.hasExpired) return true;
    this.#giveUp(attempt, tooSlow, "released");
    return false;
  }

  #end(attempt: Attempt, error: string | undefined, isFinal: boolean | undefined): void {
    const outcome = error === undefined ? "completed" : "failed";
    if (this.#running.delete(attempt)) this.#ended.push({ ...attempt, outcome, error, isFinal });
    this.#changed.end();
  }

  #setLease(lease: number): void {
    this.#lease = lease;
    if (lease === 0) this.#clock.stop();
    else this.#clock.start(() => this.#tick());
  }

  #tick(): void {
    if (this.#link.isClosed()) return this.#halt("its cluster was closed");
    if (!this.#clock.isTrusted) this.#giveUpRunning(tooSlow, this.#clock.wasBlocked ? "lost" : "released");
    this.#changed.end();
  }

  #giveUpRunning(reason: string, outcome: "released" | "lost"): void {
    for (const attempt of [...this.#running]) this.#giveUp(attempt, reason, outcome);
  }

  /** Tells the handler to stop, and gives the job back. */
  #giveUp(attempt: Attempt, reason: string, outcome: "released" | "lost"): void {
    this.#running.delete(attempt);
    this.#ended.push({ ...attempt, outcome });
    this.#tell(attempt, reason);
    this.#changed.end();
  }

  /** The cluster takes an expired lease for a death. So the worker tells it which of the jobs cannot have been the cause. */
  #loseExpired(): void {
    const attempts = [...this.#running, ...this.#ended];
    const innocent = this.#clock.wasBlocked ? this.#ended.filter(({ outcome }) => outcome === "released") : attempts;
    this.#cleared.push(...innocent.map(({ job }) => job.id), ...this.#taken.map(({ id }) => id));
    this.#loseAll("its visibility timeout has passed");
  }

  #loseAll(reason: string): void {
    const attempts = [...this.#running, ...this.#ended];
    this.#running.clear();
    this.#ended = [];
    this.#taken = [];
    this.#setLease(0);
    for (const attempt of attempts) this.#tell(attempt, reason);
  }

  #tell({ job, lost }: Attempt, reason: string): void {
    if (lost.signal.aborted) return;
    const error = new JobLost({ queue: this.#settings.queue, id: job.id, reason });
    abortWithoutContext(lost, error);
    this.#settings.onError(error);
  }

  #halt(reason: string): void {
    this.#loseAll(reason);
    this.#closing.abort();
    this.#halted.abort();
    this.#changed.end();
  }
}

export function hasNotRun(failure: unknown): boolean {
  if (failure instanceof Overloaded) return !failure.mayTakeEffect;
  return failure instanceof CommandRefused && failure.outcome === "not-run";
}
