/** Measures how long a quorum takes to answer the leader's heartbeats, one round at a time. */
import { tickMilliseconds } from "../limits.ts";
import type { Clock } from "../output.ts";
import { Pipeline } from "../pipeline.ts";

export class RoundTimes {
  readonly pipeline = new Pipeline();
  readonly #clock: Clock;
  /** 0 for none. */
  #round = 0;
  #sentAtMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  sends(round: number): void {
    if (this.#round > 0) return;
    this.#round = round;
    this.#sentAtMs = this.#clock() * tickMilliseconds;
  }

  confirmed(round: number): void {
    if (this.#round === 0 || round < this.#round) return;
    this.#round = 0;
    this.pipeline.answered(this.#sentAtMs, this.#clock() * tickMilliseconds);
  }
}
