/** Starts the children of a run, and lets its steps wait for them. */
import { failureOf } from "./failure.ts";
import { addChild } from "./family.ts";
import { partsOfKey, startKeyOf, type StepEvent } from "./history.ts";
import { outcomeOfRun, type RunLifecycle } from "./lifecycle.ts";
import { encodeValue } from "./limits.ts";
import type { Runs } from "./runs.ts";
import type { StoredStep } from "./tables.ts";

export function startChild(
  runs: Runs,
  parent: RunLifecycle,
  { key, id, input, opensStart }: Extract<StepEvent, { readonly type: "child" }>,
): void {
  const { run, steps, context } = parent;
  const name = { workflow: partsOfKey(key).name, id };
  const known = runs.open(name);
  const retried = steps.get(key);
  if (retried?.lacksId === true) {
    steps.close(retried);
    if (known !== undefined) {
      steps.open(key, retried.startedAt);
      return void context.after(0).retryChild({ ...parent.name, key, child: id });
    }
  }
  if (opensStart === true) {
    run.starts = (run.starts ?? 0) + 1;
    parent.arrive(steps.open(startKeyOf(key), context.now), { value: encodeValue("isDuplicate", known !== undefined) });
  }
  const child = known ?? runs.start({ ...name, input, tags: run.tags, priority: run.priority, trace: run.trace });
  if (known === undefined) addChild(runs.tables, run, child.run);
  awaitChild(parent, key, child);
}

/** An instance that has kept the function of the run reads its children again after this. */
export function openChild(
  { run, steps }: RunLifecycle,
  key: string,
  startedAt: number,
  fields: Partial<StoredStep>,
): StoredStep {
  run.childrenAt = run.revision + Number(run.hold === 0);
  return steps.open(key, startedAt, fields);
}

/** Opens the step that waits for the outcome of another run. */
export function awaitChild(parent: RunLifecycle, key: string, { run: child }: RunLifecycle): void {
  const { run, tables, context } = parent;
  const step = openChild(parent, key, context.now, {
    awaited: child.id,
    ...(child.parent?.token === run.token && { child: child.id }),
  });
  const outcome =
    child.token === run.token
      ? failureOf(new RangeError(`the run ${child.id} cannot be its own child; give that another id`))
      : outcomeOfRun(child);
  if (outcome !== undefined) return parent.arrive(step, outcome);
  tables.waiters.put({ token: child.token, relative: run.token, key, generation: run.generation, ...parent.name });
  child.waiters = (child.waiters ?? 0) + 1;
}
