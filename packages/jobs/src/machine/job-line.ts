/** The tables of the queues, and what a job does in its line. It is blocked while an earlier one with its key is neither completed nor dead. */
import { builtInTables, table, withColumns, type TablesOf } from "@synod/machines/internal";
import { Leases, leaseTables } from "../tasks/leases.ts";
import { Line, lines, type LineContext } from "../tasks/line.ts";
import { backoffAfter, byStage, taskColumns, type Task } from "../tasks/task.ts";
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
  /** Only for a job with a key: its turn among those with that key, and when its delay ends. */
  key?: string | undefined;
  turn?: number;
  dueAt?: number;
}

/** A job with a key that is neither completed nor dead. */
export interface Turn {
  readonly queue: string;
  readonly key: string;
  readonly turn: number;
  readonly id: string;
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
    "key",
    "turn",
    "dueAt",
    "apartBytes",
  ]),
  contents,
  lines,
  turns: table<Turn>()({ key: ["queue", "key", "turn"] }),
  options: table<Partial<JobSettings> & { readonly queue: string }>()({ key: "queue" }),
  ...leaseTables,
});

export type QueueTables = TablesOf<typeof queueTables>;

export interface TakenJob extends TakenTask, Readonly<Pick<StoredJob, "data" | "output" | "attempt">> {}

export function sizeOf(job: Readonly<StoredJob>): number {
  const { id, error = "", key = "" } = job;
  return id.length + contentBytes(job) + error.length + key.length;
}

export class JobLine extends Line<StoredJob, TakenJob> {
  /** The rank of a completed job is the time at which its id is forgotten. */
  protected readonly keepMs = 0;
  readonly #tables: QueueTables;
  readonly #context: LineContext;

  constructor(tables: QueueTables, name: string, context: LineContext, leases = new Leases(tables, context)) {
    super(name, { tasks: tables.jobs, lines: tables.lines, leases, context });
    this.#tables = tables;
    this.#context = context;
  }

  /** Runs `change`, and stores what it has done. */
  static with<Result>(
    tables: QueueTables,
    name: string,
    context: LineContext,
    change: (line: JobLine) => Result,
  ): Result {
    const line = new JobLine(tables, name, context);
    const result = change(line);
    line.save();
    line.leases.save();
    return result;
  }

  override add(job: StoredJob): void {
    super.add(job);
    storeContent(this.#tables, job, job);
    this.row.sizeBytes += sizeOf(job);
  }

  /** Puts a job behind the others with its key. */
  join(job: StoredJob, dueAt: number): void {
    const { queue, id, key } = job;
    if (key === undefined) return this.enqueue(job, dueAt);
    const isFirst = this.#firstWith(key) === undefined;
    if (isFirst) this.enqueue(job, dueAt);
    else this.move(job, "blocked");
    job.turn = job.place;
    job.dueAt = dueAt;
    this.#tables.turns.insert({ queue, key, turn: job.turn, id });
  }

  handOut(job: StoredJob): { readonly taken: TakenJob; readonly sizeBytes: number } {
    const { id, attempt, hold } = job;
    const { data, output } = this.contentOf(job);
    const taken = output === undefined ? { id, data, attempt, hold } : { id, data, attempt, hold, output };
    return { taken, sizeBytes: sizeOf(job) };
  }

  contentOf(job: StoredJob): Readonly<JobContent> {
    return contentOf(this.#tables, job);
  }

  setContent(job: StoredJob, content: JobContent): void {
    this.row.sizeBytes += contentBytes(content) - contentBytes(job);
    storeContent(this.#tables, job, content);
  }

  update(job: StoredJob, fields: Partial<Pick<StoredJob, "error" | "key">>): void {
    this.row.sizeBytes -= sizeOf(job);
    Object.assign(job, fields);
    this.row.sizeBytes += sizeOf(job);
  }

  complete(job: StoredJob): void {
    const { keepIdMs = 0 } = job;
    if (keepIdMs === 0) return this.remove(job);
    this.clear(job);
    this.move(job, "completed", this.#context.now + keepIdMs);
    this.#passTurn(job);
    this.setContent(job, { data: "" });
    this.update(job, { error: undefined, key: undefined });
  }

  fail(job: StoredJob, error: string, isFinal = false): void {
    const { now, random } = this.#context;
    const { attempt, attempts = defaultJobSettings.attempts, backoffMs = defaultJobSettings.backoffMs } = job;
    this.clear(job);
    this.update(job, { error });
    if (attempt < attempts && !isFinal) return this.enqueue(job, now + backoffAfter(attempt, backoffMs, random));
    this.move(job, "dead");
    this.#passTurn(job);
  }

  /** Gives a dead job all its attempts again. */
  retry(job: StoredJob): void {
    this.update(job, { error: undefined });
    job.attempt = 0;
    this.join(job, this.#context.now);
  }

  override remove(job: StoredJob): void {
    super.remove(job);
    this.row.sizeBytes -= sizeOf(job);
    storeContent(this.#tables, job, { data: "" });
    if (job.stage !== "dead") this.#passTurn(job);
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

  #passTurn({ queue, key, turn = 0 }: StoredJob): void {
    if (key === undefined) return;
    this.#tables.turns.delete([queue, key, turn]);
    const first = this.#firstWith(key);
    const next = first === undefined ? undefined : this.open(first.id);
    if (next?.stage === "blocked") this.enqueue(next, next.dueAt ?? 0);
  }

  #firstWith(key: string): Turn | undefined {
    return this.#tables.turns.rows([this.row.name, key]).next().value;
  }
}
