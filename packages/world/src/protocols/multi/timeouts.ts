/** Draws the election timeouts that users may set. They differ between nodes while an operator changes them. */
import type { Timing } from "@synod/protocol";
import { electionTimeouts } from "@synod/protocol/internal";
import type { Setting } from "../../protocol.ts";

/** The probability that the nodes of a run have longer timeouts. */
const longerChance = 0.2;
const maxFactor = electionTimeouts.maxMs / electionTimeouts.minMs;

/** The configuration of one node. In a mild run, elections must end before the deadline of a call. */
export function withTimeout<Configuration extends { readonly timing: Timing }>(
  configuration: Configuration,
  { randomness, isMild }: Setting,
  node: number,
): Configuration {
  if (isMild || !randomness.stream("timeouts").chance(longerChance)) return configuration;
  const { timing } = configuration;
  const timeoutTicks =
    timing.electionTicks * randomness.stream("timeouts", node).pick([1, 2, maxFactor / 2, maxFactor]);
  return { ...configuration, timing: { ...timing, timeoutTicks } };
}
