/** Reads a snapshot in steps. A large state takes seconds, and the other roles of the thread must go on meanwhile. */
import type { StateMachine } from "./machine.ts";

/** Work that yields whenever other work may run. A caller that gives up calls `return`. */
export type Steps<Result = void> = Generator<void, Result, void>;

/**
 * The key of a method that only the replica and Synod's own machines have. It does what `restore` does, and changes the state only in
 * its last step. A thread may load two copies of this module.
 */
export const restoreSteps = Symbol.for("synod.machine.restoreSteps");

interface OwnMachine extends StateMachine {
  [restoreSteps]?(parts: Iterable<Uint8Array>): Steps | undefined;
}

export function* restoreStepsOf(machine: OwnMachine, parts: Iterable<Uint8Array>): Steps {
  const steps = machine[restoreSteps]?.(parts);
  if (steps === undefined) machine.restore(parts);
  else yield* steps;
}

export function runSteps<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
