/** The queries for runs. Each answer is a page, whatever the size of a run or the number of runs. */
import { newLine, oldestWaitingMs, type TakenTask } from "@synod/jobs/internal";
import { requireWhole } from "@synod/machines/internal";
import { answeredWaits, newsOf } from "./arrivals.ts";
import { sizeOfStep, type News, type OpenStep, type RunName, type RunState, type StepOutcome } from "./history.ts";
import { outcomeOfRun } from "./lifecycle.ts";
import { workflowLimits } from "./limits.ts";
import { ownStepOf, stepRowsOf } from "./open-steps.ts";
import { pagesFrom } from "./stored-history.ts";
import type { StoredRun, StoredStep, StoredWorkflow, WorkflowTables } from "./tables.ts";

/** Times are in milliseconds since 1970. */
export interface RunSummary {
  readonly id: string;
  readonly state: RunState;
  readonly startedAt: number;
  readonly endedAt: number | undefined;
  /** Why it is paused, or has no result. */
  readonly error: string | undefined;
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
  readonly outcome: StepOutcome | undefined;
  readonly isCancelling: boolean;
  /** See `decodeEntries`. They begin at the position `first`, which may be before the one that was asked for. */
  readonly history: string;
  readonly first: number;
  readonly open: readonly OpenStep[];
  /** Only the last page has these: for an instance its news, and for others the names of the signals that the run has not taken. */
  readonly news: News | undefined;
  readonly signals: readonly string[];
  /** Where the next page begins; undefined after the last one. */
  readonly next: RunCursor | undefined;
}

export interface TakenRun extends TakenTask {
  readonly token: string;
  /** Only for a small run. */
  readonly page: RunPage | undefined;
}

/** The start and the number of a run, by which lists are sorted. */
export type RunPosition = readonly [startedAt: number, number: number];

export interface RunList {
  readonly runs: readonly RunSummary[];
  readonly next: RunPosition | undefined;
}

export interface ListRequest {
  readonly workflow: string;
  readonly states: readonly RunState[];
  /** The `next` of the page before; undefined for the first one. */
  readonly from?: RunPosition | undefined;
  readonly isNewestFirst?: boolean | undefined;
  readonly startedUntil?: number | undefined;
}

const listedRuns = 250;
/** A list ends earlier when it has read results of this size. */
const listedBytes = 4 * 1024 * 1024;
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
  const { token, hold, revision, expectedBy, isCancelling = false } = run;
  const news = next === undefined && knownRevision !== undefined ? newsOf(tables, run, nowMs) : undefined;
  const signals = next === undefined && knownRevision === undefined ? signalNamesOf(tables, run) : [];
  const outcome = outcomeOfRun(run);
  return {
    ...summaryOf(run),
    token,
    hold,
    revision,
    expectedBy,
    outcome,
    isCancelling,
    history,
    first,
    open,
    news,
    signals,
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

function signalNamesOf({ signals }: WorkflowTables, { token, signals: count = 0 }: Readonly<StoredRun>): string[] {
  const all = count === 0 ? [] : Array.from(signals.rows([token]), ({ name, order }) => ({ name, order }));
  return all.toSorted((one, other) => one.order - other.order).map(({ name }) => name);
}

/** It merges the runs of the states, each of which has its own part of the index. */
export function list({ runs }: WorkflowTables, request: ListRequest): RunList {
  const { workflow, states, from, isNewestFirst = false, startedUntil = Infinity } = request;
  const end = [startedUntil + 1] as const;
  const range = isNewestFirst
    ? { to: from === undefined ? end : ([from[0], from[1] + 1] as const), reverse: true }
    : { from, to: end };
  const sources = [...new Set(states)].map((state) => runs.byState.rows([workflow, state], range));
  const heads = sources.map((source) => source.next().value);
  const listed: RunSummary[] = [];
  for (let sizeBytes = 0; ;) {
    const [run] = heads
      .filter((head) => head !== undefined)
      .toSorted((one, other) => (isNewestFirst ? -1 : 1) * (one.number - other.number));
    if (run === undefined) return { runs: listed, next: undefined };
    if (listed.length === listedRuns || sizeBytes >= listedBytes) return { runs: listed, next: positionOf(run) };
    listed.push(summaryOf(run));
    sizeBytes += run.outcome?.length ?? 0;
    const at = heads.indexOf(run);
    heads[at] = sources[at]?.next().value;
  }
}

export function positionOf({ startedAt, number }: Readonly<StoredRun>): RunPosition {
  return [startedAt, number];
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
  };
}

function summaryOf({ id, state, startedAt, endedAt, error }: Readonly<StoredRun>): RunSummary {
  return { id, state, startedAt, endedAt, error };
}

function shown(
  { key, number, startedAt, failures, lastError, at, lacksId, isListening }: StoredStep,
  nowMs: number,
  isAnswered: boolean,
): OpenStep {
  const isDue = at !== undefined && at <= nowMs;
  const isOver = isAnswered || (isDue && !key.startsWith("step "));
  return { key, number, startedAt, failures, lastError, until: isDue ? undefined : at, isOver, lacksId, isListening };
}
