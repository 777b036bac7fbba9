/** Checks the promises of a schedule with an interval from the runs that its instances start. It never looks into the machine. */
import type { Report } from "../base/violation.ts";

/** Times are in milliseconds of the true wall clock. */
export interface StartedRun {
  readonly scheduledAt: number;
  /** When its instance last sent a command for the schedule. The cluster gave it the run between this time and the next. */
  readonly askedAt: number;
  readonly startedAt: number;
}

export class ScheduleChecker {
  readonly #report: (message: string) => void;
  readonly #everyMs: number;
  readonly #skewMs: number;
  readonly #runs = new Map<number, StartedRun>();
  #unanswered = 0;

  /** @param skewMs the largest difference between the clocks of two nodes */
  constructor(report: Report, everyMs: number, skewMs: number) {
    this.#report = (message) => report("schedule", message);
    this.#everyMs = everyMs;
    this.#skewMs = skewMs;
  }

  /** The number of runs that have started. */
  get runs(): number {
    return this.#runs.size;
  }

  /** An instance sends a command. A run may be left out if it never gets the answer. Returns a function for the answer. */
  asks(): () => void {
    this.#unanswered += 1;
    return () => void (this.#unanswered -= 1);
  }

  starts(run: StartedRun): void {
    const { scheduledAt, startedAt } = run;
    const name = `the run of ${scheduledAt}`;
    if (this.#runs.has(scheduledAt)) this.#report(`${name} starts twice`);
    if (scheduledAt % this.#everyMs !== 0) this.#report(`${name} is at no multiple of ${this.#everyMs}`);
    if (startedAt + this.#skewMs < scheduledAt) this.#report(`${name} starts ${scheduledAt - startedAt} ms early`);
    this.#runs.set(scheduledAt, run);
  }

  /** Each run must be the first one that was due after the start of the one before. */
  finish(): void {
    const runs = [...this.#runs.values()].toSorted((one, other) => one.scheduledAt - other.scheduledAt);
    let excuses = this.#unanswered;
    for (const [index, { scheduledAt, askedAt, startedAt }] of runs.entries()) {
      const next = runs[index + 1]?.scheduledAt;
      if (next === undefined) break;
      if (next + this.#skewMs < askedAt)
        this.#report(`the runs of ${scheduledAt} and ${next} were both missed, and both have started`);
      if (next - this.#everyMs > startedAt + this.#skewMs && --excuses < 0)
        this.#report(`a run between those of ${scheduledAt} and ${next} has not started`);
    }
  }
}
