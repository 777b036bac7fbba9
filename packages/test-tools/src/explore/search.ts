/**
 * Visits every state that a small cluster can reach, until a rule breaks. States with fewer steps come first. So if the
 * state space has `countsSteps` set, no shorter way breaks a rule.
 */
import { KnownStates, type KnownState, type Reached } from "./known-states.ts";
import type { StateSpace } from "./state-space.ts";
import type { Breach } from "./verdicts.ts";

/** A state space, without the types of its messages. */
type AnyStateSpace = Omit<StateSpace<never, never, never>, "messages">;

/** A broken rule, and how the cluster reached it. */
export interface Finding {
  /** All states on the way, beginning with the first one. */
  readonly states: readonly Int32Array[];
  /** What breaks the rule in the last state. */
  readonly breach: Breach;
  /** How many things the roles take in that change them, in all. */
  readonly steps: number;
}

/**
 * @param onVisit called with the positions of the roles in each state that is visited
 * @param before only ways with fewer steps are of interest
 */
export function findBreach(
  space: AnyStateSpace,
  onVisit: (positions: Int32Array) => void,
  before = Infinity,
): Finding | undefined {
  const known = new KnownStates(space);
  /** States that were reached, and those of them that are to be visited, by their steps. */
  const reached: Reached[][] = [];
  const waiting: KnownState[][] = [];
  let found: { readonly breach: Breach; readonly steps: number; readonly state: Reached } | undefined;
  const admit = (state: Reached): void => {
    space.represent(state.positions);
    const added = known.add(state);
    if (added !== undefined) (waiting[added.steps] ??= []).push(added);
  };
  const meet = (breach: Breach | undefined, state: Reached): void => {
    if (breach === undefined) return;
    const steps = state.steps + breach.steps;
    if (steps < (found?.steps ?? before)) found = { breach, steps, state };
  };
  const stepsLeft = ({ steps }: Reached): number => (found?.steps ?? before) - 1 - steps;
  admit({ positions: space.first(), steps: 0, before: undefined });
  // The lists grow while they are walked.
  for (let steps = 0; steps < Math.min(found?.steps ?? before, Math.max(reached.length, waiting.length)); steps++) {
    for (const state of reached[steps] ?? []) admit(state);
    reached[steps] = [];
    for (const state of waiting[steps] ?? []) {
      if (stepsLeft(state) < 0 || (found !== undefined && !space.countsSteps)) break;
      if (state.isSuperfluous) continue;
      onVisit(state.positions);
      meet(space.breachIn(state, stepsLeft(state)), state);
      for (const passage of space.passages(state, stepsLeft(state))) {
        if ("rule" in passage) meet(passage, state);
        else {
          const next = { positions: passage.positions, steps: steps + passage.steps, before: state };
          // If steps count, a state never replaces one with fewer steps. So it is compared with the known states only when
          // its turn comes, and the search often ends before that.
          if (space.countsSteps && next.steps > steps) (reached[next.steps] ??= []).push(next);
          else admit(next);
        }
      }
    }
    waiting[steps] = [];
  }
  return found && { breach: found.breach, steps: found.steps, states: wayTo(found.state) };
}

function wayTo({ positions, before }: Reached): readonly Int32Array[] {
  return before === undefined ? [positions] : [...wayTo(before), positions];
}
