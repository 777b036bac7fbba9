/** The reasons for a pause when the code does not fit the history of a run. */
import { partsOfKey, type StepOutcome } from "../machine/history.ts";

export function missingChange(key: string): string {
  const call = `run.changed(${JSON.stringify(partsOfKey(key).name)})`;
  return (
    `the run has taken ${described(key)}, and this code may be older than that; ` +
    `deploy the code with the change, or keep the call ${call} without its condition`
  );
}

/**
 * @param expected the key of the next stored step
 * @param asked the key that the function has asked for instead
 * @param outcome how the function has ended, if it has
 */
export function divergence(expected: string, asked: string | undefined, outcome: StepOutcome | undefined): string {
  let found = asked === undefined ? "awaits something that is not of run" : `asks for ${described(asked)}`;
  if (outcome !== undefined) found = outcome.error === undefined ? "returns" : `throws ${outcome.error}`;
  const advice = "deploy the code that it began with, and put the change behind run.changed";
  return `the run has ${described(expected)} next, but the code ${found}; ${advice}`;
}

function described(key: string): string {
  const { kind, name, count } = partsOfKey(key);
  const noun = kind === "changed" ? "change" : kind === "start" ? "child" : kind;
  const what = name === "" ? `a ${noun}` : `the ${noun} "${name}"`;
  return count === 1 ? what : `${what} (number ${count})`;
}
