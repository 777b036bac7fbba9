/** The logic of one instance of a schedule that has a handler. All instances wait for the next run, and the machine lets one of them start it. */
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
  /** Starts a run, and calls `ended` once. */
  readonly start: (scheduledAt: number, signal: AbortSignal, ended: () => void) => void;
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
        yield* this.#compete(status);
      } catch (failure) {
        if (failure instanceof Closed || signal.aborted) return;
        this.#settings.onError(failure);
        yield* pause(this.#link, pauseMs, signal);
      }
    }
  }

  *#compete({ at }: ScheduleStatus): Routine<void> {
    const { name, start } = this.#settings;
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
