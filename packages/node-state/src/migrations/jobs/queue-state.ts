/**
 * The state of the queues, and the steps of a job:
 *
 *     add --> delayed --> waiting --> active --> completed --> forgotten
 *                ^           ^          |
 *                +-----------|----------+  failed or lost, with attempts left
 *                            +- dead <--+  without attempts left
 */
import type { CommandContext } from "../earlier-code.ts";
import { jobLimits } from "./limits.ts";
import { append, newLine, prepend, removeAt, type Line } from "./line.ts";

export type Stage = "delayed" | "waiting" | "active" | "dead" | "completed";

export interface StoredJob {
  readonly id: string;
  /** Replicas never decode it. It is a string, because a command would get a copy of bytes. */
  data: string;
  readonly attempts: number;
  readonly backoffMs: number;
  readonly keepIdMs: number;
  /** The number of attempts that have begun. */
  attempt: number;
  stage: Stage;
  /** Its position if it is waiting or dead, and its timer if it is delayed or completed. */
  place: number;
  /** Why it is dead; otherwise empty. */
  error: string;
}

/** The active jobs of one worker. They fail when the timer runs. */
export interface Lease {
  timer: number;
  readonly ids: Set<string>;
}

export interface StoredQueue {
  readonly name: string;
  readonly jobs: Map<string, StoredJob>;
  readonly counts: Record<Stage, number>;
  readonly waiting: Line;
  readonly dead: Line;
  readonly leases: Map<number, Lease>;
  sizeBytes: number;
}

export interface Queues {
  /** The queues that have jobs. */
  readonly byName: Map<string, StoredQueue>;
  jobs: number;
  sizeBytes: number;
}

export function newQueue(name: string): StoredQueue {
  const counts = { delayed: 0, waiting: 0, active: 0, dead: 0, completed: 0 };
  return { name, jobs: new Map(), counts, waiting: newLine(), dead: newLine(), leases: new Map(), sizeBytes: 0 };
}

export type QueueContext = CommandContext<"wake" | "forget" | "expire">;

/** Moves the jobs of one queue between their stages during one command, and keeps the counts and sizes right. */
export class Steps {
  readonly #all: Queues;
  readonly queue: StoredQueue;
  readonly #context: QueueContext;

  constructor(all: Queues, queue: StoredQueue, context: QueueContext) {
    this.#all = all;
    this.queue = queue;
    this.#context = context;
  }

  add(job: StoredJob, delayMs: number): void {
    this.#all.byName.set(this.queue.name, this.queue);
    this.queue.jobs.set(job.id, job);
    this.#all.jobs += 1;
    this.#grow(job.id.length + job.data.length);
    this.#enqueue(job, delayMs);
  }

  /** Begins an attempt of the first waiting job, if there is one. */
  take(): StoredJob | undefined {
    const { waiting, jobs } = this.queue;
    const job = jobs.get(waiting.ids.get(waiting.first) ?? "");
    if (job === undefined) return undefined;
    this.#leave(job);
    this.#enter(job, "active", 0);
    job.attempt += 1;
    return job;
  }

  /** Undoes `take`. */
  release(job: StoredJob): void {
    this.#leave(job);
    this.#enter(job, "waiting", prepend(this.queue.waiting, job.id));
    job.attempt -= 1;
  }

  complete(job: StoredJob): void {
    const { id, keepIdMs } = job;
    if (keepIdMs === 0) return this.remove(job);
    this.#leave(job);
    this.#grow(-job.data.length);
    job.data = "";
    this.#enter(job, "completed", this.#context.after(keepIdMs).forget({ queue: this.queue.name, id }));
  }

  fail(job: StoredJob, error: string): void {
    this.#leave(job);
    const { attempt, attempts, backoffMs } = job;
    if (attempt < attempts) {
      const doubled = Math.min(backoffMs * 2 ** Math.min(attempt - 1, 32), Math.max(backoffMs, jobLimits.backoffMs));
      // The jitter separates jobs that failed together, for example because one of them crashed their worker.
      return this.#enqueue(job, Math.floor(doubled * (1 + this.#context.random() / 2)));
    }
    job.error = error;
    this.#grow(error.length);
    this.#enter(job, "dead", append(this.queue.dead, job.id));
  }

  /** Lets a delayed or dead job wait for a worker. */
  wake(job: StoredJob): void {
    this.#leave(job);
    this.#grow(-job.error.length);
    job.error = "";
    this.#enqueue(job, 0);
  }

  remove(job: StoredJob): void {
    this.#leave(job);
    this.queue.jobs.delete(job.id);
    this.#all.jobs -= 1;
    this.#grow(-job.id.length - job.data.length - job.error.length);
    if (this.queue.jobs.size === 0) this.#all.byName.delete(this.queue.name);
  }

  #enqueue(job: StoredJob, delayMs: number): void {
    if (delayMs === 0) this.#enter(job, "waiting", append(this.queue.waiting, job.id));
    else this.#enter(job, "delayed", this.#context.after(delayMs).wake({ queue: this.queue.name, id: job.id }));
  }

  #enter(job: StoredJob, stage: Stage, place: number): void {
    job.stage = stage;
    job.place = place;
    this.queue.counts[stage] += 1;
  }

  #leave({ stage, place }: StoredJob): void {
    this.queue.counts[stage] -= 1;
    if (stage === "waiting" || stage === "dead") removeAt(this.queue[stage], place);
    else if (stage !== "active") this.#context.cancel(place);
  }

  #grow(sizeBytes: number): void {
    this.queue.sizeBytes += sizeBytes;
    this.#all.sizeBytes += sizeBytes;
  }
}
