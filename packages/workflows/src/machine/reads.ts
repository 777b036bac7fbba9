/** The queries for runs. Each answer is a page, whatever the size of a run or the number of runs. */
import {
  awaitedLimitOf,
  newLine,
  oldestWaitingMs,
  unservedOf,
  type AwaitedLimit,
  type TakenTask,
} from "@synod/jobs/internal";
import { requireWhole } from "@synod/machines/internal";
import { answeredWaits, newsOf } from "./arrivals.ts";
import {
  partsOfKey,
  sizeOfStep,
  type News,
  type OpenStep,
  type RunName,
  type RunState,
  type StepOutcome,
  type StoredSignal,
} from "./history.ts";
import { outcomeOfRun } from "./lifecycle.ts";
import { workflowLimits } from "./limits.ts";
import { ownStepOf, stepRowsOf } from "./open-steps.ts";
import { pagesFrom } from "./stored-history.ts";
import type { StoredRun, StoredStep, StoredWorkflow, Tags, WorkflowTables } from "./tables.ts";

/** Times are in milliseconds since 1970. */
export interface RunSummary {
  readonly id: string;
  readonly state: RunState;
  readonly startedAt: number;
  readonly endedAt: number | undefined;
  /** Why it is paused, or has no result. */
  readonly error: string | undefined;
  readonly tags: Tags;
  /** Of its steps that have failed and will be tried again, the one that is next. */
  readonly backoff: Backoff | undefined;
  /** Whether it is ready, and no instance has worked on its workflow for 10 s. */
  readonly isUnserved: boolean;
}

export interface Backoff {
  readonly step: string;
  readonly error: string;
  readonly attempts: number;
  readonly nextAt: number;
}

export interface WorkflowSummary {
  readonly name: string;
  /** The number of runs in each state. */
  readonly counts: Readonly<Record<RunState, number>>;
  /** The runs that wait for an instance, and those that one has. */
  readonly ready: number;
  readonly active: number;
  /** How long the next run has waited for an instance. Undefined if there is none. */
  readonly oldestWaitingMs: number | undefined;
  /** The runs that have a `backoff`, and those that are unserved. */
  readonly retrying: number;
  readonly unserved: number;
}

/** Pages go through the history, and then through the open steps. */
export interface RunCursor {
  readonly position: number;
  /** The key of the first open step. */
  readonly key?: string | undefined;
  /** Only from an instance: the revision whose open children it knows, or 0. */
  readonly knownRevision?: number | undefined;
}

export interface RunPage extends RunSummary, Readonly<Pick<StoredRun, "token" | "hold" | "revision" | "expectedBy">> {
  readonly generation: number;
  readonly trace: string | undefined;
  readonly parent: RunName | undefined;
  /** What it waits for before it may begin. */
  readonly limit: AwaitedLimit | undefined;
  readonly outcome: StepOutcome | undefined;
  readonly isCancelling: boolean;
  /** See `decodeEntries`. They begin at the position `first`, which may be before the one that was asked for. */
  readonly history: string;
  readonly first: number;
  readonly open: readonly OpenStep[];
  /** The number of signals that it has not taken. */
  readonly signals: number;
  /** Only in the last page for an instance. */
  readonly news: News | undefined;
  /** Where the next page begins; undefined after the last one. */
  readonly next: RunCursor | undefined;
}

export interface TakenRun extends TakenTask {
  readonly token: string;
  readonly generation?: number | undefined;
  /** Only for a small run. */
  readonly page: RunPage | undefined;
}

/** The keys of children lie between these two. */
const childKeys = { from: "child ", to: "child!" } as const;

export function read(
  tables: WorkflowTables,
  request: RunName & RunCursor,
  { now }: { readonly now: number },
): RunPage | undefined {
  requireWhole("position", request.position, 0);
  const run = tables.runs.get([request.workflow, request.id]);
  return run && pageOf(tables, run, request, now);
}

