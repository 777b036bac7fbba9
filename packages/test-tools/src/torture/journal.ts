/**
 * Writes the files with times. The history, the faults and the logs of the nodes all use the time since the run began.
 */
import { appendFileSync } from "node:fs";

const beganAt = performance.now();

/** The time since the run began, in whole microseconds. */
export function microseconds(): number {
  return Math.round((performance.now() - beganAt) * 1000);
}

/** Appends a line to a file, with the time in seconds at its beginning. */
export function note(file: string, text: string): void {
  appendFileSync(file, `${(microseconds() / 1e6).toFixed(3).padStart(9)}  ${text}\n`);
}
