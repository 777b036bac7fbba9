/** What programs can read about the jobs of a queue. */
import { pageByName, type NamePage, requireWhole } from "@synod/machines/internal";
import { jobLimits } from "./limits.ts";
import type { Line } from "./line.ts";
import { firstOf, newQueue, ownerOf, sizeOf } from "./queue-state.ts";
import type { QueueOwner, Queues, Stage, StoredJob, StoredQueue } from "./queue-state.ts";

export interface ListedJob extends Readonly<Pick<StoredJob, "id" | "data" | "stage" | "place" | "attempt">> {
  readonly error: string;
  readonly key: string | undefined;
}

export interface JobPageRequest {
  readonly queue: string;
  readonly stage: Exclude<Stage, "completed">;
  /** The `next` of the page before, or the `place` of a job; undefined for the first one. */
  readonly from?: number | undefined;
}

export interface JobPage {
  readonly jobs: readonly ListedJob[];
  /** The number of all jobs in this stage. */
  readonly total: number;
  /** Where the next page begins; undefined after the last one. */
  readonly next: number | undefined;
}

type Counts = Readonly<Record<"waiting" | "delayed" | "active" | "dead", number>>;

export interface QueueSummary extends Counts {
  readonly name: string;
  /** How long the next job has waited for a worker. Undefined if there is none, or an earlier release has stored it. */
  readonly oldestWaitingMs: number | undefined;
}

type Placed = readonly [place: number, job: StoredJob | undefined];

export function listed({ id, data, stage, place, attempt, error = "", turn }: StoredJob): ListedJob {
  return { id, data, stage, place, attempt, error, key: turn?.key };
}

export function countsOf({ counts: { blocked, waiting, delayed, active, dead } }: StoredQueue): Counts {
  // Metrics read a state of version 1, which has no blocked jobs, before a call has migrated it.
  return { waiting: waiting + (blocked || 0), delayed, active, dead };
}

export function summaryOf(queue: StoredQueue, nowMs: number): QueueSummary {
  const since = firstOf(queue, queue.waiting)?.waitsSince;
  return { name: queue.name, ...countsOf(queue), oldestWaitingMs: since === undefined ? undefined : nowMs - since };
}

/** The queues that have an owner are left out. */
export function summaries(
  { byName }: Queues,
  after: string,
  nowMs: number,
  owners: readonly QueueOwner[],
): NamePage<QueueSummary> {
  return pageByName(byName, after, (name, queue) =>
    ownerOf(owners, name) === undefined ? summaryOf(queue, nowMs) : undefined,
  );
}

export function page(state: Queues, { queue: name, stage, from = Number.MIN_SAFE_INTEGER }: JobPageRequest): JobPage {
  requireWhole("from", from, Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);
  const queue = state.byName.get(name) ?? newQueue(name);
  const total = queue.counts[stage];
  const jobs: ListedJob[] = [];
  let sizeBytes = 0;
  let positions = 0;
  for (const [place, job] of stage === "active" ? inLeases(queue, from) : inLine(queue, queue[stage], from)) {
    const isFull = jobs.length >= jobLimits.pageJobs || sizeBytes >= jobLimits.pageBytes;
    if (isFull || ++positions > jobLimits.pagePositions) return { jobs, total, next: place };
    if (job === undefined) continue;
    jobs.push(listed(job));
    sizeBytes += sizeOf(job);
  }
  return { jobs, total, next: undefined };
}

function* inLine({ jobs }: StoredQueue, { first, end, ids }: Line, from: number): Iterable<Placed> {
  for (let place = Math.max(from, first); place < end; place++) yield [place, jobs.get(ids.get(place) ?? "")];
}

/** Active jobs are few, and have no line, which would cost each job further writes. */
function inLeases({ jobs, leases }: StoredQueue, from: number): Iterable<Placed> {
  const active = [...leases.values()].flatMap(({ ids }) => [...ids].flatMap((id) => jobs.get(id) ?? []));
  const placed = active.map((job): Placed => [job.place, job]);
  return placed.filter(([place]) => place >= from).toSorted(([one], [other]) => one - other);
}
