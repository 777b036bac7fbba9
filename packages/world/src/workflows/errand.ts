/** The function of the simulated workflow, in each of its versions. */
import type { Run, Workflow } from "@synod/client";
import { ledger } from "./ledger.ts";
import { attempts, childPlan, signalsOf, workflowName, type Plan, type Signal, type Trail } from "./plan.ts";

/** `guarded` adds a step behind `run.changed`. The last two are changed without it. */
export type Version = "first" | "guarded" | "longer" | "shorter";

export interface StepCall {
  readonly id: string;
  /** Tells the step from all others of all runs. */
  readonly label: string;
  readonly key: string;
  /** What the function had got when it asked for the step. */
  readonly trail: Trail;
  readonly fails: boolean;
}

export interface Service {
  readonly version: Version;
  /** A careless change is applied only to runs that are under way. Others would need that code to their end. */
  readonly isUnderWay: (id: string) => boolean;
  readonly handle: (call: StepCall) => Promise<string>;
}

export const carelessLabel = "careless";
const guardedPlace = 2;
// A run needs only the name of its child's workflow.
const itself = { name: workflowName } as Workflow<Plan, Trail>;

export async function errand(run: Run, plan: Plan, { version, isUnderWay, handle }: Service): Promise<Trail> {
  const { id } = run;
  let trail: Trail = [];
  const step = (name: string, label: string, failures = 0): Promise<string> => {
    const call = { id, label, trail };
    const options = { attempts, backoffMs: 30 };
    return run.step(name, ({ key, attempt }) => handle({ ...call, key, fails: attempt <= failures }), options);
  };
  if (version === "shorter" && isUnderWay(id)) return trail;
  if (version === "longer" && isUnderWay(id)) await step("careless", carelessLabel);
  for (const place of plan.keys()) {
    if (version === "guarded" && place === guardedPlace && (await run.changed("audit")))
      await step("audit", `${id}/audit`);
    trail = [...trail, await performPart(run, plan, place, step)];
  }
  return trail;
}

async function performPart(
  run: Run,
  plan: Plan,
  place: number,
  step: (name: string, label: string, failures?: number) => Promise<string>,
): Promise<string> {
  const [part, label] = [plan[place], `${run.id}/${place}`];
  switch (part?.kind) {
    case "step":
      return step("work", label, part.failures).catch((error: Error) => `${error.message} failed`);
    case "all":
      return (await Promise.all([step("work", `${label}a`, 1), step("work", `${label}b`)])).join(" ");
    case "race":
      return Promise.race([step("work", `${label}a`), step("work", `${label}b`)]);
    case "hurry":
      return Promise.race([step("work", label), run.sleep(part.durationMs).then(() => "late")]);
    case "sleep": {
      const before = await step("work", `${label}a`);
      await run.sleep(part.durationMs);
      return `${before} ${await step("work", `${label}b`)}`;
    }
    case "call":
      return `booked ${await run.call(ledger).book(label)}`;
    case "child":
      return (await (await run.start(itself, childPlan, { id: label })).result()).join(" ");
    case "signal":
      return `signal ${await nextSignal(run, signalsOf(plan.slice(0, place)), part.timeoutMs)}`;
    case undefined:
      throw new RangeError(`the plan has no part ${place}`);
  }
}

async function nextSignal(run: Run, taken: number, timeoutMs: number | undefined): Promise<number> {
  for (;;) {
    const signal = await run.waitFor<Signal>("go", { timeoutMs });
    if (signal !== undefined && !(signal.isRepeated && signal.number <= taken)) return signal.number;
  }
}
