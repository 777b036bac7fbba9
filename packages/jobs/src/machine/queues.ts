/** The machine of all job queues of a cluster. */
import { defineBuiltIn, QueueFull, requireText, requireWhole } from "@synod/machines/internal";
import { decodeData, sameAsData } from "./job-data.ts";
import { countsOf, listed, page, summaries } from "./job-lists.ts";
import { jobLimits } from "./limits.ts";
import { usualJobSettings as usual, type JobSettings, type NewJob } from "./new-job.ts";
import {
  firstOf,
  fromVersion1,
  newQueue,
  JobTransitions,
  type Lease,
  type QueueContext,
  type Queues,
} from "./queue-state.ts";
import type { QueueOwner, Stage, StoredJob, StoredQueue } from "./queue-state.ts";
import { isolationOf, limitOf } from "./suspicion.ts";

interface JobName {
  readonly queue: string;
  readonly id: string;
}

type LeaseName = Pick<WorkerReport, "queue" | "lease">;

/** All that a worker has to say, so that it needs one command for many jobs. It also extends the lease. */
export interface WorkerReport {
  readonly queue: string;
  /** From the last answer; 0 if the worker holds no jobs. */
  readonly lease: number;
  readonly timeoutMs: number;
  readonly completed: readonly string[];
  readonly failed: readonly (readonly [id: string, error: string, isFinal?: boolean])[];
  /** Jobs that the worker gives back for a reason that is not theirs. */
  readonly released: readonly string[];
  /** Jobs that it has given up because its process was blocked, which any of them may have done. */
  readonly lost: readonly string[];
  /** Jobs of a lease that has expired in an outage. Their worker is well, so they are no suspects. */
  readonly cleared: readonly string[];
  /** The number of further jobs that it wants. */
  readonly wanted: number;
}

export type TakenJob = Readonly<Pick<StoredJob, "id" | "data" | "output" | "attempt">> & {
  /** Names this taking of the job. No other has the same number, not even after a restore. */
  readonly hold: number;
};

/** What the schema of a worker has made of a job that was added without one. */
export interface StoredOutput extends JobName, Pick<TakenJob, "hold"> {
  readonly output: string;
}

export interface Assignment {
  /** The worker's lease had expired: it has lost all its earlier jobs, and the reported outcomes do not count. */
  readonly isLost: boolean;
  /** 0 if the worker holds no jobs now. */
  readonly lease: number;
  readonly jobs: readonly TakenJob[];
  readonly hasWaiting: boolean;
  /** The worker gets no further job for now, because a suspect must run with fewer others. */
  readonly isLimited: boolean;
}

/** For those who call it. An executor runs the definition that knows the owners of queues. */
export const queues = defineQueues([]);

export function defineQueues(owners: readonly QueueOwner[]) {
  return defineBuiltIn(import.meta, {
    name: "synod/queues",
    version: 5,
    migrate: (old: Queues, from) => (from === 1 ? fromVersion1(old) : old),
    initial: (): Queues => ({ byName: new Map(), jobs: 0, sizeBytes: 0 }),
    errors: { QueueFull },
    commands: {
      add,
      work: (state, report: WorkerReport, context: QueueContext) => work(state, report, context, owners),
      /** Whether the job is still active under this hold. It is a command, so that other machines can fence their writes with it. */
      holds,
      storeOutput,
      resetLosses: (state, name: JobName, context: QueueContext) =>
        change(state, name, context, ["active"], (transitions, job) => transitions.resetLosses(job)),
      retry: (state, name: JobName, context: QueueContext) =>
        change(state, name, context, ["dead"], (transitions, job) => {
          if (name.queue.startsWith(timerQueueOf(""))) return setTimerAgain(transitions, job, context);
          transitions.retry(job);
        }),
      remove: (state, name: JobName, context: QueueContext) =>
        change(state, name, context, ["blocked", "delayed", "waiting", "dead"], (transitions, job) =>
          transitions.remove(job),
        ),
      // Timers run the following commands.
      wake: (state, name: JobName, context: QueueContext) =>
        change(state, name, context, ["delayed"], (transitions, job) => transitions.wake(job)),
      forget: (state, name: JobName, context: QueueContext) =>
        change(state, name, context, ["completed"], (transitions, job) => transitions.remove(job)),
      expire: (state, lease: LeaseName, context: QueueContext) => expire(state, lease, context, owners),
      deadLetterTimer,
    },
    queries: {
      counts: (state, name: string) => countsOf(state.byName.get(name) ?? newQueue(name)),
      summaries: (state, after: string, { now }) => summaries(state, after, now, owners),
      hasWaiting: (state, name: string) => (state.byName.get(name)?.counts.waiting ?? 0) > 0,
      job(state, { queue, id }: JobName) {
        const job = state.byName.get(queue)?.jobs.get(id);
        return job && listed(job);
      },
      page,
    },
  });
}

