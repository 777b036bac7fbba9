/**
 * Lets renewals of leases wait for each other, so that they share one write to the log. A renewal that has a write for itself costs
 * ten times as much, and a client renews long before its lease ends.
 */
import { performance } from "node:perf_hooks";
import { setTimeout } from "node:timers/promises";

const maxWaitMs = 50;

/** A caller that renews this soon after an answer has been waiting for it. */
const loopMs = 10;

type Renew<Request, Answer> = (request: Request) => Promise<Answer>;

export class RenewalBatches {
  #nextBatch: Promise<void> | undefined;

  /**
   * Delays the renewals of one stream that come from a timer of the client. The first one and those of a loop start at once, because
   * a caller waits for them. None passes an earlier one of its stream, because the revisions of the answers would decrease.
   */
  forStream<Request, Answer>(renew: Renew<Request, Answer>): Renew<Request, Answer> {
    let answeredAtMs: number | undefined;
    let isWaiting = false;
    return async (request) => {
      isWaiting ||= answeredAtMs !== undefined && performance.now() - answeredAtMs > loopMs;
      if (isWaiting) await (this.#nextBatch ??= this.#collect());
      isWaiting = false;
      const answer = await renew(request);
      answeredAtMs = performance.now();
      return answer;
    };
  }

  async #collect(): Promise<void> {
    await setTimeout(maxWaitMs);
    this.#nextBatch = undefined;
  }
}
