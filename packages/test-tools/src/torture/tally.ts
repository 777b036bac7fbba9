/** Counts the clients' operations. */
import { createHistogram, type RecordableHistogram } from "node:perf_hooks";

const nanosecondsPerMs = 1e6;

export class Tally {
  readonly #latencies: RecordableHistogram = createHistogram({ lowest: 1, highest: 600e9, figures: 3 });
  #operations = 0;
  #answered = 0;
  #answeredAt = performance.now();
  #longestSilenceMs = 0;
  readonly #failures = new Map<string, number>();

  answered(tookMs: number): void {
    this.#operations += 1;
    this.#answered += 1;
    this.#latencies.record(Math.max(1, Math.round(tookMs * nanosecondsPerMs)));
    this.#longestSilenceMs = this.longestSilenceMs;
    this.#answeredAt = performance.now();
  }

  /** No client has asked since the last answer, so that time is no silence. */
  endRest(): void {
    this.#answeredAt = performance.now();
  }

  failed({ name }: Error): void {
    this.#operations += 1;
    this.#failures.set(name, (this.#failures.get(name) ?? 0) + 1);
  }

  get operations(): number {
    return this.#operations;
  }

  get answeredOperations(): number {
    return this.#answered;
  }

  /** The number of failed operations, by the name of the error. */
  get failures(): Readonly<Record<string, number>> {
    return Object.fromEntries(this.#failures);
  }

  /** The longest time in which no client got an answer, including the time since the last answer. */
  get longestSilenceMs(): number {
    return Math.max(this.#longestSilenceMs, performance.now() - this.#answeredAt);
  }

  latencyMs(percentile: number): number {
    return this.#answered === 0 ? 0 : Math.round(this.#latencies.percentile(percentile) / 1e5) / 10;
  }
}
