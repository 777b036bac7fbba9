/** Queues and schedules for Effect programs. */
import { abortedBy } from "@synod/calls/internal";
import type {
  AddOptions,
  DeadLetter,
  Job,
  JobCounts,
  QueueOptions,
  WorkOptions,
  CompletedJob,
  JobInfo,
  JobListOptions,
  ScheduledRun,
  ScheduleHandler,
  ScheduleInput,
  ScheduleOptions,
} from "@synod/jobs/internal/worker";
import { InvalidInput, QueueFull } from "@synod/machines/internal";
import type { AddedJob } from "@synod/machines/internal";
import * as Effect from "effect/Effect";
import * as FiberSet from "effect/FiberSet";
import type * as Scope from "effect/Scope";
import type * as Stream from "effect/Stream";
import type { JobClients } from "../machines/job-clients.ts";
import { call, isFailure, type Failure, type Reading } from "./call.ts";
import { heldInScope } from "./held.ts";
import { refusable } from "./store.ts";
import { streamOf } from "./stream.ts";

export interface QueueEffects<Data, Input = Data> {
  add(data: Input, options?: Omit<AddOptions, "signal">): Effect.Effect<AddedJob, Failure | QueueFull | InvalidInput>;
  /**
   * Runs jobs until the scope closes, which waits for the running ones. An attempt fails if its effect does, and FinalError ends the retries. The effect is
   * interrupted if the worker loses the job.
   */
  work<Needs>(
    handler: (job: Job<Data>) => Effect.Effect<unknown, unknown, Needs>,
    options?: WorkOptions<Data>,
  ): Effect.Effect<void, never, Needs | Scope.Scope>;
  counts(options?: Reading): Effect.Effect<JobCounts, Failure>;
  job(id: string, options?: Reading): Effect.Effect<JobInfo<Input> | CompletedJob | undefined, Failure>;
  list(options: Omit<JobListOptions, "signal">): Stream.Stream<JobInfo<Input>, Failure>;
  deadLetters(options?: Reading): Stream.Stream<DeadLetter<Input>, Failure>;
  retry(id: string): Effect.Effect<boolean, Failure>;
  remove(id: string): Effect.Effect<boolean, Failure>;
}

/** Like `cluster.queue(name, options)`, with effects and streams. */
export function queueOf<Data, Input = Data>(
  cluster: Pick<JobClients, "queue">,
  name: string,
  options?: QueueOptions<Data, Input>,
): QueueEffects<Data, Input> {
  const queue = cluster.queue(name, options);
  return {
    add: (data, adding) =>
      refusable<AddedJob, QueueFull | InvalidInput>(
        (signal) => queue.add(data, { ...adding, signal }),
        [QueueFull, InvalidInput],
      ),
    work: (handler, working) =>
      Effect.flatMap(promising(handler), (run) =>
        Effect.acquireRelease(
          Effect.sync(() => queue.work(run, working)),
          (worker) => Effect.promise(() => worker.close()),
        ),
      ).pipe(Effect.asVoid),
    counts: (reading) => call((signal) => queue.counts({ ...reading, signal })),
    job: (id, reading) => call((signal) => queue.job(id, { ...reading, signal })),
    list: (listing) => streamOf(() => queue.list(listing), isFailure),
    deadLetters: (reading) => streamOf(() => queue.deadLetters(reading), isFailure),
    retry: (id) => call((signal) => queue.retry(id, { signal })),
    remove: (id) => call((signal) => queue.remove(id, { signal })),
  };
}

/** Like `cluster.schedule(name, options, handler)`. This instance runs a handler until the scope closes. The schedule of a workflow goes on. */
export function scheduleOf<Needs = never, Input = never>(
  cluster: Pick<JobClients, "schedule">,
  name: string,
  options: ScheduleOptions & ScheduleInput<NoInfer<Input>>,
  handler:
    | ((run: ScheduledRun) => Effect.Effect<unknown, unknown, Needs>)
    | { readonly name: string; readonly start: (input: Input) => unknown },
): Effect.Effect<{ readonly remove: Effect.Effect<void, Failure> }, Failure, Needs | Scope.Scope> {
  const prepared: Effect.Effect<ScheduleHandler, never, Needs | Scope.Scope> =
    typeof handler === "function" ? promising(handler) : Effect.succeed(handler);
  return Effect.flatMap(prepared, (run) =>
    heldInScope(async (interrupted) => {
      const storing = abortedBy(interrupted, options.signal);
      const schedule = await cluster
        .schedule(name, { ...options, signal: storing.signal }, run)
        .finally(() => storing.abort());
      return { schedule, release: () => schedule.close() };
    }, call),
  ).pipe(Effect.map(({ schedule }) => ({ remove: call((signal) => schedule.remove({ signal })) })));
}

/**
 * The handler as a function that returns a promise. It runs with the services of the present fiber. The scope waits for the
 * finalizers of an interrupted handler, because they may use resources of that scope.
 */
function promising<Task extends { readonly signal: AbortSignal }, Needs>(
  handler: (task: Task) => Effect.Effect<unknown, unknown, Needs>,
): Effect.Effect<(task: Task) => Promise<unknown>, never, Needs | Scope.Scope> {
  return Effect.map(
    FiberSet.makeRuntimePromise<Needs>(),
    (run) => (task) => run(handler(task), { signal: task.signal }),
  );
}
