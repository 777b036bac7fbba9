/** What happens when an instance starts: its code gets its place among the versions of the function, and its options apply. */
import { requireText, requireWhole } from "@synod/machines/internal";
import { workflowLimits } from "./limits.ts";
import { runsFrom } from "./reads.ts";
import { RunLifecycle, workflowOf, type StoredWorkflow, type WorkflowContext, type Workflows } from "./run-state.ts";

interface Page {
  readonly workflow: string;
  readonly from: number;
}

/** The place of an instance's code among the versions of its function. */
export interface Lineage {
  /** The versions that were first deployed before it. */
  readonly earlier: readonly string[];
  /** Those that it has followed, and whose changes it may therefore have made permanent. */
  readonly predecessors: readonly string[];
}

export function join(
  all: Workflows,
  { workflow: name, keepMs, code }: { readonly workflow: string; readonly keepMs: number; readonly code: string },
  context: WorkflowContext,
): Lineage {
  requireWhole("keepMs", keepMs, 0);
  requireText("code", code);
  const workflow = workflowOf(all, name);
  if (workflow.keepMs !== keepMs) {
    workflow.keepMs = keepMs;
    keepAnew(all, { workflow: name, from: 0 }, context);
  }
  // Its code may fit the paused runs.
  resumePaused(all, { workflow: name, from: 0 }, context);
  noteCode(workflow, code);
  const codes = [...workflow.codes.keys()];
  return { earlier: codes.slice(0, codes.indexOf(code)), predecessors: predecessorsOf(workflow, code) };
}

/** A version keeps the place of its first deploy. So a rollback does not make it newer, and neither does a fix on top of that. */
function noteCode(workflow: StoredWorkflow, code: string): void {
  const { codes } = workflow;
  if (!codes.has(code)) codes.set(code, workflow.lastCode);
  workflow.lastCode = code;
  const [oldest = ""] = codes.keys();
  if (codes.size <= workflowLimits.codes) return;
  codes.delete(oldest);
  workflow.pauses.delete(oldest);
}

/** The first version is left out: if it has a change, the code from before that is unknown, and this may be it. */
function predecessorsOf({ codes }: StoredWorkflow, code: string): string[] {
  const found = new Set<string>();
  for (let each = codes.get(code); each !== undefined && codes.get(each) && !found.has(each); each = codes.get(each)) {
    found.add(each);
  }
  return [...found].filter((each) => each !== code);
}

export function resumePaused(all: Workflows, { workflow, from }: Page, context: WorkflowContext): void {
  const { runs, next } = runsFrom(workflowOf(all, workflow), { states: ["paused"], from });
  for (const run of runs) {
    run.pauses = 0;
    RunLifecycle.of(all, { workflow, id: run.id }, context)?.resume();
  }
  if (next !== undefined) context.after(0).resumePaused({ workflow, from: next });
}

export function notePause({ run, workflow }: RunLifecycle, code: string): void {
  if (run.pausedBy?.includes(code) !== true) run.pausedBy = [...(run.pausedBy ?? []), code];
  workflow.pauses.set(code, (workflow.pauses.get(code) ?? 0) + 1);
}

/** Changes whenever other code pauses a run. */
export function pausesByOthers({ pauses }: StoredWorkflow, code: string): number {
  return pauses.entries().reduce((sum, [each, count]) => (each === code ? sum : sum + count), 0);
}

/**
 * Resumes paused runs that this code has not tried, and returns their number. The instance asks for jobs right behind this command,
 * so that it gets them before the instances that have paused them.
 */
export function adopt(
  all: Workflows,
  { workflow, code, wanted }: { readonly workflow: string; readonly code: string; readonly wanted: number },
  context: WorkflowContext,
): number {
  let count = 0;
  for (let from: number | undefined = 0; from !== undefined && count < wanted;) {
    const { runs, next } = runsFrom(workflowOf(all, workflow), { states: ["paused"], from });
    const untried = runs.filter(({ job, pausedBy }) => job === "" && pausedBy?.includes(code) !== true);
    for (const { id } of untried.slice(0, wanted - count)) RunLifecycle.of(all, { workflow, id }, context)?.resume();
    count += untried.length;
    from = next;
  }
  return count;
}

/** Applies a new `keepMs` to the runs that have ended. */
export function keepAnew(all: Workflows, { workflow, from }: Page, context: WorkflowContext): void {
  const { runs, next } = runsFrom(workflowOf(all, workflow), { states: ["completed", "cancelled"], from });
  for (const { id } of runs) RunLifecycle.of(all, { workflow, id }, context)?.keep();
  if (next !== undefined) context.after(0).keepAnew({ workflow, from: next });
}
