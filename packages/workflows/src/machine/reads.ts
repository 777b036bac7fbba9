/** The queries for runs. Each answer is a page, whatever the size of a run or the number of runs. */
import { requireWhole } from "@synod/machines/internal";
import { arrivalsOf } from "./arrivals.ts";
import { sizeOfStep, type Arrival, type OpenStep, type RunName, type RunState } from "./history.ts";
import { workflowLimits } from "./limits.ts";
import { numberOf, type StoredRun, type StoredStep, type StoredWorkflow, type Workflows } from "./run-state.ts";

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
}

export interface RunPage
  extends
    RunSummary,
    Readonly<Pick<StoredRun, "token" | "job" | "revision" | "input" | "checked" | "checkedBy" | "output" | "outcome">> {
  readonly isCancelling: boolean;
  /** See `decodeEntry`. */
  readonly history: readonly string[];
  readonly open: readonly OpenStep[];
  /** Only the last page has these two. The signals are the names of those that the run has not taken. */
  readonly arrivals: readonly Arrival[];
  readonly signals: readonly string[];
  /** Where the next page begins; undefined after the last one. */
  readonly next: number | undefined;
}

export interface RunList {
  readonly runs: readonly RunSummary[];
  readonly next: number | undefined;
}

const minListed = 250;

/** The positions count through the history, and then through the open steps. */
export function read(all: Workflows, { workflow, id, from }: RunName & { readonly from: number }): RunPage | undefined {
  requireWhole("from", from, 0);
  const run = all.get(workflow)?.runs.get(id);
  if (run === undefined) return undefined;
  const history = [] as string[];
  const open = [] as OpenStep[];
  const steps = Object.entries(run.open ?? {});
  const end = run.history.length + steps.length;
  let position = from;
  for (let sizeBytes = 0; position < end && sizeBytes < workflowLimits.pageBytes; position++) {
    const entry = run.history[position];
    const step = steps[position - run.history.length];
    if (entry !== undefined) history.push(entry);
    else if (step !== undefined) open.push(shown(run, ...step));
    sizeBytes += sizeOfStep(step?.[0] ?? "", entry);
  }
  const { token, job, revision, input, checked, checkedBy, output, outcome } = run;
  const isLast = position >= end;
  return {
    ...summaryOf(run),
    token,
    job,
    revision,
    input,
    checked,
    checkedBy,
    output,
    outcome,
    isCancelling: run.cancel !== undefined,
    history,
    open,
    arrivals: isLast ? arrivalsOf(run) : [],
    signals: isLast ? (run.signals ?? []).map(({ name }) => name) : [],
    next: isLast ? undefined : position,
  };
}

export interface ListRequest {
  readonly workflow: string;
  readonly states: readonly RunState[];
  /** The `next` of the page before; undefined for the first one. */
  readonly from?: number | undefined;
  readonly isNewestFirst?: boolean | undefined;
  readonly startedUntil?: number | undefined;
}

export function list(all: Workflows, { workflow: name, ...request }: ListRequest): RunList {
  const workflow = all.get(name);
  const { runs, next } = workflow === undefined ? { runs: [], next: undefined } : runsFrom(workflow, request);
  const sorted = runs.toSorted((one, other) => numberOf(one) - numberOf(other)).map(summaryOf);
  return { runs: request.isNewestFirst === true ? sorted.toReversed() : sorted, next };
}

export function runsFrom(
  workflow: StoredWorkflow,
  { states, from, isNewestFirst, startedUntil = Infinity }: Omit<ListRequest, "workflow">,
): { readonly runs: readonly StoredRun[]; readonly next: number | undefined } {
  const lists = [...new Set(states)].map((state) => workflow.groups[state]);
  const inOrder = (one: number, other: number): number => (isNewestFirst === true ? other - one : one - other);
  const last = lastGroupUntil(workflow, lists, startedUntil);
  const isLeft = (group: number): boolean => group <= last && (from === undefined || inOrder(from, group) <= 0);
  const groups = new Set(lists.flatMap((each) => [...each.keys()]).filter(isLeft));
  const runs: StoredRun[] = [];
  for (const group of [...groups].toSorted(inOrder)) {
    if (runs.length >= minListed) return { runs, next: group };
    const ids = lists.flatMap((each) => [...(each.get(group) ?? [])]);
    runs.push(...ids.flatMap((id) => workflow.runs.get(id) ?? []).filter(({ startedAt }) => startedAt <= startedUntil));
  }
  return { runs, next: undefined };
}

/** Groups are in the order of their starts, so one run that is too new rules out all later groups. */
function lastGroupUntil({ runs }: StoredWorkflow, lists: readonly Map<number, Set<string>>[], time: number): number {
  if (time === Infinity) return Infinity;
  const tooNew = lists.flatMap((each) => [...each]).filter(([, [id = ""]]) => (runs.get(id)?.startedAt ?? 0) > time);
  return tooNew.reduce((last, [group]) => Math.min(last, group), Infinity);
}

function summaryOf({ id, state, startedAt, endedAt, pause, outcome }: StoredRun): RunSummary {
  return { id, state, startedAt, endedAt, error: pause ?? outcome?.error };
}

function shown({ listening }: StoredRun, key: string, step: StoredStep): OpenStep {
  const { startedAt, failures, lastError, until, lacksId } = step;
  return { key, startedAt, failures, lastError, until, lacksId, isListening: listening?.has(key) };
}
