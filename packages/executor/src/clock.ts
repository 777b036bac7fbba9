/** The time of commands. It never goes back, also under a new leader. */
import type { ExecutorHost } from "./turn.ts";

/** While the time is ahead of the node's clock, it passes at this speed, so that timers still run and the two meet again. */
const slowSpeed = 0.75;

export class Clock {
  readonly #host: ExecutorHost;
  #lastMs = 0;
  #readAtMs: number;

  constructor(host: ExecutorHost) {
    this.#host = host;
    this.#readAtMs = host.nowMs();
  }

  /** In whole milliseconds since 1970. */
  read(): number {
    const atMs = this.#host.nowMs();
    this.#lastMs = Math.max(this.#host.wallClock(), this.#lastMs + slowSpeed * (atMs - this.#readAtMs));
    this.#readAtMs = atMs;
    return Math.floor(this.#lastMs);
  }

  /** An earlier executor has seen this time. */
  reach(timeMs: number): void {
    this.#lastMs = Math.max(this.read(), timeMs);
  }
}
