/** What executors must know about the machines of queues and schedules. */
import { QueueFull, textOf, type BuiltInMachine, type FailedTimer } from "@synod/machines/internal";
import { noLimit } from "@synod/values/internal";
import { boundedFigures } from "./bounded-figures.ts";
import { encodeData } from "./job-data.ts";
import { summaryOf, type QueueSummary } from "./job-lists.ts";
import { jobLimits } from "./limits.ts";
import { newJob } from "./new-job.ts";
import type { QueueOwner, Queues } from "./queue-state.ts";
import { defineQueues, queues, timerQueueOf } from "./queues.ts";
import { schedules } from "./schedules.ts";

/** A queue whose next job has waited this long is in trouble. */
const slowMs = 60_000;

export interface QueueFigures {
  readonly queues: readonly QueueSummary[];
}

export function builtInQueues(owners: readonly QueueOwner[]): BuiltInMachine<QueueFigures> {
  return {
    definition: defineQueues(owners),
    context: ({ call, newId }) => ({
      queue: (queue) => ({
        add(data, options = {}) {
          const job = newJob(queue, data, options, newId);
          return { id: job.id, isDuplicate: !call(queues, "add", job) };
        },
      }),
    }),
    shares: new Map([["add", 1]]),
    quotaError: QueueFull,
    figures,
    keepFailedTimer,
  };
}

export const builtInSchedules: BuiltInMachine = {
  definition: schedules,
  shares: new Map([
    ["define", 1],
    ["startRun", 1],
  ]),
};

function keepFailedTimer({ machine, id, command, input, failure }: FailedTimer) {
  const error = textOf(failure, jobLimits.errorLength);
  return {
    command: "deadLetterTimer" satisfies keyof typeof queues.commands,
    input: { machine, id: String(id), data: encodeData({ command, input }, noLimit), error },
    notice: `the timer ${command} of the machine ${machine} failed, and is now a dead letter of the queue ${timerQueueOf(machine)}: ${error}`,
  };
}

function figures(state: Queues | undefined, nowMs: number): QueueFigures {
  const all = Array.from(state?.byName.values() ?? [], (queue) => summaryOf(queue, nowMs));
  return { queues: boundedFigures(all, isInTrouble, addQueues) };
}

function isInTrouble({ dead, oldestWaitingMs = 0 }: QueueSummary): boolean {
  return dead > 0 || oldestWaitingMs >= slowMs;
}

function addQueues(one: QueueSummary, other: QueueSummary): QueueSummary {
  const isOlder = (one.oldestWaitingMs ?? -1) > (other.oldestWaitingMs ?? -1);
  return {
    name: "",
    waiting: one.waiting + other.waiting,
    delayed: one.delayed + other.delayed,
    active: one.active + other.active,
    dead: one.dead + other.dead,
    oldestWaitingMs: (isOlder ? one : other).oldestWaitingMs,
  };
}
