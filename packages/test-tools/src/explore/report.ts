/** The report of `synod explore` about a protocol. */
import type { Explored } from "@synod/museum/internal";

/** The output of `--json`. */
export interface ExploreReport {
  readonly protocol: string;
  /** The known bug that was put into the code. */
  readonly exhibit?: string;
  /** The limits of the cluster in the first case, such as the highest ballot. */
  readonly bounds: Readonly<Record<string, number>>;
  /** The number of visited states in all cases together. */
  readonly states: number;
  /** The different ways in which the cluster can begin. */
  readonly cases: readonly CaseReport[];
  readonly wallSeconds: number;
  readonly threads: number;
  /** Whether a signal ended the exploration early. */
  readonly interrupted: boolean;
  /** Set if it had found a violation by then. `violations` stays empty while it searches for the fewest steps. */
  readonly isRuleBroken?: true;
  /** Empty, or one violation. */
  readonly violations: readonly StepsReport[];
}

export interface CaseReport {
  readonly name: string;
  /** Describes the beginning. */
  readonly what: string;
  /** The limits of the cluster in this case. */
  readonly bounds: Readonly<Record<string, number>>;
  readonly states: number;
}

export interface StepsReport {
  readonly rule: string;
  /** The fewest steps that break the rule. */
  readonly explored: Explored;
  /** The command that repeats the steps. */
  readonly replay: string;
  /** The command that shows the steps in the playground. */
  readonly play: string;
}
