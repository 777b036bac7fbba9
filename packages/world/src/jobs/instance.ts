/**
 * An instance of a service, with the real worker and the real schedule. Its handlers take time and may fail. Its process may pause,
 * close gracefully or end without a message, and then another one begins.
 */
import { both, command, run, type Routine } from "@synod/calls/internal";
import { encodeRule, queues, schedules, type TakenJob } from "@synod/jobs/internal";
import { ScheduleLoop, WorkerLoop } from "@synod/jobs/internal/worker";
import type { Holds } from "./holds.ts";
import { JobCaller, queueName, type JobCallerOptions } from "./job-caller.ts";
import type { Handling } from "./queue-checker.ts";
import type { ScheduleChecker } from "./schedule-checker.ts";

export interface InstanceOptions extends JobCallerOptions {
  readonly holds: Holds;
  readonly schedule: ScheduleChecker;
  readonly everyMs: number;
  readonly report: (checker: string, message: string) => void;
}

/** These timeouts are shorter than in real programs, so that many workers lose jobs within seconds. */
const timeoutMs = { least: 400, most: 1200 };
/** After a pause, a process needs a tick to notice what has happened. */
const wakingMs = 30;
const ignore = (): void => undefined;

export class Instance extends JobCaller {
  readonly #options: InstanceOptions;
  #worker: WorkerLoop<TakenJob> | undefined;
  #schedule: ScheduleLoop | undefined;
  #awakeAt = 0;
  #timeoutMs = 0;
  /** The end of the last pause that the worker must have taken for a blocked event loop, and of the last that it may have. */
  #blockedAt = { surely: -Infinity, perhaps: -Infinity };
  #isClosing = false;
  /** Multiplies the timeouts of workers. */
  #patience = 1;
  /** The number of runs when the faults had ended. */
  #runsBefore = Infinity;

  constructor(options: InstanceOptions) {
    super(options);
    this.#options = options;
  }

  get satisfied(): boolean {
    return this.#options.schedule.runs > this.#runsBefore;
  }

  get waitsFor(): string {
    return `${this.name} waits for a scheduled run`;
  }

  begin(): void {
    if (this.#worker === undefined) this.#startProcess();
  }

  override finish(): void {
    super.finish();
    this.#runsBefore = this.#options.schedule.runs;
  }

  /** The cluster can only come to rest when the schedule has ended. */
  override tick(): void {
    super.tick();
    const schedule = this.#schedule;
    if (schedule === undefined || !this.satisfied) return;
    this.#schedule = undefined;
    run(schedule.close(Infinity), ignore, ignore);
  }

  #startProcess(): void {
    this.#isClosing = false;
    this.#awakeAt = 0;
    this.#blockedAt = { surely: -Infinity, perhaps: -Infinity };
    this.#schedule = undefined;
    this.#worker = this.#newWorker();
    this.#joinSchedule();
    this.#misbehave();
  }

  #misbehave(): void {
    const { randomness } = this.surroundings;
    this.after(randomness.integer(100, 2500), () => {
      if (this.isFinishing) return;
      const way = randomness.pick(["ends", "closes", "pauses"]);
      this.#options.queue.mayLose();
      if (way === "ends") return this.#restart();
      if (way === "closes") return this.#deploy(randomness.pick([0, 2000]));
      const pauseMs = randomness.integer(0, 2 * timeoutMs.most);
      this.process.pause(pauseMs);
      this.#awakeAt = this.#options.now() + 1.1 * pauseMs + wakingMs;
      if (pauseMs > this.#timeoutMs / 2) this.#blockedAt.surely = this.#options.now() + pauseMs;
      if (pauseMs > this.#timeoutMs / 25) this.#blockedAt.perhaps = this.#awakeAt;
      this.after(pauseMs, () => this.#misbehave());
    });
  }

  #restart(): void {
    this.startAnew();
    this.#startProcess();
  }

  #deploy(deadlineMs: number): void {
    run(this.#close(deadlineMs), () => this.after(0, () => this.#restart()), ignore);
  }

  /** Some simulated clusters are too slow for the timeout even without faults. No job could end, so an operator would raise it. */
  #raiseTimeout(): void {
    if (this.#isClosing) return;
    this.#patience *= 4;
    this.#deploy(0);
  }

  *#close(deadlineMs: number): Routine<void> {
    this.#isClosing = true;
    const worker = this.#worker;
    const schedule = this.#schedule;
    if (worker && schedule) yield* both(worker.close(deadlineMs), schedule.close(deadlineMs));
    else if (worker) yield* worker.close(deadlineMs);
  }

