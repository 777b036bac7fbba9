/**
 * A task is what workers take: a job, or a run. Its row says where it stands, and one index sorts the tasks of each stage.
 *
 *     blocked <-> delayed --> waiting --> active --> completed --> forgotten
 *                    ^         ^   ^        |
 *                    |         |   +--------+  released or lost
 *                    +---------|------------+  it goes on later; a job that has failed is retrying
 *                              +--- dead <--+  it needs an operator
 */
import type { Table, TableDefinition } from "@synod/machines/internal";
import { jobLimits } from "../limits.ts";
import type { Suspicion } from "./suspicion.ts";
import type { Ticket } from "./ticket.ts";

export type Stage = "blocked" | "delayed" | "retrying" | "waiting" | "active" | "dead" | "completed";

/** Times are in milliseconds since 1970. */
export interface Task extends Ticket {
  /** The name of its queue or workflow. */
  readonly queue: string;
  readonly id: string;
  stage: Stage;
  /**
   * When it is due if it is delayed or retrying, the opposite of its priority if it is waiting, its lease if it is active, and the time from which
   * it is kept if it is completed. Otherwise 0.
   */
  rank: number;
  /** Sorts the tasks of one rank. */
  place: number;
  /** When it entered its stage. */
  since: number;
  /**
   * Names the last time that a worker took it, or is 0. It stays when the lease expires, so that this worker's result counts until
   * another takes the task. It is random, because a counter would give the same holds again after a restore.
   */
  hold: number;
  /** The number of attempts that have failed, and the one that is active. */
  attempt: number;
  /** Only for a task that was lost, and has not got on since. */
  suspicion?: Suspicion | undefined;
  /** The span of OpenTelemetry that its attempts continue. */
  trace?: string | undefined;
}

export const byStage = ["queue", "stage", "rank", "place"] as const;

export const taskColumns = ["queue", "id", "stage", "rank", "place", "since", "hold", "attempt", "suspicion"] as const;

export type TaskTable<Row extends Task = Task> = Table<
  TableDefinition<
    Row,
    Row,
    { readonly key: readonly ["queue", "id"]; readonly indexes: { readonly byStage: typeof byStage } }
  >
>;

/** What a task has before it enters its first stage. */
export const newTask = { stage: "blocked", rank: 0, place: 0, since: 0, hold: 0, attempt: 0 } as const;

/** The pause after a number of failed attempts. The jitter separates those that failed together. */
export function backoffAfter(failures: number, backoffMs: number, random: () => number): number {
  const doubled = Math.min(backoffMs * 2 ** Math.min(failures - 1, 32), Math.max(backoffMs, jobLimits.backoffMs));
  return Math.floor(doubled * (1 + random() / 2));
}

export function randomId(random: () => number): number {
  return 1 + Math.floor(random() * 2 ** 52);
}
