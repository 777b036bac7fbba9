/** The logic of one instance of a schedule. All instances wait for the next run, and the machine lets one of them start it. */
import {
  abortWithoutContext,
  pause,
  answerTo,
  run,
  Wait,
  Closed,
  command,
  pauseMs,
  rethrow,
  until,
} from "@synod/calls/internal";
import type { Routine, Link } from "@synod/calls/internal";
import { schedules, type ScheduleStatus } from "../machine/schedules.ts";

export interface ScheduleSettings {
  readonly name: string;
  /** The first time of a rule after this one, in milliseconds since 1970. The rule may be that of another instance. */
  readonly nextTime: (rule: string, after: number) => number;
  /** Starts a run, and calls `ended` once. Or the name of a workflow, whose runs the machine starts. */
  readonly start: ((scheduledAt: number, signal: AbortSignal, ended: () => void) => void) | string;
  /** Receives failed calls. The instance continues. */
  readonly onError: (error: unknown) => void;
}

export class ScheduleLoop {
  readonly #link: Link;
  readonly #settings: ScheduleSettings;
  /** Fires when this instance asks for no more runs. */
  readonly #closing = new AbortController();
  /** Fires when it waits for nothing any more. */
  readonly #halted = new AbortController();
  readonly #over = new Wait();

  constructor(link: Link, settings: ScheduleSettings) {
    this.#link = link;
    this.#settings = settings;
    run(this.#follow(), () => this.#over.end(), rethrow);
  }

  /** A run that this instance has asked for still starts, because no other instance would get it. */
  *close(deadlineMs: number): Routine<void> {
    this.#closing.abort();
    const { time } = this.#link;
    const haltAt = time.now() + deadlineMs;
    const stop = time.every(50, () => time.now() >= haltAt && this.#halted.abort(new Closed()));
    yield this.#over;
    stop();
  }

  *#follow(): Routine<void> {
    const { signal } = this.#closing;
    const query = { machine: schedules, name: "status", input: this.#settings.name } as const;
    while (!signal.aborted) {
      try {
        const status = yield* until(
          this.#link,
          query,
          (each) => (each?.stage === "planned" ? undefined : each),
          signal,
        );
        yield* status.stage === "due" ? this.#compete(status) : this.#plan(status);
      } catch (failure) {
        if (failure instanceof Closed || signal.aborted) return;
        this.#settings.onError(failure);
        yield* pause(this.#link, pauseMs, signal);
      }
    }
  }

  #plan({ rule, at }: ScheduleStatus): Routine<void> {
    const { name, nextTime } = this.#settings;
    return command(this.#link, schedules, "plan", { name, rule, at, nextAt: nextTime(rule, at) }, this.#closing.signal);
  }

  *#compete({ at }: ScheduleStatus): Routine<void> {
    const { name, start } = this.#settings;
    if (typeof start === "string") {
      return yield* command(this.#link, schedules, "startRun", { name, at, workflow: start }, this.#closing.signal);
    }
    if (!(yield* command(this.#link, schedules, "start", { name, at }, this.#halted.signal))) return;
    // Each run has a signal of its own, so that listeners of its handler do not pile up.
    const stopped = new AbortController();
    const stopTicks = this.#link.time.every(50, () => {
      if (this.#link.isClosed() || this.#halted.signal.aborted) abortWithoutContext(stopped, new Closed());
    });
    yield* answerTo<void>((resolve) => {
      stopped.signal.addEventListener("abort", () => resolve());
      start(at, stopped.signal, resolve);
    });
    stopTicks();
  }
}
