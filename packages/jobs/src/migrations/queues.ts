/** The queues of versions 1 to 5, which were objects. Their leases end, and their timers become the ranks of jobs. */
import type { Conversion, ConversionContext, EarlierData } from "@synod/machines/internal";
import { storeContent } from "../machine/job-content.ts";
import { sizeOf, type QueueTables, type StoredJob } from "../machine/job-line.ts";
import { queuesName } from "../machine/jobs.ts";
import { defaultJobSettings } from "../machine/new-job.ts";
import type { Suspicion } from "../tasks/suspicion.ts";
import type { Stage, Task } from "../tasks/task.ts";
import { limitOfKey } from "../tasks/ticket.ts";
import { countInLine, setFirstAlarm } from "./lines.ts";

interface EarlierJob {
  readonly id: string;
  readonly data: string;
  readonly output?: string;
  readonly attempts?: number;
  readonly backoffMs?: number;
  readonly keepIdMs?: number;
  /** An active attempt counts. */
  readonly attempt: number;
  readonly stage: Stage;
  /** Its position among the blocked, waiting or dead jobs. Only that of a waiting one may be negative. */
  readonly place: number;
  readonly waitsSince?: number;
  /** That of a delayed or completed job. Version 1 has it in `place`. */
  readonly timer?: number;
  readonly error?: string;
  readonly turn?: { readonly key: string; readonly position: number; readonly dueMs: number };
  readonly suspicion?: Suspicion;
}

interface EarlierQueue {
  readonly jobs: ReadonlyMap<string, EarlierJob>;
  readonly counts: { readonly active: number };
  readonly waiting: { readonly first: number };
}

type EarlierQueues = { readonly byName: ReadonlyMap<string, EarlierQueue> };
type Position = Pick<Task, "stage" | "rank" | "place">;

/** Such a queue had the jobs of a workflow's runs. Now a run is its own task. */
const runQueues = "synod/workflows/";
/** What a job had if it lacks the field. */
const usual = { attempts: 5, backoffMs: 1000, keepIdMs: 0 } as const;

export const queueConversion: Conversion<EarlierQueues, QueueTables> = {
  lastVersion: 5,
  *steps({ state, timers }) {
    for (const [name, queue] of state.byName) {
      if (name.startsWith(runQueues)) continue;
      let active = 0;
      for (const job of queue.jobs.values()) {
        const position: Position =
          job.stage === "active" ? { stage: "waiting", rank: 0, place: ++active } : positionOf(job, queue, timers);
        yield (tables, context) => write(tables, name, job, position, context);
      }
      yield ({ lines }, context) => setFirstAlarm(lines, name, context);
    }
  },
};

function positionOf(job: EarlierJob, queue: EarlierQueue, timers: EarlierData<unknown>["timers"]): Position {
  const { stage, place, timer = place } = job;
  if (stage === "delayed" || stage === "completed")
    return {
      stage: stage === "delayed" && job.attempt > 0 ? "retrying" : stage,
      rank: timers.get(timer)?.at ?? 0,
      place: timer,
    };
  // The jobs that were active come first.
  return { stage, rank: 0, place: 1 + place + (stage === "waiting" ? queue.counts.active - queue.waiting.first : 0) };
}

function write(
  tables: QueueTables,
  queue: string,
  earlier: EarlierJob,
  position: Position,
  { now }: ConversionContext,
): void {
  const { id, data, output, error = "", turn, suspicion, waitsSince: since = now } = earlier;
  const { attempts = usual.attempts, backoffMs = usual.backoffMs, keepIdMs = usual.keepIdMs } = earlier;
  const attempt = earlier.attempt - Number(earlier.stage === "active");
  const job: StoredJob = { queue, id, ...position, since, hold: 0, attempt, data };
  if (output !== undefined) job.output = output;
  if (attempts !== defaultJobSettings.attempts) job.attempts = attempts;
  if (backoffMs !== defaultJobSettings.backoffMs) job.backoffMs = backoffMs;
  if (keepIdMs !== 0) job.keepIdMs = keepIdMs;
  if (error !== "") job.error = error;
  if (suspicion !== undefined) job.suspicion = suspicion;
  if (turn !== undefined) {
    const limit = limitOfKey(queue, turn.key);
    job.limits = [limit];
    job.dueAt = turn.dueMs;
    if (job.stage !== "dead") joinLimiter(tables, job, limit[0], 1 + turn.position);
  }
  storeContent(tables, job, job);
  tables.jobs.insert(job);
  countInLine(tables.lines, job, sizeOf(job));
}

/** The first job of a key has its permit, and the others wait for it. */
function joinLimiter({ limiters, waiters }: QueueTables, job: StoredJob, name: string, turn: number): void {
  const limiter = { ...(limiters.get(name) ?? { name, max: 1, used: 0, waiting: 0, turns: 0 }) };
  if (job.stage === "blocked") {
    waiters.insert({ limiter: name, rank: 0, turn, machine: queuesName, queue: job.queue, id: job.id });
    job.turn = turn;
    limiter.waiting += 1;
    limiter.turns = Math.max(limiter.turns, turn);
  } else {
    job.permits = 1;
    limiter.used += 1;
  }
  limiters.put(limiter);
}
