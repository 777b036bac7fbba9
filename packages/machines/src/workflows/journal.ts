/**
 * What an instance and the machine tell each other about a run. Each thing that the function asks of `run` is a step here:
 *
 *     ask --> open --------------------------------> settle --> an entry of the journal
 *              |  the instance performs it, or         ^
 *              +- its outcome arrives in the machine --+
 *
 * Only the instance settles steps, so the journal has the order in which the function got their outcomes.
 */
import { jobLimits } from "../jobs/limits.ts";

export type RunState = "running" | "waiting" | "paused" | "completed" | "failed" | "cancelled";
export type StepKind = "step" | "sleep" | "signal" | "call" | "child" | "changed";

export interface RunName {
  readonly workflow: string;
  readonly id: string;
}

export interface StepOutcome {
  /** The encoded result or error. Empty after a sleep or a timeout. */
  readonly value: string;
  /** The text of the error; undefined for a result. */
  readonly error?: string | undefined;
}

/** Times are in milliseconds since 1970. */
export interface OpenStep {
  readonly key: string;
  readonly startedAt: number;
  /** The number of failed attempts, and why the last one has failed. */
  failures?: number | undefined;
  lastError?: string | undefined;
  /** When its sleep, timeout or backoff ends. */
  until?: number | undefined;
}

export interface JournalEntry extends StepOutcome, Omit<OpenStep, "until"> {
  readonly endedAt: number;
}

/** News of an open step. Without an outcome, its backoff has ended. */
export interface Arrival {
  readonly key: string;
  readonly outcome: StepOutcome | undefined;
}

export type Ask =
  | { readonly type: "step" | "changed" }
  | { readonly type: "sleep"; readonly durationMs: number }
  | { readonly type: "signal"; readonly timeoutMs: number | undefined }
  | { readonly type: "child"; readonly id: string; readonly input: string }
  | {
      readonly type: "call";
      readonly machine: string;
      readonly version: number;
      readonly command: string;
      readonly input: string;
    };

export type StepEvent = { readonly key: string } & (
  | Ask
  /** Without an outcome, it is the one that has arrived. */
  | { readonly type: "settle"; readonly outcome?: StepOutcome | undefined }
  | { readonly type: "backoff"; readonly error: string; readonly backoffMs: number }
);

/** The step whose error has ended a run. It is handled if the function has asked for further steps after that error. */
export interface FailedStep {
  readonly key: string;
  readonly isHandled: boolean;
}

/** Why an instance gives up a run. */
export type Ending =
  | { readonly type: "wait" }
  | { readonly type: "pause"; readonly error: string }
  | { readonly type: "end"; readonly outcome: StepOutcome; readonly failedStep?: FailedStep | undefined };

export interface RunReport extends RunName {
  /** The instance's job, and its hold on that. */
  readonly job: string;
  readonly hold: number;
  /** The number of reports that the instance knows to be stored. */
  readonly revision: number;
  readonly events: readonly StepEvent[];
  readonly ending: Ending | undefined;
}

export interface Receipt {
  /**
   * `waiting`: the report is stored, and the job is done until the run has news. `over`: the job is done for another reason. `lost`: the hold
   * has ended. `stale`: the instance must load the run. The last two store nothing.
   */
  readonly status: "held" | "waiting" | "over" | "lost" | "stale";
  readonly arrivals: readonly Arrival[];
}

/** @param count how often the run has used this kind and name, from 1 */
export function stepKeyOf(kind: StepKind, name: string, count: number): string {
  return `${kind} ${count} ${name}`;
}

export function partsOfKey(key: string): { readonly kind: StepKind; readonly name: string; readonly count: number } {
  const [kind, count, ...name] = key.split(" ");
  // `stepKeyOf` has made it.
  return { kind: kind as StepKind, name: name.join(" "), count: Number(count) };
}

/** An entry never changes, and as a string it takes a third of the memory. JSON has no line break, so the value can follow one. */
export function encodeEntry({ key, startedAt, endedAt, failures, lastError, error, value }: JournalEntry): string {
  const failed = lastError === undefined && error === undefined ? undefined : { failures, lastError, error };
  return `${JSON.stringify([key, startedAt, endedAt - startedAt, failed])}\n${value}`;
}

export function decodeEntry(entry: string): JournalEntry {
  const end = entry.indexOf("\n");
  const [key, startedAt, durationMs, failed] = JSON.parse(entry.slice(0, end));
  return { key, startedAt, endedAt: startedAt + durationMs, value: entry.slice(end + 1), ...failed };
}

/** About the bytes that a step takes in a report or an answer. */
export function sizeOfStep(key: string, value = ""): number {
  return 3 * key.length + value.length + jobLimits.errorLength;
}