/** @throws RangeError */
export function requireJobSettings({ delayMs, attempts, backoffMs, keepIdMs, maxJobs, maxBytes }: JobSettings): void {
  requireWhole("delayMs", delayMs, 0);
  requireWhole("attempts", attempts, 1, 1_000_000);
  requireWhole("backoffMs", backoffMs, 0);
  requireWhole("keepIdMs", keepIdMs, 0);
  requireWhole("maxJobs", maxJobs, 1, jobLimits.jobs);
  requireWhole("maxBytes", maxBytes, 1, jobLimits.sizeBytes);
}

/** Returns false for a duplicate. */
function add(state: Queues, input: NewJob, context: QueueContext): boolean {
  const { queue: name, id, key, data, output, maxJobs = usual.maxJobs, maxBytes = usual.maxBytes } = input;
  const {
    delayMs = usual.delayMs,
    attempts = usual.attempts,
    backoffMs = usual.backoffMs,
    keepIdMs = usual.keepIdMs,
  } = input;
  requireText("queue", name);
  requireText("id", id);
  if (key !== undefined) requireText("key", key);
  requireText("data", data, jobLimits.dataBytes);
  if (output !== undefined) requireOutput(output);
  const settings = { delayMs, attempts, backoffMs, keepIdMs, maxJobs, maxBytes };
  requireJobSettings(settings);
  const queue = state.byName.get(name) ?? newQueue(name);
  if (queue.jobs.has(id)) return false;
  requireRoom(state, queue, input, settings);
  const job: StoredJob = { id, data, attempt: 0, stage: "waiting", place: 0 };
  if (output !== undefined) job.output = output;
  if (attempts !== usual.attempts) job.attempts = attempts;
  if (backoffMs !== usual.backoffMs) job.backoffMs = backoffMs;
  if (keepIdMs !== usual.keepIdMs) job.keepIdMs = keepIdMs;
  if (key !== undefined) job.turn = { key, position: 0, dueMs: context.now + delayMs };
  new JobTransitions(state, queue, context).add(job, delayMs);
  return true;
}

function holds(state: Queues, { queue, id, hold }: JobName & Pick<TakenJob, "hold">): boolean {
  const job = state.byName.get(queue)?.jobs.get(id);
  return job?.stage === "active" && job.place === hold;
}

/** Returns false if the hold has ended. A full queue takes the output too, because it could otherwise never become empty. */
function storeOutput(state: Queues, input: StoredOutput, context: QueueContext): boolean {
  requireOutput(input.output);
  if (!holds(state, input)) return false;
  return change(state, input, context, ["active"], (transitions, job) => transitions.storeOutput(job, input.output));
}

function requireOutput(output: string): void {
  if (output !== sameAsData) requireText("output", output, jobLimits.dataBytes);
}

