/** A broken rule, as it appears in reports. */
import type { Violation } from "@synod/simulator";
import { microsecondsPerSecond } from "@synod/world/internal";

export interface BrokenRule {
  readonly checker: string;
  readonly message: string;
  /** The simulated time in seconds. */
  readonly atSeconds: number;
}

export function brokenRule({ checker, message, at }: Violation): BrokenRule {
  return { checker, message, atSeconds: at / microsecondsPerSecond };
}
