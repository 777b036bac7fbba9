/**
 * The state of the queues, and the stages of a job:
 *
 *     add --> blocked --> delayed --> waiting --> active --> completed --> forgotten
 *                            ^         ^   ^        |
 *                            |         |   +--------+  released or lost
 *                            +---------|------------+  failed, with attempts left
 *                                      +--- dead <--+  without attempts left
 *
 * A job is blocked while an earlier one with its key is neither completed nor dead.
 */
import type { BuiltInContext } from "@synod/machines/internal";
import { jobLimits } from "./limits.ts";
import { append, newLine, prepend, removeAt, type Line } from "./line.ts";
import { usualJobSettings as usual } from "./new-job.ts";
import { afterLoss, isGuilty, type Isolation, type Suspicion } from "./suspicion.ts";

export type Stage = "blocked" | "delayed" | "waiting" | "active" | "dead" | "completed";

export interface StoredJob {
  readonly id: string;
  /** Only workers decode it. It is a string, because a command would get a copy of bytes. */
  data: string;
  /** What a schema has made of the data, or `sameAsData`. Missing until a schema has checked them. */
  output?: string;
  /** Each is missing if it is the usual one. Versions before 4 stored all. */
  attempts?: number;
  backoffMs?: number;
  keepIdMs?: number;
  /** The number of attempts that have failed, and the one that is active. */
  attempt: number;
  stage: Stage;
  /** Its hold if it is active, and otherwise its position in the line of its stage. */
  place: number;
  /** When it last began to wait for a worker, in milliseconds since 1970. Versions before 3 did not store that. */
  waitsSince?: number;
  /** Set while it is delayed or completed. */
  timer?: number;
  /** Why its last attempt has failed, if it is dead; otherwise empty or missing. */
  error?: string;
  /** Only for a job with a key: its position in the line of that key, and when its delay ends. */
  turn?: { readonly key: string; position: number; readonly dueMs: number };
  /** Only for a job that was lost, and has not ended since. */
  suspicion?: Suspicion;
}

/** The active jobs of one worker. They are lost when the timer runs. */
export interface Lease {
  timer: number;
  readonly ids: Set<string>;
  /** Those of its suspects, by their ids. */
  isolations?: Map<string, Isolation>;
}

export interface StoredQueue {
  readonly name: string;
  readonly jobs: Map<string, StoredJob>;
  readonly counts: Record<Stage, number>;
  readonly blocked: Line;
  readonly delayed: Line;
  readonly waiting: Line;
  readonly dead: Line;
  /** The jobs of each key that are neither completed nor dead. All but the first are blocked. */
  readonly keys: Map<string, Line>;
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
  const counts = { blocked: 0, delayed: 0, waiting: 0, active: 0, dead: 0, completed: 0 };
  const lines = { blocked: newLine(), delayed: newLine(), waiting: newLine(), dead: newLine() };
  return { name, jobs: new Map(), counts, ...lines, keys: new Map(), leases: new Map(), sizeBytes: 0 };
}

/** Version 1 had no keys, and kept the timer of a job as its place. */
export function fromVersion1(old: Queues): Queues {
  for (const [name, stored] of old.byName) {
    const empty = newQueue(name);
    const queue = { ...empty, ...stored, counts: { ...empty.counts, ...stored.counts } };
    for (const job of queue.jobs.values()) {
      if (job.stage === "delayed" || job.stage === "completed") job.timer = job.place;
      if (job.stage === "delayed") job.place = append(queue.delayed, job.id);
    }
    old.byName.set(name, queue);
  }
  return old;
}

/** A built-in machine that keeps work of its own in queues. Lists leave these queues out. */
export interface QueueOwner {
  /** The names of its queues begin with this. */
  readonly prefix: string;
  readonly machine: string;
  /** Its command that gets the `queue`, `id` and `data` of each new dead letter. */
  readonly command: string;
}

export function ownerOf(owners: readonly QueueOwner[], queue: string): QueueOwner | undefined {
  return owners.find(({ prefix }) => queue.startsWith(prefix));
}

export function firstOf({ jobs }: StoredQueue, line: Line): StoredJob | undefined {
  return jobs.get(line.ids.get(line.first) ?? "");
}

export function sizeOf({ id, data, output = "", error = "", turn }: StoredJob): number {
  return id.length + data.length + output.length + error.length + (turn?.key.length ?? 0);
}

export type QueueContext = BuiltInContext<"wake" | "forget" | "expire">;

/** Moves the jobs of one queue between their stages during one command, and keeps the counts and sizes right. */
export class JobTransitions {
  readonly #all: Queues;
  readonly queue: StoredQueue;
  readonly #context: QueueContext;
  readonly #owners: readonly QueueOwner[];

  /** @param owners needed by commands in which a job of theirs may fail */
  constructor(all: Queues, queue: StoredQueue, context: QueueContext, owners: readonly QueueOwner[] = []) {
    this.#all = all;
    this.queue = queue;
    this.#context = context;
    this.#owners = owners;
  }

  add(job: StoredJob, delayMs: number): void {
    if (this.queue.jobs.size === 0) this.#all.byName.set(this.queue.name, this.queue);
    this.queue.jobs.set(job.id, job);
    this.#all.jobs += 1;
    this.#grow(sizeOf(job));
    this.#join(job, delayMs);
  }

  /** Begins an attempt of a waiting job. */
  take(job: StoredJob): void {
    this.#leave(job);
    // A counter would give the same holds again after a backup is restored.
    this.#enter(job, "active", 1 + Math.floor(this.#context.random() * 2 ** 52));
    job.attempt += 1;
  }

