/** A run as `get` shows it. */
import { decodeData, type AwaitedLimit } from "@synod/jobs/internal";
import { partsOfKey } from "../machine/history.ts";
import type { HistoryEntry, OpenStep, RunName, StepKind, StoredSignal } from "../machine/history.ts";
import type { RunSummary } from "../machine/reads.ts";
import type { LoadedRun } from "./load.ts";
import { valueOf } from "./values.ts";

/** Times are in milliseconds since 1970. */
export interface StepStatus {
  readonly kind: StepKind;
  /** Empty for a sleep or a cancel, `machine.command` for a call, and the workflow for a child. */
  readonly name: string;
  readonly attempts: number;
  /** What a step, a call or a child has returned, or the value of a signal. */
  readonly result: unknown;
  /** Why its last failed attempt has failed, or why a wait has refused an operator's signal. */
  readonly error: string | undefined;
  /** Whether it has ended with that error. */
  readonly isFailed: boolean;
  /** Whether it is a wait that has ended without its signal. */
  readonly isTimedOut: boolean;
  /** The signal that has ended a wait, or stopped a step. */
  readonly signal: string | undefined;
  /** The signals that it listens for now. */
  readonly signals: readonly string[];
  /** The id of a child. */
  readonly child: string | undefined;
  /** The limit that holds back its next attempt. */
  readonly limit: AwaitedLimit | undefined;
  readonly startedAt: number;
  readonly endedAt: number | undefined;
  /** When its sleep, timeout or backoff ends. */
  readonly until: number | undefined;
}

/** After `continueWith`, its input, steps and children are those since then. */
export interface RunStatus<Input = unknown, Result = unknown> extends RunSummary {
  readonly input: Input;
  /** Undefined unless it is completed. */
  readonly result: Result | undefined;
  /** The steps that have ended, in that order. */
  readonly steps: readonly StepStatus[];
  /** The steps that have not. A wait that is over is in neither list until an instance has continued the run. */
  readonly waitsFor: readonly StepStatus[];
  /** The limit that holds back its beginning. */
  readonly limit: AwaitedLimit | undefined;
  /** The names of the signals that it has got and not taken, beginning with the oldest; and the same with their values. */
  readonly signals: readonly string[];
  readonly inbox: readonly { readonly name: string; readonly value: unknown }[];
  readonly parent: RunName | undefined;
  readonly children: readonly RunName[];
  /** How often it has continued with an empty history. */
  readonly continuations: number;
}

type Step = Partial<HistoryEntry & OpenStep> & Pick<OpenStep, "key" | "startedAt">;

export function runStatusOf(run: LoadedRun, stored: readonly StoredSignal[]): RunStatus {
  const {
    id,
    state,
    startedAt,
    endedAt,
    error,
    tags,
    backoff,
    isUnserved,
    outcome,
    limit,
    parent,
    generation: continuations,
  } = run;
  const inbox = stored
    .toSorted((one, other) => one.order - other.order)
    .map(({ name, value }) => ({ name, value: decodeData(value) }));
  return {
    id,
    state,
    startedAt,
    endedAt,
    error,
    tags,
    backoff,
    isUnserved,
    input: decodeData(run.input?.sent ?? run.input?.value ?? ""),
    result: state === "completed" && outcome !== undefined ? valueOf(outcome) : undefined,
    steps: run.history.flatMap(statusOf),
    waitsFor: run.open.filter(({ isOver }) => isOver !== true).flatMap(statusOf),
    limit,
    signals: inbox.map(({ name }) => name),
    inbox,
    parent,
    children: [...run.history, ...run.open].flatMap(childOf),
    continuations,
  };
}

function childOf({ key, awaited: id }: Pick<Step, "key" | "awaited">): RunName | [] {
  return id === undefined ? [] : { workflow: partsOfKey(key).name, id };
}

function statusOf(step: Step): StepStatus | [] {
  const {
    key,
    value = "",
    failures = 0,
    lastError,
    error = lastError,
    awaited,
    limit,
    startedAt,
    endedAt,
    until,
  } = step;
  const { kind, name } = partsOfKey(key);
  // A child without an outcome has outlived the run.
  if (kind === "start" || (kind === "child" && step.value === "")) return [];
  const isHeldBack = kind === "step" && (until ?? limit) !== undefined;
  const isFailed = step.error !== undefined;
  const hasResult = !isFailed && kind !== "changed" && kind !== "cancel";
  const isSignalled = kind === "signal" && value !== "";
  return {
    kind,
    name,
    attempts: failures + (isHeldBack ? 0 : 1),
    result: hasResult ? valueOf({ value }) : undefined,
    error,
    isFailed,
    isTimedOut: kind === "signal" && step.value === "",
    signal: step.signal ?? (isSignalled ? name : undefined),
    signals: step.isListening === true ? (step.names ?? [name]) : [],
    child: awaited,
    limit,
    startedAt,
    endedAt,
    until,
  };
}
