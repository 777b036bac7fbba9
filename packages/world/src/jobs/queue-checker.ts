/**
 * Checks the promises of a queue from what programs see: calls of `add`, handlers and their signals, and the dead letters at the
 * end. It never looks into the machine.
 */
import type { FlowOptions } from "@synod/machines/internal";
import type { Report } from "../base/violation.ts";

/** A call of `add`. Its data is unique. Times are in simulated milliseconds. */
export interface Addition extends FlowOptions {
  readonly id: string;
  readonly data: string;
  readonly key: string | undefined;
  readonly delayMs: number;
  readonly attempts: number;
  readonly backoffMs: number;
  readonly calledAt: number;
  answeredAt?: number;
  outcome: "unknown" | "added" | "duplicate";
}

/** A call of a handler. */
export interface Handling {
  readonly id: string;
  readonly data: string;
  readonly attempt: number;
  readonly hold: number;
  readonly instance: number;
  readonly startedAt: number;
  readonly signal: AbortSignal;
  /** Whether it must have been told of a lost job. After a pause, its worker first tries to keep the job. */
  readonly mustKnow: () => boolean;
  /** Whether its process ran at the start. */
  readonly wasAwake: boolean;
  /** Whether its worker has given the job back, or another has taken it. */
  readonly hasLeft: () => boolean;
  ended?: { readonly hasFailed: boolean; readonly isFinal: boolean; readonly at: number };
  /** The worker has sent a command after the handler ended, and has got the answer. */
  isReported?: true;
}

/** Only the third loss in a row can cost an attempt. */
const lossesUntilCharge = 3;

export class QueueChecker {
  readonly #report: (message: string) => void;
  readonly #skewMs: number;
  readonly #jobs = new Map<string, { readonly added: Addition; readonly handlings: Handling[] }>();
  #losses = 0;

  /** @param skewMs the largest difference between the clocks of two nodes */
  constructor(report: Report, skewMs: number) {
    this.#report = (message) => report("queue", message);
    this.#skewMs = skewMs;
  }

  adds(added: Addition): void {
    this.#jobs.set(added.data, { added, handlings: [] });
  }

  flowOf(data: string): FlowOptions {
    return this.#jobs.get(data)?.added ?? {};
  }

  /** A worker may have lost a lease, also with jobs that it has never seen. */
  mayLose(): void {
    this.#losses += 1;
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
      const { ended, signal, mustKnow } = other;
      if (other.hold === handling.hold) this.#report(`${name} starts twice`);
      if (other.instance === handling.instance && other.attempt >= attempt && !other.hasLeft())
        this.#report(`${name} starts again on its instance, although no other has taken the job`);
      // A paused process may start a job that it has lost long ago, and is told afterwards.
      if (other.attempt > attempt || signal.aborted || !handling.wasAwake) continue;
      if (ended === undefined && mustKnow())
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
      this.#checkCharges(data, handlings, attempts);
      this.#checkTurn(added, handlings);
    }
    for (const { added } of this.#jobs.values()) {
      if (added.outcome !== "duplicate" || stored.has(added.id)) continue;
      this.#report(`${added.data} was refused as a duplicate, but no job had the id ${added.id}`);
    }
  }

  #checkEnd({ data, attempts }: Addition, handlings: readonly Handling[], deadAfter: number | undefined): void {
    const confirmed = handlings.filter(isConfirmed);
    const completed = confirmed.find(({ ended }) => ended?.hasFailed === false);
    const last = completed ?? confirmed.find(({ ended }) => ended?.isFinal);
    const ranAgain = last !== undefined && handlings.some((each) => each.wasAwake && each.startedAt > last.startedAt);
    if (ranAgain || (completed !== undefined && deadAfter !== undefined)) {
      const then = ranAgain ? "ran again" : "is a dead letter";
      this.#report(
        `${data} ${then}, although attempt ${last?.attempt} was its last and its worker was told of no loss`,
      );
    }
    const latest = Math.max(0, ...handlings.map(({ attempt }) => attempt));
    if (
      deadAfter === undefined &&
      !handlings.some(({ ended, attempt }) => ended?.hasFailed === false && attempt === latest)
    )
      this.#report(`${data} is lost: it has left the queue, but its last attempt did not succeed`);
    const isFinal = handlings.some(({ ended, attempt }) => ended?.isFinal && attempt === deadAfter);
    if (deadAfter !== undefined && deadAfter !== attempts && !isFinal)
      this.#report(`${data} is a dead letter after ${deadAfter} of ${attempts} attempts`);
  }

  /** An attempt is charged if it has failed, or if the job may have been lost alone after two earlier losses. */
  #checkCharges(data: string, handlings: readonly Handling[], deadAfter: number | undefined): void {
    const charged = deadAfter ?? Math.max(0, ...handlings.map(({ attempt }) => attempt - 1));
    for (let attempt = 1; attempt <= charged; attempt++) {
      if (handlings.some((each) => each.attempt === attempt && each.ended?.hasFailed)) continue;
      if (this.#losses < lossesUntilCharge)
        this.#report(`${data} is charged for attempt ${attempt}, which has not failed`);
    }
  }

  /** A job does not start before the jobs with its key that were added before it have ended for good. */
  #checkTurn({ data, key, calledAt }: Addition, handlings: readonly Handling[]): void {
    const startedAt = handlings[0]?.startedAt ?? Infinity;
    for (const { added, handlings: earlier } of this.#jobs.values()) {
      if (key === undefined || added.key !== key || (added.answeredAt ?? Infinity) >= calledAt) continue;
      if (earlier.some((each) => isConfirmed(each) && (each.ended?.at ?? 0) > startedAt))
        this.#report(`${data} starts before ${added.data} has ended, which has the same key and was added earlier`);
    }
  }
}

/** Whether the cluster has counted the outcome. */
function isConfirmed({ isReported, signal }: Handling): boolean {
  return isReported === true && !signal.aborted;
}
