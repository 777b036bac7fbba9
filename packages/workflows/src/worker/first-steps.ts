/**
 * The steps with which all runs of a function have begun so far. A start stores them as open, so that they can begin without a report.
 * No step may begin before it is stored, because other code would then not know that the run has passed its place.
 */
import type { StepEvent } from "../machine/history.ts";
import { workflowLimits } from "../machine/limits.ts";

export class FirstSteps {
  /** Undefined before the first run, and empty if runs begin in different ways. */
  #keys: readonly string[] | undefined;

  get expected(): readonly string[] {
    return this.#keys ?? [];
  }

  /** @param events all that a new run has asked for at first */
  note(events: readonly StepEvent[]): void {
    const keys = this.#keys ?? events.slice(0, workflowLimits.firstSteps).map(({ key }) => key);
    this.#keys = areSteps(events, keys) ? keys : [];
  }
}

export function areSteps(events: readonly StepEvent[], keys: readonly string[]): boolean {
  // The machine must hear of limits and of `until` before an attempt begins.
  const isPlain = (event: StepEvent): boolean => event.type === "step" && (event.flow ?? event.until) === undefined;
  return events.length === keys.length && events.every((event, at) => isPlain(event) && event.key === keys[at]);
}
