/** The limits of workflows, and the form in which their values are stored. */
import { encodeData } from "@synod/jobs/internal";
import type { StoredRun } from "./tables.ts";

export const workflowLimits = {
  /** Characters of the name of a workflow. */
  nameLength: 100,
  /** Characters of the id of a run. That of a scheduled run has the name of its schedule and a time. */
  idLength: 250,
  workflows: 10_000,
  /** An input, a result, an error or a signal. */
  valueBytes: 256 * 1024,
  /** The steps, sleeps, waits, calls and children of one run. */
  steps: 10_000,
  /** Their outcomes, and the signals that the run has not taken. */
  runBytes: 16 * 1024 * 1024,
  /** Signals that a run has not taken. */
  signals: 1000,
  /** The names of one wait. */
  signalNames: 100,
  /** The versions of a function whose order a workflow remembers. */
  codes: 1000,
  /** The steps that a start may open. */
  firstSteps: 16,
  /** The tags of a run. */
  tags: 10,
  /** A run keeps its latest events, up to this size. */
  eventBytes: 64 * 1024 * 1024,
  /** A report or an answer ends when it has reached this size. */
  pageBytes: 256 * 1024,
} as const;

/** From here on, `run.isLong` is true. Replays depend on these, so they must never change. */
export const longRun = { steps: 1000, sizeBytes: 4 * 1024 * 1024 } as const;

export const defaultKeepMs = 86_400_000;

/** The limit that a run has passed, if any. Its input is no step. */
export function exceededLimitOf({
  entries,
  steps = 0,
  starts = 0,
  sizeBytes,
}: Readonly<StoredRun>): string | undefined {
  if (entries - 1 + steps - starts > workflowLimits.steps) return `${workflowLimits.steps} steps`;
  return sizeBytes > workflowLimits.runBytes ? `${workflowLimits.runBytes} bytes of results` : undefined;
}

/** @throws TypeError if it is not plain data; RangeError if it is too large */
export function encodeValue(what: string, value: unknown): string {
  const maxBytes = workflowLimits.valueBytes;
  const advice = "store it elsewhere, and pass its address";
  return encodeData(value, {
    maxBytes,
    refusal: () => new RangeError(`${what} may have ${maxBytes} bytes, and has more; ${advice}`),
  });
}

/** `undefined` would look like a timeout, so a signal without a value has `true`. @throws like `encodeValue` */
export function encodeSignal(name: string, value: unknown = true): string {
  return encodeValue(`the signal ${name}`, value);
}