function requireRoom(
  state: Queues,
  queue: StoredQueue,
  { id, key = "", data, output = "" }: NewJob,
  { maxJobs, maxBytes }: JobSettings,
): void {
  const sizeBytes = id.length + key.length + data.length + output.length;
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

function work(state: Queues, report: WorkerReport, context: QueueContext, owners: readonly QueueOwner[]): Assignment {
  requireWhole("timeoutMs", report.timeoutMs, 1);
  requireWhole("wanted", report.wanted, 0, jobLimits.pageJobs);
  const queue = state.byName.get(report.queue) ?? newQueue(report.queue);
  const transitions = new JobTransitions(state, queue, context, owners);
  const held = queue.leases.get(report.lease);
  if (held !== undefined) {
    context.cancel(held.timer);
    queue.leases.delete(report.lease);
    settle(transitions, held, report);
  }
  for (const id of report.cleared) {
    const job = queue.jobs.get(id);
    if (job !== undefined) delete job.suspicion;
  }
  const lease = held ?? { timer: 0, ids: new Set() };
  const { jobs, isLimited } = take(transitions, lease, report.wanted, context.now);
  let number = 0;
  if (lease.ids.size > 0) {
    // A counter would give the same numbers again after a backup is restored, while their first workers still run.
    number = held === undefined ? 1 + Math.floor(context.random() * 2 ** 52) : report.lease;
    while (queue.leases.has(number)) number += 1;
    lease.timer = context.after(report.timeoutMs).expire({ queue: queue.name, lease: number });
    queue.leases.set(number, lease);
  }
  return { isLost: report.lease !== 0 && !held, lease: number, jobs, hasWaiting: queue.counts.waiting > 0, isLimited };
}

function settle(
  transitions: JobTransitions,
  { ids, isolations }: Lease,
  { completed, failed, released, lost }: WorkerReport,
): void {
  const { jobs } = transitions.queue;
  const together = ids.size;
  const end = (id: string, transition: (job: StoredJob) => void): void => {
    const job = jobs.get(id);
    if (job === undefined || !ids.delete(id)) return;
    isolations?.delete(id);
    transition(job);
  };
  for (const id of completed) end(id, (job) => transitions.complete(job));
  for (const [id, error, isFinal] of failed) {
    end(id, (job) => transitions.fail(job, String(error).slice(0, jobLimits.errorLength), isFinal));
  }
  for (const id of released.toReversed()) end(id, (job) => transitions.release(job));
  for (const id of lost.toReversed()) end(id, (job) => transitions.lose(job, together));
}

function take(
  transitions: JobTransitions,
  lease: Lease,
  wanted: number,
  nowMs: number,
): Pick<Assignment, "jobs" | "isLimited"> {
  const { ids } = lease;
  const jobs: TakenJob[] = [];
  let maxJobs = limitOf(lease.isolations?.values() ?? [], nowMs);
  for (let sizeBytes = 0; jobs.length < wanted && sizeBytes < jobLimits.pageBytes;) {
    const job = firstOf(transitions.queue, transitions.queue.waiting);
    if (job === undefined) break;
    const { id, data, output, suspicion } = job;
    // No job overtakes a suspect, so that some worker soon has room for it.
    if (ids.size >= Math.min(maxJobs, limitOf(suspicion ? [suspicion] : [], nowMs))) return { jobs, isLimited: true };
    const isolation = suspicion && isolationOf(suspicion, ids.size, nowMs);
    if (isolation !== undefined) {
      lease.isolations ??= new Map();
      lease.isolations.set(id, isolation);
      maxJobs = Math.min(maxJobs, isolation.maxJobs);
    }
    transitions.take(job);
    ids.add(id);
    const taken = { id, data, attempt: job.attempt, hold: job.place };
    jobs.push(output === undefined ? taken : { ...taken, output });
    sizeBytes += id.length + data.length + (output?.length ?? 0);
  }
  return { jobs, isLimited: false };
}

function expire(state: Queues, input: LeaseName, context: QueueContext, owners: readonly QueueOwner[]): void {
  const queue = state.byName.get(input.queue);
  const lease = queue?.leases.get(input.lease);
  if (queue === undefined || lease === undefined) return;
  queue.leases.delete(input.lease);
  context.cancel(lease.timer);
  const transitions = new JobTransitions(state, queue, context, owners);
  for (const id of [...lease.ids].toReversed()) {
    const job = queue.jobs.get(id);
    if (job !== undefined) transitions.lose(job, lease.ids.size);
  }
}

/** The queue whose dead letters are the failed timers of a machine. Their data have `command` and `input`. */
export function timerQueueOf(machine: string): string {
  return `synod/timers/${machine}`;
}

/** The executor calls this for a timer that has failed. */
function deadLetterTimer(
  state: Queues,
  timer: Readonly<Record<"machine" | "id" | "data" | "error", string>>,
  context: QueueContext,
): void {
  const name = timerQueueOf(timer.machine);
  const { data } = timer;
  requireText("data", data, Infinity);
  const transitions = new JobTransitions(state, state.byName.get(name) ?? newQueue(name), context);
  // A machine that was removed begins again with the same ids.
  let id = String(timer.id);
  while (transitions.queue.jobs.has(id)) id += "+";
  const job: StoredJob = { id, data, attempts: 1, attempt: 1, stage: "waiting", place: 0 };
  transitions.add(job, 0);
  transitions.fail(job, String(timer.error).slice(0, jobLimits.errorLength));
}

function setTimerAgain(transitions: JobTransitions, job: StoredJob, context: QueueContext): void {
  const { command, input } = Object(decodeData(job.data));
  const machine = transitions.queue.name.slice(timerQueueOf("").length);
  context.machineByName({ machine, version: 0 }).setTimer(command, input);
  transitions.remove(job);
}

/** Changes a job if it is in one of these stages, and returns whether it was. */
function change(
  state: Queues,
  { queue: name, id }: JobName,
  context: QueueContext,
  stages: readonly Stage[],
  transition: (transitions: JobTransitions, job: StoredJob) => void,
): boolean {
  const queue = state.byName.get(name);
  const job = queue?.jobs.get(id);
  if (queue === undefined || job === undefined || !stages.includes(job.stage)) return false;
  transition(new JobTransitions(state, queue, context), job);
  return true;
}
