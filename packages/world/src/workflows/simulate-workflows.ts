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

/**
 * @param drained resolves when no microtask is left, as Node's `setImmediate` does
 * @param machines replace the built-in ones, if a test plants a mistake in them
 */
export async function simulateWorkflows(
  options: RunOptions,
  drained: () => Promise<void>,
  machines: readonly MachineDefinition[] = [],
): Promise<Run> {
  const protocol: MultiProtocol = { ...newMultiProtocol(), cast: (setting) => workflowCast(setting, machines) };
  const checked = checkOptions({ ...options, membersChange: false, longValues: false }, protocol);
  const course = new Course();
  const stretches = stretchesOf(protocol, checked, course);
  for (;;) {
    const next = stretches.next();
    if (next.done === true) return next.value;
    while (step(course, next.value)) await drained();
  }
}

/** Runs one event, unless the stretch is over. */
function step(course: Course, { until, done }: Stretch): boolean {
  let hasRun = false;
  course.attempt(() => (hasRun = course.violation === undefined && done?.() !== true && course.clock.step(until)));
  return hasRun;
}
