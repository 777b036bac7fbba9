/** Restarts that follow a situation, after which the state must be read back as it was. */
import { microsecondsPerMillisecond as ms } from "../base/clock.ts";
import type { Randomness } from "../base/randomness.ts";
import type { Fault } from "./fault.ts";

/** The leader restarts soon after the situation, at two times of the run. */
export function restartsAfter(reached: string, randomness: Randomness): readonly Omit<Fault, "index">[] {
  return [0, 1500 * ms].map((at) => ({
    name: "node-kill",
    at,
    microseconds: randomness.integer(1, 100) * ms,
    nodes: [],
    amount: 0,
    trigger: { reached, after: randomness.integer(1, 300) * ms, part: "leader" },
  }));
}
