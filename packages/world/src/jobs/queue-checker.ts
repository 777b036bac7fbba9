/**
 * Checks the promises of a queue from what programs see: calls of `add`, handlers and their signals, and the dead letters at the
 * end. It never looks into the machine.
 */
import type { Report } from "../base/violation.ts";

/** A call of `add`. Its data is unique. Times are in simulated milliseconds. */
export interface Addition {
  readonly id: string;
  readonly data: string;
  readonly delayMs: number;
  readonly attempts: number;
  readonly backoffMs: number;
  readonly calledAt: number;
  outcome: "unknown" | "added" | "duplicate";
}

/** A call of a handler. */
export interface Handling {
  readonly id: string;
  readonly data: string;
  readonly attempt: number;
  readonly startedAt: number;
  readonly signal: AbortSignal;
  /** Whether its process runs, so that it can be told of a lost job. */
  readonly isAwake: () => boolean;
  ended?: { readonly hasFailed: boolean; readonly at: number };
  /** The worker has sent a command after the handler ended, and has got the answer. */
  isReported?: true;
}

export class QueueChecker {
  readonly #report: (message: string) => void;
  readonly #skewMs: number;
  readonly #jobs = new Map<string, { readonly added: Addition; readonly handlings: Handling[] }>();

  /** @param skewMs the largest difference between the clocks of two nodes */
  constructor(report: Report, skewMs: number) {
    this.#report = (message) => report("queue", message);
    this.#skewMs = skewMs;
  }

  adds(added: Addition): void {
    this.#jobs.set(added.data, { added, handlings: [] });
  }

  starts(handling: Handling): void {
    const { id, data, attempt, startedAt } = handling;
    const job = this.#jobs.get(data);
    const name = `attempt ${attempt} of ${data}`;
    if (job?.added.id !== id) return this.#report(`${name} starts with the id ${id}, but nobody has added it`);
    const { added, handlings } = job;
    if (attempt > added.attempts) this.#report(`${name} starts, but the job may have only ${added.attempts}`);
    if (startedAt + this.#skewMs < added.calledAt + added.delayMs) this.#report(`${name} starts before its delay`);
    for (const other of handlings) {
      const { ended, signal, isAwake } = other;
      if (other.attempt === attempt) this.#report(`${name} starts twice`);
      if (other.attempt >= attempt || signal.aborted) continue;
      if (ended === undefined && isAwake())
        this.#report(`${name} starts while attempt ${other.attempt} runs, whose signal has not fired`);
      const backoffMs = added.backoffMs * 2 ** (other.attempt - 1);
      if (ended?.hasFailed && other.isReported && startedAt + this.#skewMs < ended.at + backoffMs)
        this.#report(`${name} starts before the backoff of attempt ${other.attempt} has passed`);
    }
    handlings.push(handling);
  }

  /** @param dead the number of attempts of each dead letter, by its data. No other job is left in the queue. */
  finish(dead: ReadonlyMap<string, number>): void {
    const stored = new Map<string, string>();
    for (const [data, { added, handlings }] of this.#jobs) {
      const attempts = dead.get(data);
      if (added.outcome !== "added" && handlings.length === 0 && attempts === undefined) continue;
      if (added.outcome === "duplicate") this.#report(`${data} was refused as a duplicate, but was in the queue`);
      if (stored.has(added.id))
        this.#report(`${stored.get(added.id)} and ${data} were both added with the id ${added.id}`);
      stored.set(added.id, data);
      this.#checkEnd(added, handlings, attempts);
    }
    for (const { added } of this.#jobs.values()) {
      if (added.outcome !== "duplicate" || stored.has(added.id)) continue;
      this.#report(`${added.data} was refused as a duplicate, but no job had the id ${added.id}`);
    }
  }

  #checkEnd({ data, attempts }: Addition, handlings: readonly Handling[], deadAfter: number | undefined): void {
    const last = Math.max(0, ...handlings.map(({ attempt }) => attempt));
    const succeeded = handlings.filter(({ ended }) => ended?.hasFailed === false);
    const completed = succeeded.find(({ isReported, signal }) => isReported && !signal.aborted);
    if (completed !== undefined && (completed.attempt < last || deadAfter !== undefined)) {
      const then = deadAfter === undefined ? "ran again" : "is a dead letter";
      this.#report(
        `${data} ${then}, although attempt ${completed.attempt} was completed and its worker was told of no loss`,
      );
    }
    if (deadAfter === undefined && !succeeded.some(({ attempt }) => attempt === last))
      this.#report(`${data} is lost: it has left the queue, but its last attempt did not succeed`);
    if (deadAfter !== undefined && deadAfter !== attempts)
      this.#report(`${data} is a dead letter after ${deadAfter} of ${attempts} attempts`);
  }
}
