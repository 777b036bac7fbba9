/** The views of one run. It may have 10,000 steps and 16 MiB of values, so they come in pages and as their beginnings. */
import type { RunDetails, StepRow, Views } from "@synod/cli/console-api";
import type { RunStatus, StepStatus, Workflow } from "@synod/workflows/internal/worker";
import { pageRows, type Asked } from "./request.ts";
import type { Source } from "./source.ts";
import { lineOf, showWhole } from "./values.ts";

const pageSteps = 200;
const maxAwaited = 1000;

export async function runView(
  cluster: Pick<Source["cluster"], "inspect" | "workflow">,
  asked: Asked,
): Promise<Views["run"]> {
  const name = { workflow: asked.text("workflow"), id: asked.text("id") };
  const run = await cluster.workflow(name.workflow).get(name.id, asked.options);
  if (run === undefined) return {};
  const { steps: _steps, waitsFor: _waitsFor, signals: _signals, inbox, children, ...facts } = run;
  const from = asked.whole("from") ?? 0;
  return {
    run: {
      ...facts,
      ...stepsOf(run, asked.whole("before")),
      input: showWhole(run.input),
      result: run.state === "completed" ? showWhole(run.result) : undefined,
      awaited: awaitedBy(run),
      inbox: {
        first: inbox.slice(0, pageRows).map((signal) => ({ name: signal.name, value: lineOf(signal.value) })),
        count: inbox.length,
      },
      children: {
        rows: children.slice(from, from + pageRows),
        next: from + pageRows < children.length ? String(from + pageRows) : undefined,
        count: children.length,
      },
      retryRefusal: run.state === "failed" ? await cluster.inspect().retryRefusal(name, asked.options) : undefined,
    },
  };
}

export async function runValueView(workflow: Workflow, asked: Asked): Promise<Views["run-value"]> {
  const run = await workflow.get(asked.text("id"), asked.options);
  const position = asked.whole("step");
  // The positions shift at a retry, and when a signal is taken. So the link also has the beginning of the value.
  const value =
    position === undefined ? run?.inbox[asked.requiredWhole("signal")]?.value : run?.steps[position]?.result;
  return { value: lineOf(value).text === asked.text("begins") ? showWhole(value) : undefined };
}

function stepsOf({ steps, waitsFor }: RunStatus, before = Infinity): Pick<RunDetails, "steps" | "earlier" | "later"> {
  // Those with errors come last, so that they are on the page that opens.
  const all = [
    ...steps,
    ...waitsFor.toSorted((one, other) => Number(one.error !== undefined) - Number(other.error !== undefined)),
  ];
  const end = Math.min(before, all.length);
  const earlier = Math.max(0, end - pageSteps);
  return { steps: all.slice(earlier, end).map(rowOf), earlier, later: all.length - end };
}

function rowOf({ result, signals: _signals, ...step }: StepStatus): StepRow {
  return { ...step, result: result === undefined ? undefined : lineOf(result) };
}

/** Of the waits for one name, the earliest gets its signal. */
function awaitedBy({ waitsFor, endedAt }: RunStatus): RunDetails["awaited"] {
  if (endedAt !== undefined) return [];
  const starts = new Map<string, number>();
  for (const { signals, startedAt } of waitsFor)
    for (const name of signals) starts.set(name, Math.min(startedAt, starts.get(name) ?? Infinity));
  return Array.from(starts.entries().take(maxAwaited), ([name, since]) => ({ name, since }));
}
