import type { Ask, StepOutcome } from "../machine/history.ts";
import type { StepCode } from "./attempt.ts";
import type { Sent } from "./values.ts";

/** What the function asks of `run`. */
export interface Question {
  readonly name: string;
  readonly ask: Ask;
  /** Returns what the function gets, or throws it. */
  readonly read: (outcome: StepOutcome) => unknown;
  /** The output of the schema of a signal; undefined if it has none. */
  readonly check?: (sent: Sent, signal: string | undefined) => Promise<string> | undefined;
  readonly code?: StepCode;
}

/** What the function returns in order to begin again. */
export class Continuation {
  readonly input: string;

  constructor(input: string) {
    this.input = input;
  }
}

/** A question whose outcome the function has not got. */
export interface Pending extends Question, PromiseWithResolvers<unknown> {
  failures: number;
  /** The machine has the next word: an outcome, the end of a backoff, or a permit. */
  isWaiting: boolean;
  /** For a wait: whether the machine is to offer it signals. */
  isListening: boolean;
}