  /** Undoes `take`. */
  release(job: StoredJob): void {
    this.#leave(job);
    this.#enter(job, "waiting", prepend(this.queue.waiting, job.id));
    job.attempt -= 1;
  }

  /** @param together the number of jobs that its worker had */
  lose(job: StoredJob, together: number): void {
    const isCharged = isGuilty(job.suspicion, together);
    if (isCharged && job.attempt >= (job.attempts ?? usual.attempts)) {
      return this.fail(job, "its worker died, or was blocked for visibilityTimeoutMs, while it ran only this job");
    }
    job.suspicion = afterLoss(job.suspicion, together, this.#context.now);
    // The timeout was pause enough.
    this.release(job);
    if (isCharged) job.attempt += 1;
  }

  /** Forgets the losses of an active job that has shown progress since. */
  resetLosses(job: StoredJob): void {
    delete job.suspicion;
    job.attempt = 1;
  }

  storeOutput(job: StoredJob, output: string): void {
    this.#grow(output.length - (job.output?.length ?? 0));
    job.output = output;
  }

  complete(job: StoredJob): void {
    const { id, keepIdMs = usual.keepIdMs } = job;
    if (keepIdMs === 0) return this.remove(job);
    this.#leave(job);
    this.#passTurn(job);
    this.#grow(id.length - sizeOf(job));
    job.data = "";
    delete job.output;
    delete job.turn;
    delete job.suspicion;
    job.timer = this.#context.after(keepIdMs).forget({ queue: this.queue.name, id });
    this.#enter(job, "completed", 0);
  }

  fail(job: StoredJob, error: string, isFinal = false): void {
    this.#leave(job);
    delete job.suspicion;
    const { attempt, attempts = usual.attempts, backoffMs = usual.backoffMs } = job;
    if (attempt < attempts && !isFinal) {
      const doubled = Math.min(backoffMs * 2 ** Math.min(attempt - 1, 32), Math.max(backoffMs, jobLimits.backoffMs));
      // The jitter separates jobs that failed together.
      return this.#enqueue(job, Math.floor(doubled * (1 + this.#context.random() / 2)));
    }
    this.#passTurn(job);
    job.error = error;
    this.#grow(error.length);
    this.#enter(job, "dead", append(this.queue.dead, job.id));
    const owner = ownerOf(this.#owners, this.queue.name);
    if (owner === undefined) return;
    const letter = { queue: this.queue.name, id: job.id, data: job.data };
    this.#context.machineByName({ machine: owner.machine, version: 0 }).setTimer(owner.command, letter);
  }

  /** Lets a delayed job wait for a worker. */
  wake(job: StoredJob): void {
    this.#leave(job);
    this.#enqueue(job, 0);
  }

  /** Gives a dead job all its attempts again, behind the other jobs of its key. */
  retry(job: StoredJob): void {
    this.#leave(job);
    this.#grow(-(job.error?.length ?? 0));
    delete job.error;
    job.attempt = 0;
    this.#join(job, 0);
  }

  remove(job: StoredJob): void {
    this.#leave(job);
    if (job.stage !== "dead") this.#passTurn(job);
    this.queue.jobs.delete(job.id);
    this.#all.jobs -= 1;
    this.#grow(-sizeOf(job));
    if (this.queue.jobs.size === 0) this.#all.byName.delete(this.queue.name);
  }

  #join(job: StoredJob, delayMs: number): void {
    const { turn, id } = job;
    if (turn === undefined) return this.#enqueue(job, delayMs);
    const { keys, blocked } = this.queue;
    const earlier = keys.get(turn.key);
    const line = earlier ?? newLine();
    turn.position = append(line, id);
    if (earlier !== undefined) return this.#enter(job, "blocked", append(blocked, id));
    keys.set(turn.key, line);
    this.#enqueue(job, delayMs);
  }

  /** Takes a job out of the line of its key, and unblocks the one that is then the first. */
  #passTurn({ turn }: StoredJob): void {
    const line = turn && this.queue.keys.get(turn.key);
    if (turn === undefined || line === undefined) return;
    removeAt(line, turn.position);
    const next = firstOf(this.queue, line);
    if (next === undefined) this.queue.keys.delete(turn.key);
    if (next?.stage !== "blocked") return;
    this.#leave(next);
    this.#enqueue(next, Math.max(0, Math.ceil((next.turn?.dueMs ?? 0) - this.#context.now)));
  }

  #enqueue(job: StoredJob, delayMs: number): void {
    if (delayMs === 0) {
      job.waitsSince = this.#context.now;
      return this.#enter(job, "waiting", append(this.queue.waiting, job.id));
    }
    job.timer = this.#context.after(delayMs).wake({ queue: this.queue.name, id: job.id });
    this.#enter(job, "delayed", append(this.queue.delayed, job.id));
  }

  #enter(job: StoredJob, stage: Stage, place: number): void {
    job.stage = stage;
    job.place = place;
    this.queue.counts[stage] += 1;
  }

  #leave(job: StoredJob): void {
    const { stage, place, timer } = job;
    this.queue.counts[stage] -= 1;
    if (stage !== "active" && stage !== "completed") removeAt(this.queue[stage], place);
    if (timer === undefined) return;
    this.#context.cancel(timer);
    delete job.timer;
  }

  #grow(sizeBytes: number): void {
    this.queue.sizeBytes += sizeBytes;
    this.#all.sizeBytes += sizeBytes;
  }
}
