/** What a command or a client says about a job that it adds, and what it is told. */

/** The options of a job. A queue can have its own defaults for them. */
export interface JobOptions {
  /** The job does not start before this many milliseconds have passed; 0 by default. */
  readonly delayMs?: number | undefined;
  /** After this many failed attempts, the job becomes a dead letter; 5 by default. */
  readonly attempts?: number | undefined;
  /** The shortest pause after the first failed attempt; 1000 by default. It doubles with each attempt, up to an hour. */
  readonly backoffMs?: number | undefined;
  /** How long an `id` still counts as a duplicate after its job is completed; 10 minutes by default. */
  readonly keepIdMs?: number | undefined;
}

export interface NewJobOptions extends JobOptions {
  /** The job is not added if the queue has this id already. So a call with an id can be repeated after a timeout. */
  readonly id?: string | undefined;
  /** Jobs with the same key run one at a time, in the order in which they were added. */
  readonly key?: string | undefined;
}

export interface AddedJob {
  readonly id: string;
  /** True if nothing was added, because the queue has this id already. */
  readonly isDuplicate: boolean;
}
