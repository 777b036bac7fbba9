/**
 * One run with workflows. Their functions are async, so all microtasks run after each event. They wait only for simulated events,
 * and so a seed still repeats exactly.
 */
import { Course, type Stretch } from "../course.ts";
import { newMultiProtocol, type MultiProtocol } from "../protocols/multi/multi.ts";
import { checkOptions, type RunOptions } from "../run/options.ts";
import { stretchesOf, type Run } from "../run/run.ts";
import { workflowCast, type WorkflowParts } from "./workflow-cast.ts";

/** The situations that these runs should reach regularly. */
export const workflowSituations: Readonly<Record<string, string>> = {
  "workflows-completed": "a run of a workflow ends with a result",
  "workflows-cancelled": "a run ends as cancelled",
  "workflows-refunded": "a cancelled run takes a step to clean up",
  "workflows-retried": "a failed run is retried",
  "workflows-signals-left": "a run ends with a signal that no wait has taken",
  "workflows-values-refused": "an old schema refuses an input or a signal",
  "workflows-closed-in-steps": "an instance closes in order while a step is under way",
  "workflows-late-reports": "an instance reports on a run after it has lost its hold",
  "workflows-kept": "a run stays on its instance after the lease has expired",
  "workflows-claimed": "an instance takes a run in the command that starts it",
  "workflows-claims-lost": "an instance has taken a run that it has started, and does not get the answer",
  "workflows-scheduled": "a schedule starts runs after the faults",
  "workflows-continued": "a run begins again with an empty history",
  "concurrency-used-up": "as many runs or steps are under way as their limit allows",
  "rate-used-up": "as many runs or steps begin as their rate allows",
  "workflows-changed": "a run takes a step behind run.changed",
  "workflows-paused": "a run pauses, because the code of an instance does not fit it",
};

/** Throws the same errors as `simulateWorkflows`, without running anything. */
export function checkWorkflowOptions(options: RunOptions): RunOptions {
  return checkOptions({ ...options, membersChange: false, longValues: false }, newMultiProtocol());
}

/**
 * Only one run may be under way in a thread.
 *
 * @param drained resolves when no microtask is left, as Node's `setImmediate` does
 */
export async function simulateWorkflows(
  options: RunOptions,
  drained: () => Promise<void>,
  parts: WorkflowParts = {},
): Promise<Run> {
  const protocol: MultiProtocol = { ...newMultiProtocol(), cast: (setting) => workflowCast(setting, parts) };
  const course = new Course();
  const stretches = stretchesOf(protocol, checkWorkflowOptions(options), course);
  const { stackTraceLimit } = Error;
  // Runs store their errors with the stack, whose frames differ between folders and between releases of Node.
  Error.stackTraceLimit = 0;
  try {
    for (;;) {
      const next = stretches.next();
      if (next.done === true) return { ...next.value, protocol: "workflows" };
      while (step(course, next.value)) await drained();
    }
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** Runs one event, unless the stretch is over. */
function step(course: Course, { until, done }: Stretch): boolean {
  let hasRun = false;
  course.attempt(() => (hasRun = course.violation === undefined && done?.() !== true && course.clock.step(until)));
  return hasRun;
}
