/** A script: a few events that make the bug of an exhibit do harm. The correct code runs through the same events. */
import type { MultiSettings } from "@synod/stage/internal";
import type { Director } from "./director.ts";

export interface Mistake {
  readonly kind: string;
  readonly from: string;
  readonly ballot?: number;
  readonly slot?: number;
  readonly text: string;
}

export interface Script {
  /** The name of the exhibit. */
  readonly name: string;
  readonly settings?: MultiSettings;
  readonly events: (run: Director) => void;
  /** The messages in which the bug shows, and a sentence about them. If several times fit, the last one counts. */
  readonly mistake: Mistake;
  /** The rule whose violation ends the run. */
  readonly harm:
    | "two values are chosen"
    | "learners differ"
    | "a value is learned that is not chosen"
    | "a read is stale";
  /** What has happened, for the end of the run. */
  readonly lesson: string;
}
