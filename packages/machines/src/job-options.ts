/** What a command or a client says about a job that it adds or a run that it starts, and what it is told. */

/** Limits over all instances, for a job, a run or a step. The latest `max` of a key holds for all that have the key. */
export interface FlowOptions {
  /** At most `max` with this key are under way at once. Jobs and steps share their keys, and runs have their own. */
  readonly concurrency?: { readonly key: string; readonly max: number } | undefined;
  /** At most `max` attempts or runs with this key begin within any `perMs`. */
  readonly rate?: { readonly key: string; readonly max: number; readonly perMs: number } | undefined;
  /** A higher one gets a permit or a worker first; 0 by default. */
  readonly priority?: number | undefined;
}

export interface NewRunOptions extends FlowOptions {
  /** Nothing is started if the workflow has a run with this id. So a call with an id can be repeated after a timeout. */
  readonly id?: string | undefined;
  /** `list` finds the run and its children by these. */
  readonly tags?: Readonly<Record<string, string>> | undefined;
}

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

export interface NewJobOptions extends JobOptions, FlowOptions {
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
