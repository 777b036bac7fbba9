/** What happens when an instance starts: its code gets its place among the versions of the function, and its options apply. */
import { requireText, requireWhole } from "@synod/machines/internal";
import { alertsOf, type RunLifecycle } from "./lifecycle.ts";
import { workflowLimits } from "./limits.ts";
import { positionOf, type RunPosition } from "./run-lists.ts";
import type { Runs } from "./runs.ts";
import type { StoredCode, StoredWorkflow, WorkflowTables } from "./tables.ts";

export interface PausedRuns {
  readonly workflow: string;
  readonly from?: RunPosition | undefined;
}

/** The place of an instance's code among the versions of its function. */
export interface Lineage {
  /** The versions that were first deployed before it. */
  readonly earlier: readonly string[];
  /** Those that it has followed, and whose changes it may therefore have made permanent. */
  readonly predecessors: readonly string[];
}

/** A command looks at this many paused runs. */
const pageRuns = 250;

export function join(
  runs: Runs,
  { workflow, keepMs, code }: { readonly workflow: string; readonly keepMs: number; readonly code: string },
): Lineage {
  requireWhole("keepMs", keepMs, 0);
  requireText("code", code);
  const line = runs.lineOf(workflow);
  if (line.workflow.keepMs !== keepMs) {
    line.workflow.keepMs = keepMs;
    line.ring();
  }
  // Its code may fit the paused runs.
  resumePaused(runs, { workflow });
  const codes = noteCode(runs.tables, line.workflow, code);
  const names = [...codes.keys()];
  return { earlier: names.slice(0, names.indexOf(code)), predecessors: predecessorsOf(codes, code) };
}

/**
 * Returns all versions in their order. A version keeps the place of its first deploy. So a rollback does not make it newer, and neither
 * does a fix on top of that.
 */
function noteCode({ codes }: WorkflowTables, workflow: StoredWorkflow, code: string): ReadonlyMap<string, StoredCode> {
  const all = [...codes.rows([workflow.name])].toSorted((one, other) => one.order - other.order);
  const order = (all.at(-1)?.order ?? 0) + 1;
  if (!all.some((each) => each.code === code))
    all.push(codes.insert({ workflow: workflow.name, code, order, before: workflow.lastCode, pauses: 0 }));
  workflow.lastCode = code;
  for (const oldest of all.splice(0, all.length - workflowLimits.codes)) codes.delete([workflow.name, oldest.code]);
  return new Map(all.map((each) => [each.code, each]));
}

/** The first version is left out: if it has a change, the code from before that is unknown, and this may be it. */
function predecessorsOf(codes: ReadonlyMap<string, StoredCode>, code: string): string[] {
  const before = (each: string): string => codes.get(each)?.before ?? "";
  const found = new Set<string>();
  for (let each = before(code); before(each) !== "" && !found.has(each); each = before(each)) found.add(each);
  return [...found].filter((each) => each !== code);
}

export function resumePaused(runs: Runs, page: PausedRuns): void {
  const next = visitPaused(runs, page, (lifecycle) => {
    lifecycle.run.pauses = 0;
    lifecycle.resume();
    return true;
  });
  if (next !== undefined) runs.context.after(0).resumePaused({ workflow: page.workflow, from: next });
}

export function notePause({ run, tables }: RunLifecycle, code: string): void {
  const alerts = alertsOf(tables, run.queue);
  const stored = tables.codes.get([run.queue, code]);
  if (run.pausedBy?.includes(code) !== true) run.pausedBy = [...(run.pausedBy ?? []), code];
  tables.alerts.put({ ...alerts, pauses: alerts.pauses + 1 });
  if (stored !== undefined) tables.codes.put({ ...stored, pauses: stored.pauses + 1 });
}

/** The alerts for an instance. `pauses` changes whenever other code pauses a run. */
export function alertsFor(
  tables: WorkflowTables,
  { workflow, code }: Readonly<Record<"workflow" | "code", string>>,
): { readonly count: number; readonly ids: readonly string[]; readonly pauses: number } {
  const { count, ids, pauses } = alertsOf(tables, workflow);
  return { count, ids, pauses: pauses - (tables.codes.get([workflow, code])?.pauses ?? 0) };
}

/**
 * Resumes paused runs that this code has not tried. Returns where to go on, unless it has seen all. The instance asks for runs right
 * behind this command, so that it gets them before the instances that have paused them.
 */
export function adopt(
  runs: Runs,
  { code, wanted, ...page }: PausedRuns & { readonly code: string; readonly wanted: number },
): RunPosition | undefined {
  let left = wanted;
  return visitPaused(runs, page, (lifecycle) => {
    if (lifecycle.isQueued || lifecycle.run.pausedBy?.includes(code) === true) return true;
    if (left-- <= 0) return false;
    lifecycle.resume();
    return true;
  });
}

/** Returns the position of the first run that it has left, or that `visit` has refused. */
function visitPaused(
  runs: Runs,
  { workflow, from }: PausedRuns,
  visit: (run: RunLifecycle) => boolean,
): RunPosition | undefined {
  let left = pageRuns;
  for (const run of runs.tables.runs.byState.rows([workflow, "paused"], { from })) {
    const lifecycle = runs.open({ workflow, id: run.id });
    if (left-- === 0 || (lifecycle !== undefined && !visit(lifecycle))) return positionOf(run);
  }
  return undefined;
}