  #newWorker(): WorkerLoop<TakenJob> {
    const { randomness } = this.surroundings;
    const { queue, limits, holds, now, reached, report } = this.#options;
    const { process, instance } = this;
    const concurrency = randomness.pick([1, 3, 8]);
    const unreported: Handling[] = [];
    let running = 0;
    const visibilityTimeoutMs = this.#patience * randomness.integer(timeoutMs.least, timeoutMs.most);
    this.#timeoutMs = visibilityTimeoutMs;
    const link = this.link(() => {
      const reported = unreported.length;
      const sentAt = now();
      const wasCalm = this.isFinishing;
      return () => {
        const isLate = now() - sentAt >= visibilityTimeoutMs / 3;
        if (isLate) queue.mayLose();
        if (isLate && wasCalm) this.after(0, () => this.#raiseTimeout());
        for (const each of unreported.splice(0, reported)) each.isReported = true;
      };
    });
    const start = (
      job: TakenJob,
      { signal }: AbortController,
      ended: (error?: string, isFinal?: boolean) => void,
      mayStart: () => boolean,
    ): void => {
      if (!mayStart()) return ended();
      const isAwake = (): boolean => !process.isOver && now() > this.#awakeAt;
      const handling: Handling = {
        ...job,
        instance,
        startedAt: now(),
        signal,
        mustKnow: () => isAwake() && now() > this.#blockedAt.perhaps + visibilityTimeoutMs,
        wasAwake: isAwake(),
        hasLeft: holds.watch(job.id, instance),
      };
      queue.starts(handling);
      limits.begins({
        name: job.data,
        flow: queue.flowOf(job.data),
        beganAt: now(),
        // A paused process cannot fire a signal, and the cluster cannot tell it from a dead one.
        isUnderWay: () => handling.ended === undefined && !signal.aborted && handling.mustKnow(),
      });
      reached(job.attempt === 1 ? "jobs-started" : "jobs-repeated");
      if (++running > concurrency) report("queue", `${this.name} runs ${running} jobs, but may run ${concurrency}`);
      signal.addEventListener("abort", () => {
        const isJustAwake = now() < this.#blockedAt.surely + visibilityTimeoutMs / 2;
        if (isJustAwake && !this.#isClosing && String(signal.reason).includes("did not reach the cluster"))
          report("queue", `${this.name} gives ${job.data} up, only because its process was blocked`);
        reached("jobs-lost");
      });
      this.after(randomness.integer(0, randomness.pick([0, 0, 50, 50, 50, 2000])), () => {
        const hasFailed = randomness.chance(0.25);
        const isFinal = hasFailed && randomness.chance(0.2);
        handling.ended = { hasFailed, isFinal, at: now() };
        unreported.push(handling);
        running -= 1;
        ended(hasFailed ? "it has failed" : undefined, isFinal);
      });
    };
    return new WorkerLoop(link, {
      machine: queues,
      queue: queueName,
      concurrency,
      visibilityTimeoutMs,
      start,
      onError: () => queue.mayLose(),
    });
  }

  #joinSchedule(): void {
    const { schedule, everyMs, now, reached } = this.#options;
    const name = "schedule";
    let askedAt = 0;
    const link = this.link(() => {
      askedAt = now();
      return schedule.asks();
    });
    const start = (scheduledAt: number, _signal: AbortSignal, ended: () => void): void => {
      schedule.starts({ scheduledAt, askedAt, startedAt: now() });
      reached(askedAt > scheduledAt + everyMs ? "runs-missed" : "runs-started");
      this.after(this.surroundings.randomness.integer(0, everyMs), ended);
    };
    run(
      command(this.link(), schedules, "define", { name, rule: encodeRule({ everyMs }) }, new AbortController().signal),
      () => {
        if (!this.#isClosing) this.#schedule = new ScheduleLoop(link, { name, start, onError: ignore });
      },
      () => this.after(50, () => this.#joinSchedule()),
    );
  }
}
