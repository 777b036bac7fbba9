/**
 * The moves of a user: a decision about a message, a failure of a role, or a cut link. The scenario and its moves
 * determine a run completely.
 */
import type { Blow, Fate } from "../watching/spectator.ts";

/** Each is made just before the unit of time `at`, counted from the creation of the stage. */
export type Move =
  | {
      readonly at: number;
      readonly act: Fate;
      /** Its place among the messages of the play. */ readonly message: number;
    }
  | {
      readonly at: number;
      readonly act: Blow | "cut" | "mend";
      /** `acceptor 2`, or `node 2`. */ readonly who: string;
    }
  | {
      readonly at: number;
      readonly act: "split";
      /** One of the two groups; all others are the other one. */ readonly nodes: readonly number[];
    }
  | { readonly at: number; readonly act: "unite" };

/** Everything that determines a run. Equal plays give equal runs on every machine. */
export interface Play {
  readonly protocol: string;
  readonly scenario: string;
  readonly moves: readonly Move[];
  /** Units of time to run after the end of the scenario. */
  readonly more: number;
}
