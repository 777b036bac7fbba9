/** The tables of the queues, and what a job does in its line. It has the permit of its key until it is completed or dead, and others for one attempt. */
import { builtInTables, table, withColumns, type TablesOf } from "@synod/machines/internal";
import { leaseTables, type Lease, type Leases } from "../tasks/leases.ts";
import { limiterTables, type Limiters } from "../tasks/limiters.ts";
import { Line, lines, type LineContext } from "../tasks/line.ts";
import { backoffAfter, byStage, taskColumns, type Task } from "../tasks/task.ts";
import { hasRate, keyOf, ticketColumns, type Ticket } from "../tasks/ticket.ts";
import type { TakenTask } from "../tasks/work.ts";
import { contentBytes, contentOf, contents, storeContent, type JobContent, type WithContent } from "./job-content.ts";
import { defaultJobSettings, type JobSettings } from "./new-job.ts";

export interface StoredJob extends Task, WithContent {
  /** Each is missing if it is the default, and `keepIdMs` if it is 0. */
  attempts?: number;
  backoffMs?: number;
  keepIdMs?: number;
  /** Why its last attempt has failed. */
  error?: string | undefined;
  /** When its delay ends, if it has had to wait for its key. */
  dueAt?: number;
}

export const queueTables = builtInTables({
  jobs: withColumns(table<StoredJob>()({ key: ["queue", "id"], indexes: { byStage } }), [
    ...taskColumns,
    "data",
    "output",
    "attempts",
    "backoffMs",
    "keepIdMs",
    "error",
    "apartBytes",
    ...ticketColumns,
    "dueAt",
    "trace",
  ]),
  contents,
  lines,
  options: table<Partial<JobSettings> & { readonly queue: string }>()({ key: "queue" }),
  ...leaseTables,
  ...limiterTables,
});

export type QueueTables = TablesOf<typeof queueTables>;

export interface TakenJob extends TakenTask, Readonly<Pick<StoredJob, "data" | "output" | "attempt" | "trace">> {}

/** The command that has opened a queue. */
export interface JobHost {
  readonly tables: QueueTables;
  readonly context: LineContext;
  readonly leases: Leases;
  readonly limiters: Limiters;
}

export function sizeOf(job: Readonly<StoredJob>): number {
  const { id, error = "" } = job;
  return id.length + contentBytes(job) + error.length + (keyOf(job)?.length ?? 0);
}

export class JobLine extends Line<StoredJob, TakenJob> {
  /** The rank of a completed job is the time at which its id is forgotten. */
  protected readonly keepMs = 0;
  readonly #tables: QueueTables;
  readonly #context: LineContext;

  constructor({ tables, context, leases, limiters }: JobHost, name: string) {
    super(name, { tasks: tables.jobs, lines: tables.lines, leases, limiters, context });
    this.#tables = tables;
    this.#context = context;
  }

  override add(job: StoredJob): void {
    super.add(job);
    storeContent(this.#tables, job, job);
    this.row.sizeBytes += sizeOf(job);
  }

  /** Puts a job behind the others with its key. */
  join(job: StoredJob, dueAt: number): void {
    if (this.limiters.acquire(job, job, keyPermitsOf(job))) return this.enqueue(job, dueAt);
    this.move(job, "blocked");
    if (dueAt > this.#context.now) job.dueAt = dueAt;
  }

  /** A blocked job gets a permit. If it was lost, the result of its former worker still counts. @throws RangeError */
  goOn(id: string, grant: (ticket: Ticket) => void): void {
    const job = this.open(id);
    if (job === undefined) throw new RangeError(`the queue ${this.row.name} has no job ${id} that waits for a permit`);
    const { hold, dueAt = 0 } = job;
    grant(job);
    this.enqueue(job, dueAt);
    job.hold = hold;
  }

  handOut(job: StoredJob): { readonly taken: TakenJob; readonly sizeBytes: number } {
    const { id, attempt, hold, trace } = job;
    const { data, output } = this.contentOf(job);
    const taken: { -readonly [Name in keyof TakenJob]: TakenJob[Name] } = { id, data, attempt, hold };
    if (output !== undefined) taken.output = output;
    if (trace !== undefined) taken.trace = trace;
    if (hasRate(job)) taken.hasRate = true;
    return { taken, sizeBytes: sizeOf(job) };
  }

  /** A job that was lost goes on with the attempt that its rate has counted. */
  override keep(job: StoredJob, lease: Lease): void {
    if (job.stage !== "active") this.limiters.spend(job);
    super.keep(job, lease);
  }

  /** It may have begun, so its rate counts the next attempt, too. */
  override release(job: StoredJob): void {
    this.limiters.spend(job);
    super.release(job);
  }

  contentOf(job: StoredJob): Readonly<JobContent> {
    return contentOf(this.#tables, job);
  }

  setContent(job: StoredJob, content: JobContent): void {
    this.row.sizeBytes += contentBytes(content) - contentBytes(job);
    storeContent(this.#tables, job, content);
  }

  update(job: StoredJob, fields: Partial<Pick<StoredJob, "error" | "limits">>): void {
    this.row.sizeBytes -= sizeOf(job);
    Object.assign(job, fields);
    this.row.sizeBytes += sizeOf(job);
  }

  complete(job: StoredJob): void {
    const { keepIdMs = 0 } = job;
    if (keepIdMs === 0) return this.remove(job);
    this.clear(job);
    this.move(job, "completed", this.#context.now + keepIdMs);
    this.limiters.release(job);
    this.setContent(job, { data: "" });
    this.update(job, { error: undefined, limits: undefined });
  }

  fail(job: StoredJob, error: string, isFinal = false): void {
    const { now, random } = this.#context;
    const { attempt, attempts = defaultJobSettings.attempts, backoffMs = defaultJobSettings.backoffMs } = job;
    this.clear(job);
    this.update(job, { error });
    const isDead = attempt >= attempts || isFinal;
    this.limiters.release(job, isDead ? 0 : keyPermitsOf(job));
    if (isDead) return this.move(job, "dead");
    const pauseMs = backoffAfter(attempt, backoffMs, random);
    if (pauseMs === 0) this.offer(job);
    else this.move(job, "retrying", now + pauseMs);
  }

  /** Ends a backoff, or gives a dead job all its attempts again. */
  retry(job: StoredJob): void {
    if (job.stage === "retrying") return void this.offer(job);
    this.update(job, { error: undefined });
    job.attempt = 0;
    this.join(job, this.#context.now);
  }

  override remove(job: StoredJob): void {
    super.remove(job);
    this.row.sizeBytes -= sizeOf(job);
    storeContent(this.#tables, job, { data: "" });
  }

  protected endIfSpent(job: StoredJob): boolean {
    const isSpent = job.attempt >= (job.attempts ?? defaultJobSettings.attempts);
    if (isSpent) this.fail(job, "its process died, or stayed blocked, while it ran only this job");
    return isSpent;
  }

  protected forget(job: StoredJob): number {
    this.remove(job);
    return 0;
  }
}

function keyPermitsOf(job: StoredJob): number {
  return keyOf(job) === undefined ? 0 : 1;
}
