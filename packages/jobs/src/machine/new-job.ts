/** A job as a client or a command adds it. */
import type { NewJobOptions } from "@synod/machines/internal";
import { encodeData } from "./job-data.ts";
import { jobLimits } from "./limits.ts";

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
export type { AddedJob, JobOptions, NewJobOptions } from "@synod/machines/internal";
