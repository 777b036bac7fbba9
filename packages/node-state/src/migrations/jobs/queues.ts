/** The machine of all job queues of a cluster. */
import type { EarlierCode } from "../earlier-code.ts";
import { jobLimits, QueueFull, requireText, requireWhole } from "./limits.ts";
import { newQueue, Steps, type Lease, type QueueContext, type Queues } from "./queue-state.ts";
import type { Stage, StoredJob, StoredQueue } from "./queue-state.ts";

interface JobName {
  readonly queue: string;
  readonly id: string;
}

interface JobSettings {
  readonly delayMs: number;
  readonly attempts: number;
  readonly backoffMs: number;
  readonly keepIdMs: number;
  readonly maxJobs: number;
  readonly maxBytes: number;
}

interface NewJob extends JobName, JobSettings {
  readonly data: string;
}

/** All that a worker has to say, so that it needs one command for many jobs. It also extends the lease. */
interface WorkerReport {
  readonly queue: string;
  /** From the last answer; 0 if the worker holds no jobs. */
  readonly lease: number;
  readonly timeoutMs: number;
  readonly completed: readonly string[];
  readonly failed: readonly (readonly [id: string, error: string])[];
  /** Jobs that the worker has not started. */
  readonly released: readonly string[];
  /** The number of further jobs that it wants. */
  readonly wanted: number;
}

type TakenJob = Readonly<Pick<StoredJob, "id" | "data" | "attempt">>;

interface Assignment {
  /** The worker's lease had expired: it has lost all its earlier jobs, and the reported outcomes do not count. */
  readonly isLost: boolean;
  /** 0 if the worker holds no jobs now. */
  readonly lease: number;
  readonly jobs: readonly TakenJob[];
  readonly hasWaiting: boolean;
}

export const queues = {
  name: "synod/queues",
  version: 1,
  initial: (): Queues => ({ byName: new Map(), jobs: 0, sizeBytes: 0 }),
  errors: { QueueFull },
  commands: {
    add,
    work,
    retry: (state: Queues, name: JobName, context: QueueContext) =>
      change(state, name, context, ["dead"], (steps, job) => {
        job.attempt = 0;
        steps.wake(job);
      }),
    remove: (state: Queues, name: JobName, context: QueueContext) =>
      change(state, name, context, ["delayed", "waiting", "dead"], (steps, job) => steps.remove(job)),
    // Timers run the following commands.
    wake: (state: Queues, name: JobName, context: QueueContext) =>
      change(state, name, context, ["delayed"], (steps, job) => steps.wake(job)),
    forget: (state: Queues, name: JobName, context: QueueContext) =>
      change(state, name, context, ["completed"], (steps, job) => steps.remove(job)),
    expire,
  },
} satisfies EarlierCode;

/** @throws RangeError */
function requireJobSettings({ delayMs, attempts, backoffMs, keepIdMs, maxJobs, maxBytes }: JobSettings): void {
  requireWhole("delayMs", delayMs, 0);
  requireWhole("attempts", attempts, 1, 1_000_000);
  requireWhole("backoffMs", backoffMs, 0);
  requireWhole("keepIdMs", keepIdMs, 0);
  requireWhole("maxJobs", maxJobs, 1, jobLimits.jobs);
  requireWhole("maxBytes", maxBytes, 1, jobLimits.sizeBytes);
}

/** Returns false for a duplicate. */
function add(state: Queues, input: NewJob, context: QueueContext): boolean {
  const { queue: name, id, data, delayMs, attempts, backoffMs, keepIdMs } = input;
  requireText("queue", name);
  requireText("id", id);
  requireText("data", data, jobLimits.dataBytes);
  requireJobSettings(input);
  const queue = state.byName.get(name) ?? newQueue(name);
  if (queue.jobs.has(id)) return false;
  requireRoom(state, queue, input);
  const job: StoredJob = { id, data, attempts, backoffMs, keepIdMs, attempt: 0, stage: "waiting", place: 0, error: "" };
  new Steps(state, queue, context).add(job, delayMs);
  return true;
}

