/** A clock that stands still until a test moves it. */
import type { Time } from "@synod/calls/internal";

interface Beat {
  readonly run: () => void;
  readonly everyMs: number;
  dueAtMs: number;
  hasRun: boolean;
}

export class TestTime implements Time {
  #nowMs: number;
  readonly #beats = new Set<Beat>();

  constructor(nowMs: number) {
    this.#nowMs = nowMs;
  }

  readonly now = (): number => this.#nowMs;

  readonly every = (everyMs: number, run: () => void): (() => void) => {
    const beat = { run, everyMs, dueAtMs: this.#nowMs + everyMs, hasRun: false };
    this.#beats.add(beat);
    return () => void this.#beats.delete(beat);
  };

  /** Only the first run of a function stops the clock. Its repetitions only poll, and a year has too many of them. */
  get stopsAtMs(): number {
    return Math.min(...Array.from(this.#beats, ({ hasRun, dueAtMs }) => (hasRun ? Infinity : dueAtMs)));
  }

  /** Runs each function that is due by then once. */
  moveTo(nowMs: number): void {
    this.#nowMs = nowMs;
    for (const beat of [...this.#beats]) {
      if (beat.dueAtMs > nowMs || !this.#beats.has(beat)) continue;
      beat.dueAtMs = nowMs + beat.everyMs;
      beat.hasRun = true;
      beat.run();
    }
  }

  runAll(): void {
    for (const beat of [...this.#beats]) if (this.#beats.has(beat)) beat.run();
  }
}
