/** A job as a client or a command adds it. */
import { encodeData } from "./job-data.ts";
import { jobLimits } from "./limits.ts";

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

export interface JobSettings {
  readonly delayMs: number;
  readonly attempts: number;
  readonly backoffMs: number;
  readonly keepIdMs: number;
  readonly maxJobs: number;
  readonly maxBytes: number;
}

/** A setting is missing if it is the usual one. */
export interface NewJob extends Partial<JobSettings> {
  readonly queue: string;
  readonly id: string;
  readonly key?: string | undefined;
  readonly data: string;
  /** What a schema has made of the data, or `sameAsData`. Missing if no schema has checked them. */
  readonly output?: string | undefined;
}

/** Most jobs have these, so they are neither sent nor stored. They belong to the version of the queues. */
export const usualJobSettings: JobSettings = {
  delayMs: 0,
  attempts: 5,
  backoffMs: 1000,
  keepIdMs: 0,
  maxJobs: 1_000_000,
  maxBytes: jobLimits.sizeBytes / 2,
};

/** `keepIdMs` applies only to an id that the caller gives. */
export const defaultJobSettings: JobSettings = { ...usualJobSettings, keepIdMs: 600_000 };

const settingNames = ["delayMs", "attempts", "backoffMs", "keepIdMs", "maxJobs", "maxBytes"] as const;
const optionNames: ReadonlySet<string> = new Set(["id", "key", "delayMs", "attempts", "backoffMs", "keepIdMs"]);

/** @throws TypeError for an unknown option, or data that is not plain; RangeError if it is too large */
export function newJob(
  queue: string,
  data: unknown,
  options: NewJobOptions,
  newId: () => string,
  defaults = defaultJobSettings,
): NewJob {
  for (const name in options) {
    if (!optionNames.has(name))
      throw new TypeError(
        `add: there is no option ${name}; expected id, key, delayMs, attempts, backoffMs or keepIdMs`,
      );
  }
  const { id = newId(), key, delayMs = defaults.delayMs, attempts = defaults.attempts } = options;
  const { backoffMs = defaults.backoffMs, keepIdMs = options.id === undefined ? 0 : defaults.keepIdMs } = options;
  const settings = { delayMs, attempts, backoffMs, keepIdMs, maxJobs: defaults.maxJobs, maxBytes: defaults.maxBytes };
  const job: { -readonly [Name in keyof NewJob]: NewJob[Name] } = { queue, id, data: encodeData(data) };
  if (key !== undefined) job.key = key;
  for (const name of settingNames) if (settings[name] !== usualJobSettings[name]) job[name] = settings[name];
  return job;
}
