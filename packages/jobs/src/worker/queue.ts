/** A job queue as programs use it. */
import {
  Closed,
  withoutContext,
  queryOptions,
  requireKnown,
  leavable,
  requireWanted,
  promiseOf,
} from "@synod/calls/internal";
import type { CallOptions, QueryOptions, Known, ClientOf, Link } from "@synod/calls/internal";
import { isFinalError, textOf, outputOf, requireText, requireWhole } from "@synod/machines/internal";
import type { StandardSchema, AddedJob, FlowOptions, JobOptions, NewJobOptions } from "@synod/machines/internal";
import { decodeData, sameAsData } from "../machine/job-data.ts";
import type { ListedJob } from "../machine/job-lists.ts";
import { jobLimits } from "../limits.ts";
import type { TakenJob } from "../machine/job-line.ts";
import { checkedSettings, newJob, requireOwnQueue, timerQueueOf, type JobSettings } from "../machine/new-job.ts";
import { queues } from "../machine/queues.ts";
import type { AwaitedLimit } from "../tasks/ticket.ts";
import { closeDeadlineOf, reporterOf, requireDone, requireFunction, type CloseOptions } from "./handlers.ts";
import { jobPages } from "./job-pages.ts";
import { newId } from "./new-id.ts";
import { encodeOutput, storeOutput } from "./schema-output.ts";
import { traceAttempt, traceStart } from "./tracing.ts";
import { WorkerLoop } from "./worker-loop.ts";

export interface AddOptions extends NewJobOptions, CallOptions {}

/** The limits of a queue, and the defaults for its jobs. All but the schema are stored with the queue, and hold for all who add jobs. */
export interface QueueOptions<Data = unknown, Input = Data> extends JobOptions {
  /** A Standard Schema. It runs once for a job, and handlers get its output, which must be plain data. */
  readonly schema?: StandardSchema<Input, Data> | undefined;
  /** `add` fails with QueueFull at this many jobs, including dead letters and kept ids; no limit by default. */
  readonly maxJobs?: number | undefined;
  /** `add` fails with QueueFull at this many bytes of data and ids; no limit by default. */
  readonly maxBytes?: number | undefined;
}

export interface WorkOptions<Data = unknown> {
  /** The number of jobs that this worker runs at the same time; 1 by default. */
  readonly concurrency?: number | undefined;
  /** The worker loses its jobs if the cluster does not hear from it for this long; 30,000 by default. */
  readonly visibilityTimeoutMs?: number | undefined;
  /** Receives errors of the handler with their job, JobLost, and failed calls. By default they are warnings of the process. */
  readonly onError?: ((error: unknown, job?: Job<Data>) => unknown) | undefined;
}

export interface Job<Data> {
  readonly id: string;
  readonly data: Data;
  /** 1, plus the number of attempts that have failed. */
  readonly attempt: number;
  /** Fires with JobLost when the worker has lost the job. What the handler returns after that does not count. */
  readonly signal: AbortSignal;
}

export interface QueueWorker extends AsyncDisposable {
  /** Takes no more jobs, and resolves when the running ones have ended and were reported. */
  close(options?: CloseOptions): Promise<void>;
}

export type JobState = "waiting" | "delayed" | "active" | "dead";

export type JobCounts = Readonly<Record<JobState, number>>;

export interface JobInfo<Input> {
  readonly id: string;
  readonly state: JobState;
  /** As it was added. The schema does not check it. */
  readonly data: Input;
  readonly key: string | undefined;
  /** What it waits for, other than a worker. */
  readonly limit: AwaitedLimit | undefined;
  /** The attempts that have failed, and the one that is active. */
  readonly attempts: number;
  /** Why it is dead; otherwise undefined. */
  readonly error: string | undefined;
  /** Only while it is delayed after a failure. The time is in milliseconds since 1970. */
  readonly backoff: { readonly error: string; readonly nextAt: number } | undefined;
}

/** Of a completed job, the queue keeps only an id that you gave, for `keepIdMs`. */
export interface CompletedJob {
  readonly id: string;
  readonly state: "completed";
}

export interface JobListOptions extends QueryOptions {
  /** `retrying` are the delayed jobs that have failed. */
  readonly state: JobState | "retrying";
}

export interface DeadLetter<Input> {
  readonly id: string;
  /** As it was added. The schema does not check it, because that may be why the job has failed. */
  readonly data: Input;
  readonly attempts: number;
  /** Why the last attempt has failed. */
  readonly error: string;
}

const jobOptions: Known<JobOptions> = { delayMs: true, attempts: true, backoffMs: true, keepIdMs: true };
const queueOptions: Known<QueueOptions> = { schema: true, ...jobOptions, maxJobs: true, maxBytes: true };
export const flowOptions: Known<FlowOptions> = { concurrency: true, rate: true, priority: true };
const addOptions: Known<AddOptions> = {
  id: true,
  key: true,
  ...jobOptions,
  ...flowOptions,
  deadlineMs: true,
  signal: true,
};
const listOptions: Known<JobListOptions> = { state: true, ...queryOptions };
const workOptions: Known<WorkOptions> = { concurrency: true, visibilityTimeoutMs: true, onError: true };