export function pageOf(tables: WorkflowTables, run: Readonly<StoredRun>, cursor: RunCursor, nowMs: number): RunPage {
  const { knownRevision } = cursor;
  const open: OpenStep[] = [];
  let { position } = cursor;
  let first = position;
  let history = "";
  let next: RunCursor | undefined;
  for (const page of pagesFrom(tables, run, position)) {
    if (history.length >= workflowLimits.pageBytes) {
      next = { position, knownRevision };
      break;
    }
    first = Math.min(first, page.first);
    history += page.text;
    position = page.end;
  }
  let sizeBytes = history.length;
  const answered = knownRevision === undefined ? answeredWaits(tables, run) : [];
  for (const step of next === undefined ? stepsFrom(tables, run, cursor) : []) {
    if (sizeBytes >= workflowLimits.pageBytes) {
      next = { position, key: step.key, knownRevision };
      break;
    }
    open.push(shown(step, nowMs, answered.includes(step.key)));
    sizeBytes += sizeOfStep(step.key);
  }
  const own = next === undefined ? ownStepOf(run) : undefined;
  if (own !== undefined) open.push(shown(own, nowMs, false));
  const { token, generation = 0, trace, parent, hold, revision, expectedBy, isCancelling = false } = run;
  const news = next === undefined && knownRevision !== undefined ? newsOf(tables, run, nowMs) : undefined;
  const outcome = outcomeOfRun(run);
  return {
    ...summaryOf(tables, run, nowMs),
    token,
    generation,
    trace,
    parent: parent && { workflow: parent.workflow, id: parent.id },
    limit: awaitedLimitOf(run),
    hold,
    revision,
    expectedBy,
    outcome,
    isCancelling,
    history,
    first,
    open,
    news,
    signals: run.signals ?? 0,
    next,
  };
}

/** A child does not change while it is open. So waking a run with thousands of them reads none. */
function* stepsFrom(
  { steps }: WorkflowTables,
  run: Readonly<StoredRun>,
  { key: from = "", knownRevision = 0 }: RunCursor,
): Generator<StoredStep, undefined> {
  const { token, childrenAt = Infinity } = run;
  if (stepRowsOf(run) === 0) return undefined;
  const knowsChildren = knownRevision >= childrenAt;
  if (knowsChildren && from < childKeys.from) yield* steps.rows([token], { from, to: childKeys.from });
  yield* steps.rows([token], { from: knowsChildren && from < childKeys.to ? childKeys.to : from });
  return undefined;
}

/** A page of the signals that a run has not taken, by name and order. An empty one is the last. */
export function signals(
  tables: WorkflowTables,
  { token, from }: { readonly token: string; readonly from?: readonly [name: string, order: number] | undefined },
): StoredSignal[] {
  const page: StoredSignal[] = [];
  let sizeBytes = 0;
  for (const { name, value, order } of tables.signals.rows([token], { from })) {
    page.push({ name, value, order });
    sizeBytes += sizeOfStep(name, value);
    if (sizeBytes >= workflowLimits.pageBytes) break;
  }
  return page;
}

export function countsOf({
  running,
  waiting,
  paused,
  completed,
  failed,
  cancelled,
}: Readonly<StoredWorkflow>): WorkflowSummary["counts"] {
  return { running, waiting, paused, completed, failed, cancelled };
}

export function workflowSummaryOf(
  { runs, lines }: WorkflowTables,
  workflow: Readonly<StoredWorkflow>,
  nowMs: number,
): WorkflowSummary {
  const { name } = workflow;
  const line = lines.get(name) ?? newLine(name);
  return {
    name,
    counts: countsOf(workflow),
    ready: line.waiting,
    active: line.active,
    oldestWaitingMs: oldestWaitingMs(runs, line, nowMs),
    retrying: workflow.retrying,
    unserved: unservedOf(runs, line, nowMs),
  };
}

export function summaryOf(tables: WorkflowTables, run: Readonly<StoredRun>, nowMs: number): RunSummary {
  const { id, state, startedAt, endedAt, error, tags = {} } = run;
  const backoff = run.isRetrying === true ? backoffOf(tables, run) : undefined;
  const isUnserved = run.stage === "waiting" && isUnservedWorkflow(tables, run.queue, nowMs);
  return { id, state, startedAt, endedAt, error, tags, backoff, isUnserved };
}

export function isUnservedWorkflow({ runs, lines }: WorkflowTables, name: string, nowMs: number): boolean {
  return unservedOf(runs, lines.get(name) ?? newLine(name), nowMs) > 0;
}

function backoffOf({ agenda, steps }: WorkflowTables, { token }: Readonly<StoredRun>): Backoff | undefined {
  for (const { key, at: nextAt } of agenda.rows([token])) {
    const { failures: attempts, lastError: error = "" } =
      (key.startsWith("step ") ? steps.get([token, key]) : undefined) ?? {};
    if (attempts !== undefined) return { step: partsOfKey(key).name, error, attempts, nextAt };
  }
  return undefined;
}

function shown(step: StoredStep, nowMs: number, isAnswered: boolean): OpenStep {
  const { key, number, startedAt, failures, lastError, at, lacksId, isListening, names, child, awaited = child } = step;
  const isDue = at !== undefined && at <= nowMs;
  const isOver = isAnswered || (isDue && !key.startsWith("step "));
  return {
    key,
    number,
    startedAt,
    failures,
    lastError,
    until: isDue ? undefined : at,
    isOver,
    lacksId,
    isListening,
    names,
    awaited,
    limit: awaitedLimitOf(step),
  };
}
