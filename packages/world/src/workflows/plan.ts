/** The input of a simulated run is a plan. Its result is a trail, with one entry for each part of the plan. */
import type { FlowOptions } from "@synod/machines/internal";
import type { Randomness } from "../base/randomness.ts";

export const workflowName = "errand";
/** A step that fails this often throws. */
export const attempts = 3;
/** The two signals of a choice. */
export const answers = ["yes", "no"] as const;

export type Part =
  | { readonly kind: "step"; readonly failures: number }
  | { readonly kind: "all" | "race" | "call" | "child" | "continue" }
  /** What the schema has added to the input, and a number that depends on `run.changed`. */
  | { readonly kind: "stamp" | "price" }
  | { readonly kind: "sleep" | "hurry"; readonly durationMs: number }
  /** Waits again after each timeout, which is an option of the wait or a sleep that races it. */
  | { readonly kind: "signal"; readonly timeout: "none" | "option" | "sleep" }
  | { readonly kind: "choice"; readonly way: "list" | "race" }
  /** Awaits the wait that has lost the last choice. */
  | { readonly kind: "loser" }
  /** Fails the run, until its starter has repaired it. */
  | { readonly kind: "stumble"; readonly way: "alone" | "any" | "sibling" | "child" };

export type Plan = readonly Part[];
/**
 * An entry has what its part has got, with spaces between: `label#number of the call` from a step, and `name:number#stamp` from a
 * signal.
 */
export type Trail = readonly string[];

/** The schemas of the first version refuse what is new. */
export interface Value {
  readonly isNew: boolean;
}

export interface Input extends Value {
  readonly plan: Plan;
  /** The limits of the run, and those of the steps of each part. */
  readonly flow?: FlowOptions;
  readonly stepFlows?: readonly FlowOptions[];
  /** What the run had got when it continued with this input. */
  readonly trail?: Trail;
}

export interface Signal extends Value {
  readonly name: string;
  /** The calls that send signals to a run count from 0. */
  readonly number: number;
}

const plainStep: Part = { kind: "step", failures: 0 };
export const childPlan: Plan = [plainStep];
export const stumblingChildPlan: Plan = [plainStep, { kind: "stumble", way: "alone" }];

export function drawPlan(randomness: Randomness): Plan {
  const drawParts = (): Plan =>
    randomness.pick<Plan>([
      [{ kind: "step", failures: randomness.integer(0, attempts) }],
      [{ kind: "all" }],
      [{ kind: "race" }],
      [{ kind: "call" }],
      [{ kind: "child" }],
      [{ kind: "continue" }],
      [{ kind: "sleep", durationMs: randomness.pick([0, 100, 700]) }],
      [{ kind: "hurry", durationMs: randomness.pick([1, 50]) }],
      [{ kind: "signal", timeout: randomness.pick(["none", "option", "sleep"] as const) }],
      [{ kind: "choice", way: randomness.pick(["list", "race"] as const) }],
      [{ kind: "choice", way: "race" }, plainStep, { kind: "loser" }],
    ]);
  const parts = Array.from({ length: randomness.integer(1, 4) }, drawParts);
  if (randomness.chance(0.25)) {
    const way = randomness.pick(["alone", "any", "sibling", "child"] as const);
    parts.splice(randomness.integer(0, parts.length), 0, [{ kind: "stumble", way }]);
  }
  // The first steps of a run begin before their report, unless the function does something else before them.
  const opening = randomness.pick<Plan>([
    [],
    [{ kind: "step", failures: randomness.integer(0, 1) }],
    [{ kind: randomness.pick(["all", "race"] as const) }],
  ]);
  // The loser of a race may outlive its run.
  const last = randomness.pick<Part>([plainStep, { kind: "race" }]);
  return [...opening, { kind: "stamp" }, { kind: "price" }, plainStep, ...parts.flat(), last];
}

/** The names of the signals that the plan needs, and perhaps of one more. Some come while the run waits for another. */
export function drawSignals(plan: Plan, randomness: Randomness): readonly string[] {
  const names: string[] = [];
  for (const { kind } of plan) {
    if (kind === "choice") names.push(randomness.pick(answers));
    if (kind === "loser") names.push(names.at(-1) === "yes" ? "no" : "yes");
  }
  const goes = plan.filter(({ kind }) => kind === "signal").length + (randomness.chance(0.2) ? 1 : 0);
  if (names.length > 0 && randomness.chance(0.5)) names.push(randomness.pick(answers));
  for (let count = 0; count < goes; count++) names.splice(randomness.integer(0, names.length), 0, "go");
  return names;
}

/** The plain model: what the entry of a part may be, if the numbers of calls and signals are left out. */
export function entriesFor(id: string, plan: Plan, place: number): readonly string[] {
  const part = plan[place];
  const label = `${id}/${place}`;
  switch (part?.kind) {
    case "step":
      return [part.failures < attempts ? label : `${label} failed`];
    case "all":
    case "sleep":
      return [`${label}a ${label}b`];
    case "race":
      return [`${label}a`, `${label}b`];
    case "hurry":
      return [label, "late"];
    case "call":
      return ["booked 1"];
    case "child":
      return [`${label}/0`];
    case "stamp":
    case "continue":
      return [part.kind];
    case "price":
      return ["price 100", "price 120"];
    case "signal":
      return ["go"];
    case "choice":
    case "loser":
      return answers;
    case "stumble":
      if (part.way === "alone") return [label];
      if (part.way === "child") return [`${label}/0 ${label}/1`];
      return part.way === "any" ? [`${label}a`, `${label}b`] : [`${label}a ${label}b`];
    case undefined:
      return [];
  }
}
