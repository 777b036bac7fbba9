/** Writes the rows of one earlier run. */
import { countInLine, newTask, type Task } from "@synod/jobs/internal";
import { inputEntry } from "../machine/history.ts";
import { nextOrder, OpenSteps } from "../machine/open-steps.ts";
import { append } from "../machine/stored-history.ts";
import type { StoredRun, StoredStep, WorkflowTables } from "../machine/tables.ts";
import { setTags } from "../machine/tags.ts";
import { decodeEarlierEntry, type EarlierRun, type EarlierStep } from "./earlier-runs.ts";

export interface RunSetting {
  readonly workflow: string;
  readonly keepMs: number;
  /** When the timer of the run was to resume or forget it; 0 if it had none. */
  readonly timerAt: number;
  readonly now: number;
}

export function writeRun(tables: WorkflowTables, earlier: EarlierRun, setting: RunSetting): void {
  const run = rowOf(earlier, setting);
  const { input, output, checked, checkedBy } = earlier;
  append(tables, run, inputEntry(input, checkedBy === undefined ? checked : { schema: "", output }, checkedBy));
  for (const entry of earlier.history) append(tables, run, decodeEarlierEntry(entry));
  const steps = new OpenSteps(tables, run);
  for (const [key, step] of Object.entries(earlier.open ?? {})) writeStep(tables, run, key, step, earlier);
  for (const key of earlier.listening ?? []) {
    const step = steps.get(key);
    if (step !== undefined) steps.listen(step, true);
  }
  writeLists(tables, run, earlier);
  Object.assign(run, stageOf(earlier, steps.dueAt, setting));
  if (run.backoffs !== undefined && (run.state === "running" || run.state === "waiting")) {
    run.isRetrying = true;
    setTags(tables, run, true);
    tables.workflows.update(run.queue, { retrying: (tables.workflows.get(run.queue)?.retrying ?? 0) + 1 });
  }
  tables.runs.insert(run);
  countInLine(tables.lines, run);
}

function rowOf(earlier: EarlierRun, { workflow, now }: RunSetting): StoredRun {
  const { id, token, startedAt, state, sizeBytes, endedAt, outcome, starts, news = 0 } = earlier;
  const { pause, pauses, pausedBy, failure } = earlier;
  const number = Number.parseInt(token.slice(token.indexOf("-") + 1), 36);
  const error = outcome === undefined ? pause : outcome.error;
  return {
    queue: workflow,
    id,
    ...newTask,
    place: number + 1,
    since: now,
    token,
    startedAt,
    number,
    state,
    // An instance that took it without a report had begun no step.
    revision: earlier.revision === 0 ? 0 : earlier.revision + 1,
    entries: 0,
    tail: "",
    sizeBytes,
    ...(outcome !== undefined && { outcome: outcome.value, endedAt }),
    ...(error !== undefined && { error }),
    ...(starts !== undefined && { starts }),
    ...(news > 0 && { news }),
    ...(earlier.cancel !== undefined && { isCancelling: true }),
    ...(failure !== undefined && { failedBy: failure.code }),
    ...(pauses !== undefined && { pauses, pausedBy }),
  };
}

/** News that had arrived have no time. They get the start of the run, so they keep their order, and come before all that is due. */
function writeStep(tables: WorkflowTables, run: StoredRun, key: string, step: EarlierStep, earlier: EarlierRun): void {
  const { startedAt, revision, failures, lastError, names, child, lacksId, outcome, until } = step;
  const hasArrived = outcome !== undefined || earlier.arrived?.has(key) === true;
  const at = hasArrived ? run.startedAt : until;
  const order = hasArrived && step.order !== undefined ? step.order : nextOrder(run);
  const fields: Partial<StoredStep> = {
    revision: revision + 1,
    ...(failures !== undefined && { failures, lastError }),
    ...(names !== undefined && { names }),
    ...(child !== undefined && { child }),
    ...(lacksId === true && { lacksId }),
    // The end of a sleep or timeout is only a time.
    ...(outcome !== undefined && outcome.value !== "" && { value: outcome.value, error: outcome.error }),
    ...(at !== undefined && { at, order }),
  };
  new OpenSteps(tables, run).open(key, startedAt, fields);
  // A wait enters the agenda when it listens.
  if (at === undefined || key.startsWith("signal ")) return;
  tables.agenda.insert({ token: run.token, at, order, key });
  run.agenda = (run.agenda ?? 0) + 1;
  if (failures !== undefined) run.backoffs = (run.backoffs ?? 0) + 1;
}

function writeLists(tables: WorkflowTables, run: StoredRun, { signals = [], parents = [], failure }: EarlierRun): void {
  const { token, startedAt: at } = run;
  for (const { name, value, order, checked } of signals)
    tables.signals.insert({ token, name, value, at, order, ...(checked && { checked }) });
  if (signals.length > 0) run.signals = signals.length;
  for (const { token: relative, key, workflow, id } of parents) {
    if (tables.waiters.get([token, relative, key]) === undefined) run.waiters = (run.waiters ?? 0) + 1;
    tables.waiters.put({ token, relative, key, workflow, id });
  }
  failure?.steps.forEach(({ key, isHandled, child }, order) =>
    tables.failedSteps.insert({ token, order, key, isHandled, child }),
  );
}

function stageOf(
  { state, job, endedAt = 0 }: EarlierRun,
  dueAt: number | undefined,
  { keepMs, timerAt }: RunSetting,
): Pick<Task, "stage" | "rank"> {
  if (state === "failed") return { stage: "dead", rank: 0 };
  // Version 1 kept a run for the keepMs of its end, also if that was lowered afterwards.
  if (state === "completed" || state === "cancelled")
    return { stage: "completed", rank: Math.max(endedAt, timerAt - keepMs) };
  if (state === "running" || job !== "") return { stage: "waiting", rank: 0 };
  if (state === "paused") return { stage: "delayed", rank: timerAt };
  return dueAt === undefined ? { stage: "blocked", rank: 0 } : { stage: "delayed", rank: dueAt };
}
