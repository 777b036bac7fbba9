/** A job queue as programs use it. */
import { decodeData, defaultJobSettings, newJob } from "@synod/machines/internal";
import type { AddedJob, JobOptions, NewJobOptions } from "@synod/machines/internal";
import { outputOf, requireJobSettings, requireText, requireWhole } from "@synod/machines/internal";
import type { DeadLetterPage, JobSettings, queues, StandardSchema, TakenJob } from "@synod/machines/internal";
import { randomUUID } from "node:crypto";
import type { CallOptions, QueryOptions } from "../base/admission.ts";
import { queryOptions, requireKnown, type Known } from "../base/known-options.ts";
import { leavable } from "../base/leavable.ts";
import { requireWanted } from "../base/shared-call.ts";
import { promiseOf } from "../base/routine.ts";
import type { ClientOf } from "../machines/types.ts";
import { closeDeadlineOf, reporterOf, requireDone, requireFunction, textOf, type CloseOptions } from "./handlers.ts";
import type { Link } from "./link.ts";
import { WorkerLoop } from "./worker-loop.ts";

export interface AddOptions extends NewJobOptions, CallOptions {}

/** The limits of a queue, and the defaults for its jobs. */
export interface QueueOptions<Data = unknown, Input = Data> extends JobOptions {
  /** A Standard Schema. `add` checks the data with it, and handlers get its output. */
  readonly schema?: StandardSchema<Input, Data> | undefined;
  /** `add` fails with QueueFull at this many jobs, including dead letters and kept ids; 1,000,000 by default. */
  readonly maxJobs?: number | undefined;
  /** The same for the bytes of their data and ids; 256 MiB by default. */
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
  /** 1 for the first attempt. */
  readonly attempt: number;
  /** Fires with JobLost when the worker has lost the job. What the handler returns after that does not count. */
  readonly signal: AbortSignal;
}

export interface QueueWorker extends AsyncDisposable {
  /** Takes no more jobs, and resolves when the running ones have ended and were reported. */
  close(options?: CloseOptions): Promise<void>;
}

export type JobCounts = Readonly<Record<"waiting" | "delayed" | "active" | "dead", number>>;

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
const addOptions: Known<AddOptions> = { id: true, ...jobOptions, deadlineMs: true, signal: true };
const workOptions: Known<WorkOptions> = { concurrency: true, visibilityTimeoutMs: true, onError: true };

/** @typeParam Data what handlers get. @typeParam Input what `add` takes; it differs only if the schema transforms it. */
export class Queue<Data, Input = Data> {
  readonly name: string;
  readonly #client: ClientOf<typeof queues>;
  readonly #link: () => Link;
  readonly #schema: StandardSchema<Input, Data> | undefined;
  readonly #defaults: JobSettings;

