/** The views of the runs of a workflow. */
import type { Views } from "@synod/cli/console-api";
import type { RunState, RunSummary } from "@synod/workflows/internal";
import type { Workflow } from "@synod/workflows/internal/worker";
import { BadRequest, pageRows, type Asked } from "./request.ts";
import { showWhole } from "./values.ts";

const pageSteps = 200;

/**
 * A page begins at a time, so that it stays in place while new runs start. Many runs may start in one millisecond, so `from`
 * also has the number of those that earlier pages have shown.
 */
export async function runsView(workflow: Workflow, asked: Asked): Promise<Views["runs"]> {
  const from = asked.optional("from");
  if (from !== undefined && !/^\d+-\d+$/.test(from)) throw new BadRequest("from: expected TIME-COUNT");
  const [startedUntil, shown = 0] = from?.split("-").map(Number) ?? [];
  const counts = await workflow.counts(asked.options);
  // `list` refuses other states.
  const state = asked.optional("state") as RunState | undefined;
  const rows: RunSummary[] = [];
  let time = startedUntil;
  let position = 0;
  for await (const run of workflow.list({ ...asked.options, state, isNewestFirst: true, startedUntil })) {
    if (run.startedAt !== time) {
      time = run.startedAt;
      position = 0;
    }
    if (rows.length === pageRows) return { rows, counts, next: `${time}-${position}` };
    if (time !== startedUntil || position >= shown) rows.push(run);
    position += 1;
  }
  return { rows, counts };
}

export async function runView(workflow: Workflow, asked: Asked): Promise<Views["run"]> {
  const run = await workflow.get(asked.text("id"), asked.options);
  if (run === undefined) return {};
  const end = Math.min(asked.whole("before") ?? Infinity, run.steps.length);
  const earlier = Math.max(0, end - pageSteps);
  const steps = run.steps.slice(earlier, end);
  const later = run.steps.length - end;
  const result = run.state === "completed" ? showWhole(run.result) : undefined;
  return { run: { ...run, input: showWhole(run.input), result, steps, earlier, later } };
}
