/** What executors must know about the machines of queues and schedules. */
import { QueueFull, textOf, type BuiltInMachine, type FailedTimer } from "@synod/machines/internal";
import { noLimit } from "@synod/values/internal";
import { boundedFigures, maxNamed } from "./machine/bounded-figures.ts";
import { encodeData } from "./machine/job-data.ts";
import { summaryOf, type QueueSummary } from "./machine/job-lists.ts";
import { jobLimits } from "./limits.ts";
import { queueConversion } from "./migrations/queues.ts";
import { scheduleConversion } from "./migrations/schedules.ts";
import type { QueueTables } from "./machine/job-line.ts";
import { newJob, timerQueueOf } from "./machine/new-job.ts";
import { queues } from "./machine/queues.ts";
import { defineSchedules, type ScheduledWorkflows, type ScheduleTables } from "./machine/schedules.ts";
import { unservedSchedules, type UnservedSchedule, type WorkflowLoad } from "./machine/unserved-schedules.ts";
import { limiterSummaries, type LimiterSummary } from "./tasks/limiters.ts";

/** A queue whose next job has waited this long is in trouble. */
const slowMs = 60_000;

export interface QueueFigures {
  readonly queues: readonly QueueSummary[];
  readonly limiters: readonly LimiterSummary[];
}

export const builtInQueues: BuiltInMachine<QueueFigures> = {
  definition: queues,
  context: ({ call, newId }) => ({
    queue: (queue) => ({
      add(data, options = {}) {
        const job = newJob(queue, data, options, newId);
        return { id: job.id, isDuplicate: !call(queues, "add", job) };
      },
    }),
  }),
  newWork: new Set(["add", "configure"]),
  conversion: queueConversion,
  dispensableTables: ["options", "leases", "isolated", "limiters", "refills"],
  quotaError: QueueFull,
  figures,
  keepFailedTimer,
};

export interface ScheduleFigures {
  readonly unservedSchedules: readonly UnservedSchedule[];
}

/** It must come after the machine of workflows in the executor's list, because it reads that one's figures. */
export function builtInSchedules(workflows: ScheduledWorkflows): BuiltInMachine<ScheduleFigures> {
  return {
    definition: defineSchedules(workflows),
    newWork: new Set(["define"]),
    conversion: scheduleConversion,
    figures: scheduleFigures,
  };
}

function scheduleFigures(
  tables: ScheduleTables | undefined,
  nowMs: number,
  { workflows = [] }: { readonly workflows?: readonly WorkflowLoad[] },
): ScheduleFigures {
  return { unservedSchedules: tables === undefined ? [] : unservedSchedules(tables, workflows, nowMs) };
}

function keepFailedTimer({ machine, id, command, input, failure }: FailedTimer) {
  const error = textOf(failure, jobLimits.errorLength);
  return {
    command: "deadLetterTimer" satisfies keyof typeof queues.commands,
    input: { machine, id: String(id), data: encodeData({ command, input }, noLimit), error },
    notice: `the timer ${command} of the machine ${machine} failed, and is now a dead letter of the queue ${timerQueueOf(machine)}: ${error}`,
  };
}

function figures(tables: QueueTables | undefined, nowMs: number): QueueFigures {
  const all = tables === undefined ? [] : Array.from(tables.lines.rows(), (line) => summaryOf(tables, line, nowMs));
  const limiters = tables === undefined ? [] : limiterSummaries(tables, maxNamed);
  return { queues: boundedFigures(all, isInTrouble, addQueues), limiters };
}

function isInTrouble({ dead, retrying, oldestWaitingMs = 0 }: QueueSummary): boolean {
  return dead + retrying > 0 || oldestWaitingMs >= slowMs;
}

function addQueues(one: QueueSummary, other: QueueSummary): QueueSummary {
  const isOlder = (one.oldestWaitingMs ?? -1) > (other.oldestWaitingMs ?? -1);
  return {
    name: "",
    waiting: one.waiting + other.waiting,
    delayed: one.delayed + other.delayed,
    active: one.active + other.active,
    dead: one.dead + other.dead,
    retrying: one.retrying + other.retrying,
    unserved: one.unserved + other.unserved,
    oldestWaitingMs: (isOlder ? one : other).oldestWaitingMs,
  };
}