function requireRoom(state: Queues, queue: StoredQueue, { id, data, maxJobs, maxBytes }: NewJob): void {
  const sizeBytes = id.length + data.length;
  let limit: string | undefined;
  if (queue.jobs.size >= maxJobs) limit = `it may have ${maxJobs} jobs (maxJobs)`;
  else if (queue.sizeBytes + sizeBytes > maxBytes) limit = `it may have ${maxBytes} bytes (maxBytes)`;
  else if (state.jobs >= jobLimits.jobs) limit = `all queues together may have ${jobLimits.jobs} jobs`;
  else if (state.sizeBytes + sizeBytes > jobLimits.sizeBytes)
    limit = `all queues together may have ${jobLimits.sizeBytes} bytes`;
  else if (queue.jobs.size === 0 && state.byName.size >= jobLimits.queues)
    limit = `only ${jobLimits.queues} queues may have jobs`;
  if (limit === undefined) return;
  const { dead, completed } = queue.counts;
  throw new QueueFull(
    `the queue ${queue.name} is full: ${limit}. Its ${dead} dead letters and ${completed} ids of completed jobs count, too. ` +
      "Add workers, remove dead letters, or lower keepIdMs",
  );
}

function work(state: Queues, report: WorkerReport, context: QueueContext): Assignment {
  requireWhole("timeoutMs", report.timeoutMs, 1);
  requireWhole("wanted", report.wanted, 0, jobLimits.pageJobs);
  const queue = state.byName.get(report.queue) ?? newQueue(report.queue);
  const steps = new Steps(state, queue, context);
  const held = queue.leases.get(report.lease);
  if (held !== undefined) {
    context.cancel(held.timer);
    queue.leases.delete(report.lease);
    settle(steps, held, report);
  }
  const lease = held ?? { timer: 0, ids: new Set() };
  const jobs = take(steps, lease, report.wanted);
  let number = 0;
  if (lease.ids.size > 0) {
    // A counter would give the same numbers again after a backup is restored, while their first workers still run.
    number = held === undefined ? 1 + Math.floor(context.random() * 2 ** 52) : report.lease;
    while (queue.leases.has(number)) number += 1;
    lease.timer = context.after(report.timeoutMs).expire({ queue: queue.name, lease: number });
    queue.leases.set(number, lease);
  }
  return { isLost: report.lease !== 0 && !held, lease: number, jobs, hasWaiting: queue.counts.waiting > 0 };
}

function settle(steps: Steps, { ids }: Lease, { completed, failed, released }: WorkerReport): void {
  const { jobs } = steps.queue;
  const end = (id: string, step: (job: StoredJob) => void): void => {
    const job = jobs.get(id);
    if (job !== undefined && ids.delete(id)) step(job);
  };
  for (const id of completed) end(id, (job) => steps.complete(job));
  for (const [id, error] of failed) end(id, (job) => steps.fail(job, String(error).slice(0, jobLimits.errorLength)));
  for (const id of released.toReversed()) end(id, (job) => steps.release(job));
}

function take(steps: Steps, { ids }: Lease, wanted: number): TakenJob[] {
  const taken: TakenJob[] = [];
  for (let sizeBytes = 0; taken.length < wanted && sizeBytes < jobLimits.pageBytes;) {
    const job = steps.take();
    if (job === undefined) break;
    const { id, data, attempt } = job;
    ids.add(id);
    taken.push({ id, data, attempt });
    sizeBytes += id.length + data.length;
  }
  return taken;
}

function expire(state: Queues, input: Pick<WorkerReport, "queue" | "lease">, context: QueueContext): void {
  const queue = state.byName.get(input.queue);
  const lease = queue?.leases.get(input.lease);
  if (queue === undefined || lease === undefined) return;
  queue.leases.delete(input.lease);
  context.cancel(lease.timer);
  const steps = new Steps(state, queue, context);
  for (const id of lease.ids) {
    const job = queue.jobs.get(id);
    if (job !== undefined) steps.fail(job, "its worker died, or did not reach the cluster within visibilityTimeoutMs");
  }
}

/** Changes a job if it is in one of these stages, and returns whether it was. */
function change(
  state: Queues,
  { queue: name, id }: JobName,
  context: QueueContext,
  stages: readonly Stage[],
  step: (steps: Steps, job: StoredJob) => void,
): boolean {
  const queue = state.byName.get(name);
  const job = queue?.jobs.get(id);
  if (queue === undefined || job === undefined || !stages.includes(job.stage)) return false;
  step(new Steps(state, queue, context), job);
  return true;
}
