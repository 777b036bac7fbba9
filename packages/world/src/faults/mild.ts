/**
 * The faults of a mild run, which clients must not notice: single frames are lost, and the leader goes down for the rest of
 * the run if the others can do without it.
 */
import { microsecondsPerMillisecond as ms } from "../base/clock.ts";
import type { Randomness } from "../base/randomness.ts";
import type { Fault } from "./fault.ts";

/** The leader fails early, so that the deadline of each call that this affects passes within the run. */
export const mildSeconds = 7;
const latestMs = 1200;

export function drawMildFaults(randomness: Randomness, spareNodes: number, microseconds: number): readonly Fault[] {
  const whole = { at: 0, microseconds, nodes: [] };
  const loss = { ...whole, index: 0, name: "loss", amount: randomness.pick([0.001, 0.005]) };
  if (spareNodes === 0) return [loss];
  const trigger = { reached: "leader-changes", after: randomness.integer(1, latestMs) * ms, part: "leader" } as const;
  return [loss, { ...whole, index: 1, name: randomness.pick(["node-crash", "node-kill"]), amount: 0, trigger }];
}
