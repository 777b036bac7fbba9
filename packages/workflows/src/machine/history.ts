/**
 * What an instance and the machine tell each other about a run. Each thing that the function asks of `run` is a step here:
 *
 *     ask --> open --------------------------------> settle --> an entry of the history
 *              |  the instance performs it, or         ^
 *              +- its outcome arrives in the machine --+
 *
 * Only the instance settles steps, so the history has the order in which the function got their outcomes.
 */
import { jobLimits, type AwaitedLimit } from "@synod/jobs/internal";
import type { FlowOptions } from "@synod/machines/internal";

export type RunState = "running" | "waiting" | "paused" | "completed" | "failed" | "cancelled";
export type StepKind = "step" | "sleep" | "signal" | "call" | "child" | "changed" | "cancel";
/** A `start` tells the function whether the id of its child was in use. It belongs to that child, so users do not see it. */
export type KeyKind = StepKind | "start";

export interface RunName {
  readonly workflow: string;
  readonly id: string;
}

export interface StepOutcome {
  /** The encoded result or error. Empty after a sleep or a timeout. */
  readonly value: string;
  /** The text of the error; undefined for a result. */
  readonly error?: string | undefined;
  /** The name of the signal that a wait for several has taken, or that has stopped a step. */
  readonly signal?: string | undefined;
  /** Set if the value is the output of a schema: the code that has run it, and what was sent if that differs. */
  readonly checkedBy?: string | undefined;
  readonly sent?: string | undefined;
}

/** What the schema of a sender has made of an input or signal. An instance with the same schema need not run it again. */
export interface Checked {
  readonly schema: string;
  /** Missing if it equals what was sent. */
  readonly output?: string | undefined;
}

export interface StoredSignal {
  readonly name: string;
  readonly value: string;
  readonly checked?: Checked | undefined;
  /** Its place among all news of its run. */
  readonly order: number;
  /** An operator has sent it to one wait, and has no schema. It is dropped if that wait does not take it. */
  readonly isAnswer?: boolean | undefined;
}

/** Times are in milliseconds since 1970. */
export interface OpenStep {
  readonly key: string;
  /** Grows with each step that the run opens. */
  readonly number: number;
  readonly startedAt: number;
  /** The number of failed attempts, and why the last one has failed. */
  failures?: number | undefined;
  lastError?: string | undefined;
  /** When its sleep, timeout or backoff ends. */
  until?: number | undefined;
  /** Whether its outcome has arrived. */
  readonly isOver?: boolean | undefined;
  /** Whether it is a wait that may take a signal now. */
  readonly isListening?: boolean | undefined;
  /** The signals of a wait for several, or the one that stops a step. */
  readonly names?: readonly string[] | undefined;
  /** Whether it is a child to retry whose id is not stored. The function must ask for it again. */
  lacksId?: boolean | undefined;
  /** The id of the run that it has started, or waits for. */
  readonly awaited?: string | undefined;
  /** The limit that holds back its next attempt. */
  readonly limit?: AwaitedLimit | undefined;
}

export interface HistoryEntry
  extends StepOutcome, Pick<OpenStep, "key" | "startedAt" | "failures" | "lastError" | "awaited"> {
  readonly endedAt: number;
  /** Only for the input, until an instance has checked it. */
  readonly checked?: Checked | undefined;
}

/** News of an open step. Without an outcome, its backoff has ended, or it has got its permits. */
export interface Arrival {
  readonly key: string;
  readonly outcome: StepOutcome | undefined;
  /** Set if the outcome is a signal. That is only offered, and stays stored until the instance takes it. */
  readonly offer?: Omit<StoredSignal, "value"> | undefined;
}

export interface News {
  readonly arrivals: readonly Arrival[];
  /** Whether the run has signals that it has not taken. */
  readonly hasSignals?: boolean | undefined;
  /** The keys of the steps whose `until` has come. The signal stays stored until one of them is settled for it. */
  readonly stops?: readonly string[] | undefined;
  /** When the next sleep, timeout or backoff ends. No alert says so, and the instance asks again then. */
  readonly dueInMs?: number | undefined;
}

export type Ask =
  | { readonly type: "step"; readonly flow?: FlowOptions | undefined; readonly until?: string | undefined }
  | { readonly type: "sleep"; readonly durationMs: number }
  | { readonly type: "signal"; readonly timeoutMs: number | undefined; readonly names?: readonly string[] | undefined }
  | { readonly type: "child"; readonly id: string; readonly input: string; readonly opensStart?: boolean }
  | {
      readonly type: "call";
      readonly machine: string;
      readonly version: number;
      readonly command: string;
      readonly input: string;
    };

export type StepEvent = { readonly key: string } & (
  | Ask
  /** The function has not asked for the steps that its start has opened. */
  | { readonly type: "retract" }
  /** The function has taken a change. */
  | { readonly type: "changed" }
  /** It has got RunCancelled for all open steps, except those of a clean-up that was under way. */
  | { readonly type: "cancel"; readonly spared: readonly string[] }
  /** Without an outcome, it is the one that has arrived. */
  | { readonly type: "settle"; readonly outcome?: StepOutcome | undefined }
  | { readonly type: "backoff"; readonly error: string; readonly backoffMs: number }
  /** An attempt that a rate counts has begun. */
  | { readonly type: "begun" }
  /** Encoded values. `isFirst` says that they are the first of their attempt. */
  | { readonly type: "emit"; readonly values: readonly string[]; readonly isFirst: boolean }
  /** A wait is awaited; or it has lost a race. */
  | { readonly type: "listen" | "ignore" }
  /** A wait takes the signal that was offered. */
  | { readonly type: "take"; readonly name: string; readonly order: number }
  /** The schema of a wait refuses the answer that was offered. */
  | { readonly type: "refuse"; readonly error: string }
  /** What a schema has made of the signal with this key, or of the input. */
  | { readonly type: "output"; readonly value: string }
);

