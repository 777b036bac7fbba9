/** The report of `synod check` about the seeds that it ran. */
import type { Fault } from "@synod/simulator";
import type { BrokenRule } from "./violation.ts";

/** The output of `--json`. */
export interface CheckReport {
  readonly protocol: string;
  /** The known bug that was put into the code. */
  readonly exhibit?: string;
  readonly firstSeed: number;
  /** The number of seeds that were run. */
  readonly seeds: number;
  /** How many of them were variants of earlier seeds that had reached a rare situation. */
  readonly variants: number;
  readonly events: number;
  readonly simulatedSeconds: number;
  readonly wallSeconds: number;
  /** The speed of one thread while it works. */
  readonly eventsPerCoreSecond: number;
  readonly threads: number;
  /** How often each kind of fault had an effect. */
  readonly faults: Readonly<Record<string, number>>;
  /** How often the runs reached each situation. */
  readonly reached: Readonly<Record<string, number>>;
  /** Situations that the protocol's runs should reach, but none of these did. */
  readonly unreached: readonly string[];
  /** Runs whose history was too complex to decide whether it is linearizable. */
  readonly undecided: number;
  /** Requested kinds of faults that never had an effect. */
  readonly missing: readonly string[];
  /** Whether a signal ended the check early. The report then covers the seeds that were run until then. */
  readonly interrupted: boolean;
  /** Empty, or one violation, because a check stops at the first. */
  readonly violations: readonly ViolationReport[];
}

export interface ViolationReport extends BrokenRule {
  readonly seed: number;
  /**
   * The fewest faults that still break the rule. If the check was interrupted before it knew them, all faults of the
   * seed.
   */
  readonly schedule: readonly Fault[];
  /** The number of clients, if fewer are enough than the seed has. */
  readonly clients?: number;
  /** The hash of the run with these faults and clients. */
  readonly hash: string;
  /** The command that repeats the run. */
  readonly replay: string;
}
