/** `synod jobs`: lists queues and their jobs, and retries or removes them. */
import { NameNotFound } from "@synod/client/internal";
import type { CompletedJob, JobInfo, JobListOptions } from "@synod/jobs/internal/worker";
import * as Option from "effect/Option";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { showTime } from "../time-flag.ts";
import { answering, commonFlags, described, firstOf, limitFlag, maxCompared, requireName, word } from "./answering.ts";
import type { Asking } from "./answering.ts";
import { idOrFilter, onAll, requireIdOrFilter, yesFlag } from "./bulk-command.ts";
import { fields, moreLines, shortData, showBackoff, showData, showDuration, showLimit, table } from "./text.ts";

/** Those that need an operator come first. */
const states = ["dead", "active", "waiting", "delayed"] as const;
const queueWord = word("QUEUE", "The name of a queue");
const jobWords = { queue: queueWord, id: word("ID", "The id of a job"), ...commonFlags };
const stateFlag = Flag.Literals("state", [...states, "retrying"]).pipe(
  Flag.withDescription("Only the jobs in this state. Those that are delayed after a failure are also retrying"),
  Flag.optional,
);

interface JobName {
  readonly queue: string;
  readonly id: string;
}

const queues = Command.make(
  "queues",
  commonFlags,
  answering(async ({ cluster, options }) => {
    const all = await cluster.inspect().queues(options);
    const rows = all.map(({ name, waiting, delayed, active, dead, retrying, unserved, oldestWaitingMs: waitedMs }) => {
      return [
        name,
        waiting,
        delayed,
        active,
        dead,
        retrying,
        unserved,
        waitedMs === undefined ? "-" : showDuration(waitedMs),
      ];
    });
    const headings = ["queue", "waiting", "delayed", "active", "dead", "retrying", "unserved", "oldest wait"];
    return { lines: table(headings, rows, "no queue has jobs"), data: all };
  }),
).pipe(described("lists the queues that have jobs, with their counts"));

const list = Command.make(
  "list",
  {
    queue: queueWord,
    state: stateFlag,
    limit: limitFlag("jobs"),
    ...commonFlags,
  },
  answering(async (asking, { queue, state, limit }) => {
    const wanted = Option.isSome(state) ? [state.value] : states;
    const { items: jobs, hasMore } = await firstOf(jobsOf(asking, queue, wanted), limit);
    if (jobs.length === 0) await requireQueue(asking, queue);
    const rows = jobs.map((job) => [
      job.id,
      job.state,
      job.attempts,
      job.error ?? (job.backoff && showBackoff(job.backoff)) ?? shortData(job.data),
    ]);
    const lines = table(["job", "state", "attempts", "error or data"], rows, "no such jobs");
    return { lines: [...lines, ...moreLines(hasMore)], data: { jobs, hasMore } };
  }),
).pipe(described("lists the jobs of a queue, beginning with its dead letters"));

const show = Command.make(
  "show",
  jobWords,
  answering(async (asking, name) => {
    const job = await jobOf(asking, name);
    if (job.state === "completed") return { lines: fields({ ...job }), data: job };
    const { limit, backoff, ...rest } = job;
    const waits = {
      "waits for": limit && showLimit(limit),
      "last error": backoff?.error,
      "next attempt": backoff && showTime(backoff.nextAt),
    };
    return { lines: fields({ ...rest, data: showData(job.data), ...waits }), data: job };
  }),
).pipe(described("prints a job with its data and error"));

/** @param rule says which jobs the action applies to */
function actionCommand<Action extends "retry" | "remove">(action: Action, rule: string) {
  return Command.make(
    action,
    { queue: queueWord, id: idOrFilter("job"), state: stateFlag, yes: yesFlag, ...commonFlags },
    answering(async (asking, { queue, id: given, state, yes }) => {
      requireIdOrFilter(Option.isSome(given), Option.isSome(state), "--state");
      if (Option.isSome(state)) {
        await requireQueue(asking, queue);
        return onAll(asking, { queue, state: state.value }, action, yes);
      }
      const id = Option.getOrThrow(given);
      const isDone = await asking.cluster.queue(queue)[action](id, asking.options);
      return isDone ? { lines: ["OK"], data: true } : refuse(asking, { queue, id }, rule);
    }),
  );
}

const retry = actionCommand("retry", "only a dead letter or a job in a backoff can be retried").pipe(
  described("gives dead letters all their attempts again, or ends backoffs"),
);

const remove = actionCommand("remove", "only a waiting, delayed or dead one can be removed").pipe(
  described("removes jobs that are waiting, delayed or dead"),
);

async function* jobsOf(
  { cluster, options }: Asking,
  queue: string,
  wanted: readonly JobListOptions["state"][],
): AsyncGenerator<JobInfo<unknown>, void> {
  for (const state of wanted) yield* cluster.queue(queue).list({ state, ...options });
}

async function requireQueue({ cluster, options }: Asking, queue: string): Promise<void> {
  requireName(`there is no queue ${queue} with jobs`, queue, await cluster.inspect().queues(options));
}

async function jobOf(asking: Asking, { queue, id }: JobName): Promise<JobInfo<unknown> | CompletedJob> {
  const job = await asking.cluster.queue(queue).job(id, asking.options);
  if (job !== undefined) return job;
  await requireQueue(asking, queue);
  const { items } = await firstOf(jobsOf(asking, queue, states), maxCompared);
  throw new NameNotFound(
    `the queue ${queue} has no job ${id}`,
    id,
    items.map((each) => each.id),
  );
}

async function refuse(asking: Asking, name: JobName, rule: string): Promise<never> {
  throw new Error(`the job ${name.id} is ${(await jobOf(asking, name)).state}; ${rule}`);
}

export const jobsCommand = Command.make("jobs").pipe(
  described("lists queues and jobs, and retries or removes them"),
  Command.withSubcommands([queues, list, show, retry, remove]),
);
