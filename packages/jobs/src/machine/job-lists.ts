/** What programs can read about the jobs of a queue. */
import { pageByName, type NamePage } from "@synod/machines/internal";
import { jobLimits } from "../limits.ts";
import { newLine, type LineRow } from "../tasks/line.ts";
import type { Stage, TaskTable } from "../tasks/task.ts";
import { awaitedLimitOf, keyOf, type AwaitedLimit } from "../tasks/ticket.ts";
import { contentOf } from "./job-content.ts";
import { sizeOf, type QueueTables, type StoredJob } from "./job-line.ts";

/** The rank and place of a job in its stage. */
export type JobPosition = readonly [rank: number, place: number];

export interface ListedJob extends Readonly<Pick<StoredJob, "id" | "data" | "stage" | "attempt">> {
  readonly position: JobPosition;
  readonly error: string;
  readonly key: string | undefined;
  readonly limit: AwaitedLimit | undefined;
}

export interface JobPageRequest {
  readonly queue: string;
  readonly stage: Exclude<Stage, "completed">;
  /** The `next` of the page before, or the position of a job; undefined for the first one. */
  readonly from?: JobPosition | undefined;
}

export interface JobPage {
  readonly jobs: readonly ListedJob[];
  /** The number of all jobs in this stage. */
  readonly total: number;
  /** Where the next page begins; undefined after the last one. */
  readonly next: JobPosition | undefined;
}

type Counts = Readonly<Record<"waiting" | "delayed" | "active" | "dead", number>>;

export interface QueueSummary extends Counts {
  readonly name: string;
  /** How long the next job has waited for a worker. Undefined if there is none. */
  readonly oldestWaitingMs: number | undefined;
  /** The delayed jobs that have failed. */
  readonly retrying: number;
  /** The jobs that are ready, if the queue has no worker. */
  readonly unserved: number;
}

/** An idle worker takes a task at once, so after this time there is none. */
const unservedMs = 10_000;

export function listed(tables: QueueTables, job: Readonly<StoredJob>): ListedJob {
  const { id, stage, rank, place, attempt, error = "" } = job;
  const { data } = contentOf(tables, job);
  return { id, data, stage, position: [rank, place], attempt, error, key: keyOf(job), limit: awaitedLimitOf(job) };
}

export function countsOf({ blocked, waiting, delayed, retrying, active, dead }: Readonly<LineRow>): Counts {
  return { waiting: waiting + blocked, delayed: delayed + retrying, active, dead };
}

export function oldestWaitingMs(
  tasks: Pick<TaskTable, "byStage">,
  line: Readonly<LineRow>,
  nowMs: number,
): number | undefined {
  const first = line.waiting === 0 ? undefined : tasks.byStage.rows([line.name, "waiting"]).next().value;
  return first && nowMs - first.since;
}

/** The number of waiting tasks if no worker takes them, and otherwise 0. */
export function unservedOf(tasks: Pick<TaskTable, "byStage">, line: Readonly<LineRow>, nowMs: number): number {
  if (line.active > 0 || nowMs - line.servedAt < unservedMs) return 0;
  return (oldestWaitingMs(tasks, line, nowMs) ?? 0) < unservedMs ? 0 : line.waiting;
}

export function summaryOf({ jobs }: QueueTables, line: Readonly<LineRow>, nowMs: number): QueueSummary {
  const { name, retrying } = line;
  const unserved = unservedOf(jobs, line, nowMs);
  return { name, ...countsOf(line), oldestWaitingMs: oldestWaitingMs(jobs, line, nowMs), retrying, unserved };
}

export function summaries(
  tables: QueueTables,
  after: string,
  { now }: { readonly now: number },
): NamePage<QueueSummary> {
  return pageByName(tables.lines, after, (line) => summaryOf(tables, line, now));
}

export function page(tables: QueueTables, { queue, stage, from }: JobPageRequest): JobPage {
  const total = (tables.lines.get(queue) ?? newLine(queue))[stage];
  const jobs: ListedJob[] = [];
  let sizeBytes = 0;
  for (const job of tables.jobs.byStage.rows([queue, stage], { from })) {
    if (jobs.length >= jobLimits.pageJobs || sizeBytes >= jobLimits.pageBytes)
      return { jobs, total, next: [job.rank, job.place] };
    jobs.push(listed(tables, job));
    sizeBytes += sizeOf(job);
  }
  return { jobs, total, next: undefined };
}
