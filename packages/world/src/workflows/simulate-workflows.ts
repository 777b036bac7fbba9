/**
 * One run with workflows. Their functions are async, so all microtasks run after each event. They wait only for simulated events,
 * and so a seed still repeats exactly.
 */
import type { MachineDefinition } from "@synod/machines/internal";
import { Course, type Stretch } from "../course.ts";
import { newMultiProtocol, type MultiProtocol } from "../protocols/multi/multi.ts";
import { checkOptions, type RunOptions } from "../run/options.ts";
import { stretchesOf, type Run } from "../run/run.ts";
import { workflowCast } from "./workflow-cast.ts";

/** The situations that these runs should reach regularly. */
export const workflowSituations: Readonly<Record<string, string>> = {
  "workflows-completed": "a run of a workflow ends with a result",
  "workflows-cancelled": "a run ends as cancelled",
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
 * @param machines replace the built-in ones, if a test plants a mistake in them
 */
export async function simulateWorkflows(
  options: RunOptions,
  drained: () => Promise<void>,
  machines: readonly MachineDefinition[] = [],
): Promise<Run> {
  const protocol: MultiProtocol = { ...newMultiProtocol(), cast: (setting) => workflowCast(setting, machines) };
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