  constructor(
    client: ClientOf<typeof queues>,
    link: () => Link,
    name: string,
    options: QueueOptions<Data, Input> = {},
  ) {
    requireText("queue", name);
    requireKnown("queue", options, queueOptions);
    const { schema, ...given } = options;
    if (schema !== undefined && typeof schema?.["~standard"]?.validate !== "function") {
      throw new TypeError("schema: expected a Standard Schema; for Effect, use Schema.toStandardSchemaV1");
    }
    this.name = name;
    this.#client = client;
    this.#link = link;
    this.#schema = schema;
    this.#defaults = {
      ...defaultJobSettings,
      ...Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined)),
    };
    requireJobSettings(this.#defaults);
  }

  /** Resolves when the job is stored. Rejects with QueueFull, InvalidInput, or as clients do. */
  async add(data: Input, options: AddOptions = {}): Promise<AddedJob> {
    requireKnown("add", options, addOptions);
    const { id, delayMs, attempts, backoffMs, keepIdMs, ...call } = options;
    const job = newJob(this.name, data, { id, delayMs, attempts, backoffMs, keepIdMs }, randomUUID, this.#defaults);
    const result = this.#schema?.["~standard"].validate(data);
    // Only an asynchronous schema is awaited, so that jobs are stored in the order of the calls.
    if (result !== undefined) outputOf("then" in result ? await result : result, `the queue ${this.name}`);
    return { id: job.id, isDuplicate: !(await this.#client.add(job, call)) };
  }

  /**
   * Runs jobs until the worker or the cluster is closed. A job is completed when the handler returns, and its attempt fails
   * when the handler throws.
   */
  work(handler: (job: Job<Data>) => unknown, options: WorkOptions<Data> = {}): QueueWorker {
    requireFunction("work", handler);
    requireKnown("work", options, workOptions);
    const { concurrency = 1, visibilityTimeoutMs = 30_000 } = options;
    requireWhole("concurrency", concurrency, 1, 10_000);
    requireWhole("visibilityTimeoutMs", visibilityTimeoutMs, 100);
    const onError = reporterOf(`a worker of the queue ${this.name}`, options.onError);
    const attempt = async (
      taken: TakenJob,
      lost: AbortController,
      mayStart: () => boolean,
    ): Promise<string | undefined> => {
      let job: Job<Data> | undefined;
      try {
        job = jobOf(taken, await this.#read(taken), lost);
        if (mayStart()) requireDone(await handler(job));
        return undefined;
      } catch (failure) {
        if (!lost.signal.aborted) onError(failure, job);
        return textOf(failure);
      }
    };
    const link = this.#link();
    const loop = new WorkerLoop(link, {
      queue: this.name,
      concurrency,
      visibilityTimeoutMs: link.leaseMs ?? visibilityTimeoutMs,
      start: (taken, lost, ended, mayStart) => void attempt(taken, lost, mayStart).then(ended),
      onError,
    });
    const close = async (closing?: CloseOptions): Promise<void> => promiseOf(loop.close(closeDeadlineOf(closing)));
    return { close, [Symbol.asyncDispose]: () => close() };
  }

  /** The number of jobs in each stage. Jobs that wait for their next attempt are `delayed`. */
  counts(options?: QueryOptions): Promise<JobCounts> {
    return this.#client.counts(this.name, options);
  }

  /** The jobs that have used all their attempts, beginning with the oldest. It lists at most as many as there were at its start. */
  deadLetters(options?: QueryOptions): AsyncGenerator<DeadLetter<Input>, void> {
    return leavable((signal) => this.#deadLetters(options, signal), options?.signal);
  }

  /** Gives a dead letter all its attempts again. Resolves with false if there is no dead letter with this id. */
  async retry(id: string, options?: CallOptions): Promise<boolean> {
    requireText("id", id);
    return this.#client.retry({ queue: this.name, id }, options);
  }

  /** Removes a job that is waiting, delayed or dead, and frees its id. Resolves with false if there is no such job. */
  async remove(id: string, options?: CallOptions): Promise<boolean> {
    requireText("id", id);
    return this.#client.remove({ queue: this.name, id }, options);
  }

  async *#deadLetters(given: QueryOptions | undefined, signal: AbortSignal): AsyncGenerator<DeadLetter<Input>, void> {
    requireKnown("deadLetters", given, queryOptions);
    const options = { ...given, signal };
    // A job that the caller retries may fail again, and would then be listed again and again.
    let { dead: left } = await this.counts(options);
    for (let from: number | undefined = 0; from !== undefined && left > 0;) {
      const page: DeadLetterPage = await this.#client.deadLetters({ queue: this.name, from }, options);
      for (const { id, data, attempt, error } of page.letters.slice(0, left)) {
        requireWanted(signal);
        // `add` has stored data of this type.
        yield { id, data: decodeData(data) as Input, attempts: attempt, error };
      }
      left -= page.letters.length;
      from = page.next;
    }
  }

  async #read({ id, data }: TakenJob): Promise<Data> {
    const input = decodeData(data);
    // Without a schema, handlers get what `add` was given.
    if (this.#schema === undefined) return input as Data;
    return outputOf(await this.#schema["~standard"].validate(input), `the job ${id}`);
  }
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
