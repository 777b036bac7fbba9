/** What happens when an instance starts: its code gets its place among the versions of the function, and its options apply. */
import { requireText, requireWhole } from "../jobs/limits.ts";
import { workflowLimits } from "./limits.ts";
import { runsFrom } from "./reads.ts";
import { Life, workflowOf, type StoredWorkflow, type WorkflowContext, type Workflows } from "./run-state.ts";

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
  if (codes.size > workflowLimits.codes) codes.delete(oldest);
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
    Life.of(all, { workflow, id: run.id }, context)?.resume();
  }
  if (next !== undefined) context.after(0).resumePaused({ workflow, from: next });
}

/** Applies a new `keepMs` to the runs that have ended. */
export function keepAnew(all: Workflows, { workflow, from }: Page, context: WorkflowContext): void {
  const { runs, next } = runsFrom(workflowOf(all, workflow), { states: ["completed", "cancelled"], from });
  for (const { id } of runs) Life.of(all, { workflow, id }, context)?.keep();
  if (next !== undefined) context.after(0).keepAnew({ workflow, from: next });
}
