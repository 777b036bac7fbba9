/**
 * Lets renewals of leases wait for each other, so that they share one write to the log. A write costs as much as ten renewals in it,
 * and a client renews long before its lease ends.
 */
import { clearTimeout, setTimeout } from "node:timers";

export class RenewalBatches {
  readonly #maxWaitMs: number;
  /** The number of renewals that wait or run. */
  #open = 0;
  /**
   * The largest number of open renewals since the last batch started. The next batch starts when as many wait. So callers that
   * renew again after each answer do not wait for the timer, and the batches of independent callers grow until they do.
   */
  #expected = 0;
  readonly #waiting: (() => void)[] = [];
  #timer: NodeJS.Timeout | undefined;

  constructor(maxWaitMs: number) {
    this.#maxWaitMs = maxWaitMs;
  }

  /** Calls `renew` in the same turn as the other renewals of its batch. */
  async run<Answer>(renew: () => Promise<Answer>): Promise<Answer> {
    this.#open += 1;
    this.#expected = Math.max(this.#expected, this.#open);
    await new Promise<void>((start) => {
      if (this.#waiting.push(start) === this.#expected) this.#startBatch();
      else this.#timer ??= setTimeout(this.#startBatch, this.#maxWaitMs);
    });
    try {
      return await renew();
    } finally {
      this.#open -= 1;
    }
  }

  readonly #startBatch = (): void => {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#expected = this.#open;
    for (const start of this.#waiting.splice(0)) start();
  };
}