export const inputKey = "input 1 ";
export const cancelKey = "cancel 1 ";

/** A step whose error has led to the failure of a run. It is handled if the function has asked for further steps after that error. */
export interface FailedStep {
  readonly key: string;
  readonly isHandled: boolean;
  /** The id of its child. */
  readonly child?: string | undefined;
}

/** Why an instance gives up a run. */
export type Ending =
  | { readonly type: "wait" }
  /** Another instance may go on with it. */
  | { readonly type: "leave" }
  | { readonly type: "pause"; readonly error: string }
  | {
      readonly type: "end";
      readonly outcome: StepOutcome;
      readonly failedSteps?: readonly FailedStep[] | undefined;
      /** The outcome is the input with which the run begins again. */
      readonly continues?: boolean | undefined;
    };

export interface RunReport extends RunName {
  readonly hold: number;
  /** That of the run, as far as the instance knows. */
  readonly revision: number;
  readonly events: readonly StepEvent[];
  readonly ending: Ending | undefined;
  /** Tells the function from its other versions. */
  readonly code: string;
  /** Whether the instance knows that the run is being cancelled. */
  readonly isCancelling?: boolean | undefined;
  /** With a pause or a failure: attempts are under way, so the instance keeps the run until it leaves. */
  readonly staysOn?: boolean | undefined;
  /** The report follows such a one, and has only the outcomes of these attempts. */
  readonly isLate?: boolean | undefined;
}

export interface Receipt extends News {
  /**
   * `waiting`: the instance is done until the run has news. `completed`: the run has the reported result. `over`: the instance is done for another
   * reason. `lost`: the hold has ended. `stale`: the instance must load the run. `cancelled`: it must first abort its attempts. The last three store nothing.
   */
  readonly status: "held" | "waiting" | "completed" | "over" | "lost" | "stale" | "cancelled";
  /** Of the steps that the report has asked for: those that must wait for a permit, and those whose beginning a rate must hear of. */
  readonly deferred?: readonly string[] | undefined;
  readonly rated?: readonly string[] | undefined;
}

/** @param count how often the run has used this kind and name, from 1 */
export function stepKeyOf(kind: KeyKind, name: string, count: number): string {
  return `${kind} ${count} ${name}`;
}

export function partsOfKey(key: string): { readonly kind: KeyKind; readonly name: string; readonly count: number } {
  const [kind, count, ...name] = key.split(" ");
  // `stepKeyOf` has made it.
  return { kind: kind as KeyKind, name: name.join(" "), count: Number(count) };
}

export function startKeyOf(childKey: string): string {
  const { name, count } = partsOfKey(childKey);
  return stepKeyOf("start", name, count);
}

/** The first entry of a history. @param checkedBy the code of the sender, if that goes on with the run itself */
export function inputEntry(input: string, checked: Checked | undefined, checkedBy: string | undefined): HistoryEntry {
  const entry = { key: inputKey, startedAt: 0, endedAt: 0, value: input };
  if (checked === undefined) return entry;
  if (checkedBy === undefined) return { ...entry, checked };
  return checked.output === undefined
    ? { ...entry, checkedBy }
    : { ...entry, value: checked.output, sent: input, checkedBy };
}

/**
 * A line of JSON, and then the entry's values, whose lengths that line has. In JSON, their bytes could take six times the room.
 *
 *     [key, start, duration, length of the value, rare fields?] "\n" value sent? output of the sender's schema?
 */
export function encodeEntry(entry: HistoryEntry): string {
  const { key, startedAt, endedAt, value, error, signal, checkedBy, sent, checked, failures, lastError, awaited } =
    entry;
  const head: unknown[] = [key, startedAt, endedAt - startedAt, value.length];
  if ((error ?? signal ?? checkedBy ?? checked ?? failures ?? awaited) === undefined)
    return `${JSON.stringify(head)}\n${value}`;
  const { schema, output } = checked ?? {};
  head.push({
    error,
    signal,
    checkedBy,
    failures,
    lastError,
    awaited,
    schema,
    sent: sent?.length,
    output: output?.length,
  });
  return `${JSON.stringify(head)}\n${value}${sent ?? ""}${output ?? ""}`;
}

export function decodeEntries(text: string): HistoryEntry[] {
  const entries: HistoryEntry[] = [];
  let at = 0;
  const take = (length: number): string => text.slice(at, (at += length));
  while (at < text.length) {
    const [key, startedAt, durationMs, length, rare] = JSON.parse(take(text.indexOf("\n", at) + 1 - at));
    const entry = { key, startedAt, endedAt: startedAt + durationMs, value: take(length) };
    if (rare === undefined) {
      entries.push(entry);
      continue;
    }
    const { schema, sent, output, ...fields } = rare;
    entries.push({
      ...entry,
      ...fields,
      sent: sent && take(sent),
      checked: schema && { schema, output: output && take(output) },
    });
  }
  return entries;
}

/** About the bytes that a step takes in a report or an answer. */
export function sizeOfStep(key: string, value = ""): number {
  return 3 * key.length + value.length + jobLimits.errorLength;
}
