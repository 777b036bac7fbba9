/** The input of a simulated run is a plan. Its result is a trail, with one entry for each part of the plan. */
import type { Randomness } from "../base/randomness.ts";

export const workflowName = "errand";
/** A step that fails this often throws. */
export const attempts = 3;

export type Part =
  | { readonly kind: "step"; readonly failures: number }
  | { readonly kind: "all" | "race" | "call" | "child" }
  | { readonly kind: "sleep" | "hurry"; readonly durationMs: number }
  | { readonly kind: "signal"; readonly timeoutMs: number | undefined };

export type Plan = readonly Part[];
/** An entry has what the steps of its part have returned, with spaces between. Each of those is `label#number of the call`. */
export type Trail = readonly string[];

export interface Signal {
  /** The signals of a run count from 1. */
  readonly number: number;
  /** The first call with this number has failed, and may have taken effect. */
  readonly isRepeated: boolean;
}

const plainStep: Part = { kind: "step", failures: 0 };
export const childPlan: Plan = [plainStep];

export function drawPlan(randomness: Randomness): Plan {
  const drawPart = (): Part =>
    randomness.pick<Part>([
      { kind: "step", failures: randomness.integer(0, attempts) },
      { kind: "all" },
      { kind: "race" },
      { kind: "call" },
      { kind: "child" },
      { kind: "sleep", durationMs: randomness.pick([0, 100, 700]) },
      { kind: "hurry", durationMs: randomness.pick([1, 50]) },
      { kind: "signal", timeoutMs: randomness.chance(0.5) ? 300 : undefined },
    ]);
  return [plainStep, ...Array.from({ length: randomness.integer(1, 5) }, drawPart), plainStep];
}

/** The plain model: what the entry of a part may be, if the numbers of the calls are left out. */
export function entriesFor(id: string, plan: Plan, place: number): readonly string[] {
  const [part, label] = [plan[place], `${id}/${place}`];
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
    case "signal":
      return [`signal ${signalsOf(plan.slice(0, place + 1))}`];
    case undefined:
      return [];
  }
}

export function signalsOf(plan: Plan): number {
  return plan.filter(({ kind }) => kind === "signal").length;
}