/** @typeParam Data what handlers get. @typeParam Input what `add` takes; it differs only if the schema transforms it. */
export class Queue<Data, Input = Data> {
  readonly name: string;
  readonly #client: ClientOf<typeof queues>;
  readonly #link: () => Link;
  readonly #schema: StandardSchema<Input, Data> | undefined;
  readonly #defaults: Partial<JobSettings>;
  /** Whether its options are stored, or on their way. */
  #isConfigured: boolean;

  constructor(
    client: ClientOf<typeof queues>,
    link: () => Link,
    name: string,
    options: QueueOptions<Data, Input> = {},
  ) {
    if (!String(name).startsWith(timerQueueOf(""))) requireOwnQueue(name);
    requireKnown("queue", options, queueOptions);
    const { schema, ...given } = options;
    if (schema !== undefined && typeof schema?.["~standard"]?.validate !== "function") {
      throw new TypeError("schema: expected a Standard Schema; for Effect, use Schema.toStandardSchemaV1");
    }
    this.name = name;
    this.#client = client;
    this.#link = link;
    this.#schema = schema;
    this.#defaults = checkedSettings(given);
    this.#isConfigured = Object.keys(this.#defaults).length === 0;
    this.#configure();
  }

  /** Resolves when the job is stored. Rejects with QueueFull, InvalidInput, or as clients do. */
  async add(data: Input, options: AddOptions = {}): Promise<AddedJob> {
    requireKnown("add", options, addOptions);
    const { id, key, delayMs, attempts, backoffMs, keepIdMs, concurrency, rate, priority, ...call } = options;
    const given = { id, key, delayMs, attempts, backoffMs, keepIdMs, concurrency, rate, priority };
    let job = newJob(this.name, data, given, newId, this.#defaults);
    this.#configure();
    const result = this.#schema?.["~standard"].validate(data);
    if (result !== undefined) {
      // Only an asynchronous schema is awaited, so that jobs are stored in the order of the calls.
      const checked = outputOf("then" in result ? await result : result, `the queue ${this.name}`);
      job = { ...job, output: encodeOutput(this.name, job.data, checked) };
    }
    const isAdded = await traceStart(`add ${this.name}`, { "synod.queue": this.name, "synod.job": job.id }, (trace) =>
      this.#client.add(trace === undefined ? job : { ...job, trace }, call),
    );
    return { id: job.id, isDuplicate: !isAdded };
  }

  /**
   * Runs jobs until the worker or the cluster is closed. A job is completed when the handler returns, and its attempt fails
   * when the handler throws. After a FinalError, it is a dead letter at once.
   */
  work(handler: (job: Job<Data>) => unknown, options: WorkOptions<Data> = {}): QueueWorker {
    requireFunction("work", handler);
    requireKnown("work", options, workOptions);
    const { concurrency = 1, visibilityTimeoutMs = 30_000 } = options;
    requireWhole("concurrency", concurrency, 1, 10_000);
    requireWhole("visibilityTimeoutMs", visibilityTimeoutMs, 100);
    const onError = reporterOf(`a worker of the queue ${this.name}`, options.onError);
    requireOwnQueue(this.name);
    this.#configure(onError);
    const link = this.#link();
    const attempt = async (
      taken: TakenJob,
      lost: AbortController,
      mayStart: () => boolean,
    ): Promise<[error?: string, isFinal?: boolean]> => {
      let job: Job<Data> | undefined;
      try {
        const data = await this.#dataFor(taken, lost, onError);
        // Without an error, the job would count as completed.
        if (data === undefined) return ["its worker has lost it before the handler began"];
        // It is the output of the schema, or else what `add` was given.
        const given = (job = jobOf(taken, decodeData(data) as Data, lost));
        const attributes = { "synod.queue": this.name, "synod.job": taken.id, "synod.attempt": taken.attempt };
        if (mayStart())
          requireDone(await traceAttempt(`job ${this.name}`, attributes, taken.trace, () => handler(given)));
        return [];
      } catch (failure) {
        if (!lost.signal.aborted) onError(failure, job);
        return [textOf(failure, jobLimits.errorLength), isFinalError(failure)];
      }
    };
    const loop = new WorkerLoop(link, {
      machine: queues,
      queue: this.name,
      concurrency,
      visibilityTimeoutMs: link.leaseMs ?? visibilityTimeoutMs,
      start: (taken, lost, ended, mayStart) =>
        void withoutContext(() => attempt(taken, lost, mayStart)).then((outcome) => ended(...outcome)),
      onError,
    });
    const close = async (closing?: CloseOptions): Promise<void> => promiseOf(loop.close(closeDeadlineOf(closing)));
    return { close, [Symbol.asyncDispose]: () => close() };
  }

  /** The number of jobs in each state. Jobs that wait for their next attempt are `delayed`, and those that wait for a limit or their key are `waiting`. */
  counts(options?: QueryOptions): Promise<JobCounts> {
    return this.#client.counts(this.name, options);
  }

  /** Resolves with undefined if the queue does not have this id. */
  async job(id: string, options?: QueryOptions): Promise<JobInfo<Input> | CompletedJob | undefined> {
    requireText("id", id);
    const job = await this.#client.job({ queue: this.name, id }, options);
    if (job === undefined) return undefined;
    return job.stage === "completed" ? { id, state: job.stage } : infoOf(job);
  }

  /** The jobs in a state, which it fetches in pages. A job that changes its state meanwhile may be missing, or appear twice. */
  list(options: JobListOptions): AsyncGenerator<JobInfo<Input>, void> {
    return leavable((signal) => this.#list(options, signal), options?.signal);
  }

  /** The jobs that have used all their attempts, beginning with the oldest. It lists at most as many as there were at its start. */
  deadLetters(options?: QueryOptions): AsyncGenerator<DeadLetter<Input>, void> {
    return leavable((signal) => this.#deadLetters(options, signal), options?.signal);
  }

  /** Gives a dead letter all its attempts again, or ends a backoff. Resolves with false for other jobs. */
  async retry(id: string, options?: CallOptions): Promise<boolean> {
    requireText("id", id);
    return this.#client.retry({ queue: this.name, id }, options);
  }

  /** Removes a job that is waiting, delayed or dead, and frees its id. Resolves with false if there is no such job. */
  async remove(id: string, options?: CallOptions): Promise<boolean> {
    requireText("id", id);
    return this.#client.remove({ queue: this.name, id }, options);
  }

  /** Later calls of this cluster object follow it. */
  #configure(onError?: (error: unknown) => void): void {
    if (this.#isConfigured) return;
    this.#isConfigured = true;
    void this.#store(onError);
  }

  /** A client that may only read is refused, and its reads need no options. So only a worker reports a failure, and `add` tries again. */
  async #store(onError: ((error: unknown) => void) | undefined): Promise<void> {
    try {
      await this.#client.configure({ queue: this.name, ...this.#defaults }, { deadlineMs: Infinity });
    } catch (failure) {
      this.#isConfigured = false;
      if (!(failure instanceof Closed)) onError?.(failure);
    }
  }

  async *#deadLetters(given: QueryOptions | undefined, signal: AbortSignal): AsyncGenerator<DeadLetter<Input>, void> {
    requireKnown("deadLetters", given, queryOptions);
    for await (const { id, data, attempts, error = "" } of this.#list({ ...given, state: "dead" }, signal)) {
      yield { id, data, attempts, error };
    }
  }

  async *#list(given: JobListOptions, signal: AbortSignal): AsyncGenerator<JobInfo<Input>, void> {
    requireKnown("list", given, listOptions);
    const { state, ...reading } = given ?? {};
    for await (const jobs of jobPages(this.#client, { queue: this.name, state }, { ...reading, signal })) {
      for (const job of jobs) {
        requireWanted(signal);
        yield infoOf(job);
      }
    }
  }

  /** What the handler gets, as it is stored. Undefined if the worker has lost the job. */
  async #dataFor(
    taken: TakenJob,
    lost: AbortController,
    onError: (error: unknown) => void,
  ): Promise<string | undefined> {
    const { id, data, hold } = taken;
    if (this.#schema === undefined) return data;
    let { output } = taken;
    if (output === undefined) {
      const checked = outputOf(await this.#schema["~standard"].validate(decodeData(data)), `the job ${id}`);
      output = encodeOutput(this.name, data, checked);
      const storing = storeOutput(this.#link(), { queue: this.name, id, hold, output }, lost.signal, onError);
      if (!(await promiseOf(storing))) return undefined;
    }
    return output === sameAsData ? data : output;
  }
}

export function infoOf<Input>({ id, data, stage, position, key, limit, attempt, error }: ListedJob): JobInfo<Input> {
  // `add` has stored data of this type.
  const input = decodeData(data) as Input;
  const state = stateOf(stage);
  const backoff = stage === "retrying" ? { error, nextAt: position[0] } : undefined;
  return {
    id,
    state,
    data: input,
    key,
    limit,
    attempts: attempt,
    error: state === "dead" ? error : undefined,
    backoff,
  };
}

/** No list has completed jobs. */
function stateOf(stage: ListedJob["stage"]): JobState {
  if (stage === "retrying") return "delayed";
  return stage === "blocked" || stage === "completed" ? "waiting" : stage;
}

function jobOf<Data>({ id, attempt }: TakenJob, data: Data, lost: AbortController): Job<Data> {
  return {
    id,
    data,
    attempt,
    // Node creates a signal when it is first used, which takes longer than a short job.
    get signal() {
      return lost.signal;
    },
  };
}
