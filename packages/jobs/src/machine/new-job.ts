/** A job as a client or a command adds it. */
import { requireText, requireWhole, type FlowOptions, type NewJobOptions } from "@synod/machines/internal";
import { encodeData } from "./job-data.ts";

export interface JobSettings {
  readonly delayMs: number;
  readonly attempts: number;
  readonly backoffMs: number;
  readonly keepIdMs: number;
  readonly maxJobs: number;
  readonly maxBytes: number;
}

/** For a missing setting, that of the queue applies. */
export interface NewJob extends Partial<JobSettings>, FlowOptions {
  readonly queue: string;
  readonly id: string;
  /** Whether the caller has given the id. Only then does the queue's `keepIdMs` apply. */
  readonly isNamed?: boolean | undefined;
  readonly key?: string | undefined;
  readonly data: string;
  /** What a schema has made of the data, or `sameAsData`. Missing if no schema has checked them. */
  readonly output?: string | undefined;
  readonly trace?: string | undefined;
}

/** Rows leave these out, so they belong to the version of the queues. */
export const defaultJobSettings: JobSettings = {
  delayMs: 0,
  attempts: 5,
  backoffMs: 1000,
  keepIdMs: 600_000,
  maxJobs: Number.MAX_SAFE_INTEGER,
  maxBytes: Number.MAX_SAFE_INTEGER,
};

/** The names of Synod's own queues begin with this. */
const reserved = "synod/";
const settingNames = ["delayMs", "attempts", "backoffMs", "keepIdMs", "maxJobs", "maxBytes"] as const;
const optionNames = ["id", "key", "delayMs", "attempts", "backoffMs", "keepIdMs", "concurrency", "rate", "priority"];

/**
 * @param defaults those of the caller's `cluster.queue`
 * @throws TypeError for an unknown option, or data that is not plain; RangeError if it is too large
 */
export function newJob(
  queue: string,
  data: unknown,
  options: NewJobOptions,
  newId: () => string,
  defaults: Partial<JobSettings> = {},
): NewJob {
  for (const name in options) {
    if (!optionNames.includes(name))
      throw new TypeError(`add: there is no option ${name}; expected one of ${optionNames.join(", ")}`);
  }
  const { id = newId(), key, concurrency, rate, priority } = options;
  const given: { readonly [Name in keyof JobSettings]?: number | undefined } = options;
  const job: { -readonly [Name in keyof NewJob]: NewJob[Name] } = { queue, id, data: encodeData(data) };
  if (options.id !== undefined) job.isNamed = true;
  if (key !== undefined) job.key = key;
  if (concurrency !== undefined) job.concurrency = concurrency;
  if (rate !== undefined) job.rate = rate;
  if (priority !== undefined) job.priority = priority;
  for (const name of settingNames) {
    const { [name]: value = name === "keepIdMs" && options.id === undefined ? undefined : defaults[name] } = given;
    if (value !== undefined) job[name] = value;
  }
  return job;
}

/** Returns those that are given. @throws RangeError */
export function checkedSettings(given: {
  readonly [Name in keyof JobSettings]?: number | undefined;
}): Partial<JobSettings> {
  const settings: { -readonly [Name in keyof JobSettings]?: number } = {};
  for (const name of settingNames) {
    const value = given[name];
    if (value === undefined) continue;
    if (name === "attempts") requireWhole(name, value, 1, 1_000_000);
    else if (name === "maxJobs" || name === "maxBytes") requireWhole(name, value, 1, Number.MAX_SAFE_INTEGER);
    else requireWhole(name, value, 0);
    settings[name] = value;
  }
  return settings;
}

/** @throws TypeError, RangeError */
export function requireOwnQueue(name: string): void {
  requireText("queue", name);
  if (name.startsWith(reserved))
    throw new RangeError(`queue: names that begin with ${reserved} are reserved; rename ${name}`);
}

/** The queue whose dead letters are the failed timers of a machine. Their data have `command` and `input`. */
export function timerQueueOf(machine: string): string {
  return `${reserved}timers/${machine}`;
}
