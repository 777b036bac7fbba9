/** How workers take tasks and give them back, and what happens when they fall silent. */
import { requireWhole } from "@synod/machines/internal";
import { jobLimits } from "../limits.ts";
import type { Lease, LeaseName, Leases, Worker } from "./leases.ts";
import type { Line } from "./line.ts";
import type { Task } from "./task.ts";

/**
 * `released` is for a reason that is not the task's. `kept` is for one that still runs, but whose lease may have expired. `begun` is for
 * one with a rate, which counts from then.
 */
export type TaskOutcome = "completed" | "failed" | "released" | "kept" | "begun";
export type TaskNews = readonly [id: string, hold: number, outcome: TaskOutcome, error?: string, isFinal?: boolean];

/** All that a worker has to say, so that it needs one command for many tasks. It also renews the lease. */
export interface WorkerReport extends Worker {
  readonly queue: string;
  /** The term that covers its running tasks as far as it knows, or 0. */
  readonly term: number;
  readonly news: readonly TaskNews[];
  /** Its former leases, which may cover tasks that it does not know. */
  readonly abandoned?: readonly number[] | undefined;
  /** Whether its process was blocked since the last renewal, which any of its tasks may have done. */
  readonly wasBlocked: boolean;
  /** The number of further tasks that it wants. */
  readonly wanted: number;
}

export interface TakenTask {
  readonly id: string;
  readonly hold: number;
  /** Whether the machine must hear when it has begun. */
  readonly hasRate?: boolean;
}

export interface Assignment<Taken = TakenTask> {
  readonly term: number;
  /** The holds in the news that have ended before. */
  readonly gone: readonly number[];
  readonly tasks: readonly Taken[];
  readonly hasWaiting: boolean;
  /** The worker gets no further task for now, because a suspect must run with fewer others. */
  readonly isLimited: boolean;
}

/** @param end ends the attempt of a task that has completed or failed */
export function work<Row extends Task, Taken>(
  line: Line<Row, Taken>,
  report: WorkerReport,
  end: (task: Row, news: TaskNews) => void,
): Assignment<Taken> {
  requireWhole("wanted", report.wanted, 0, jobLimits.pageJobs);
  const lease = line.leases.renew(report, line.row.name);
  for (const id of report.abandoned ?? []) line.leases.abandon(id);
  const gone: number[] = [];
  const released: Row[] = [];
  for (const news of report.news) {
    const [id, hold, outcome] = news;
    const task = line.open(id);
    if (task === undefined || task.hold !== hold || hold === 0) {
      gone.push(hold);
      // Its worker was only cut off, so the task has not killed it.
      if (task !== undefined && !report.wasBlocked) line.clear(task);
    } else if (outcome === "kept") line.keep(task, lease);
    else if (outcome === "begun") {
      // A task that was lost has spent its permit then.
      if (task.stage === "active") line.limiters.spend(task);
    } else {
      line.regain(task);
      if (outcome !== "released") end(task, news);
      else released.push(task);
    }
  }
  for (const task of released.toReversed()) if (task.hold !== 0) line.release(task);
  line.limiters.admit();
  // After an expiry, the worker would get its own running tasks a second time.
  const hasExpired = report.term !== 0 && report.term !== lease.term;
  const { tasks, isLimited } = take(line, lease, hasExpired ? 0 : report.wanted);
  return { term: lease.term, gone, tasks, hasWaiting: line.row.waiting > 0, isLimited };
}

function take<Row extends Task, Taken>(
  line: Line<Row, Taken>,
  lease: Lease,
  wanted: number,
): Pick<Assignment<Taken>, "tasks" | "isLimited"> {
  const tasks: Taken[] = [];
  let answerBytes = 0;
  for (const task of wanted === 0 ? [] : line.inStage("waiting")) {
    // No task overtakes a suspect, so that some instance soon has room for it.
    if (!line.take(task, lease)) return { tasks, isLimited: true };
    const { taken, sizeBytes } = line.handOut(task);
    tasks.push(taken);
    answerBytes += sizeBytes;
    if (tasks.length === wanted || answerBytes >= jobLimits.pageBytes || line.row.waiting === 0) break;
  }
  return { tasks, isLimited: false };
}

/** The timer of a lease. If that has expired, its tasks wait for the next worker. */
export function checkLease<Row extends Task>(
  leases: Leases,
  name: LeaseName,
  lineOf: (queue: string) => Line<Row>,
): void {
  const lease = leases.open(name.lease);
  if (lease?.term !== name.term || !leases.check(lease)) return;
  if (lease.tasks > 0) {
    const line = lineOf(lease.queue);
    const together = leases.tasksOf(lease.instance);
    for (const task of [...line.inStage("active", lease.lease)].toReversed()) line.lose(task, lease, together);
  }
  leases.remove(lease);
}
