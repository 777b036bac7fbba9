/**
 * The progress of a run: its clock, the situations that it reached, and the first violation.
 */
import { Clock } from "./base/clock.ts";
import { Tally } from "./base/tally.ts";
import type { Report, Violation } from "./base/violation.ts";
import { WorkloadError } from "./workloads/workload.ts";

/** A part of a run. It lasts until a time, until `done` returns true, or until a rule is broken. */
export interface Stretch {
  readonly until: number;
  readonly done?: () => boolean;
}

/** Code that yields wherever events must run, so that its caller decides how they do. */
export type Stretches<Result = void> = Generator<Stretch, Result, void>;

export class Course {
  readonly clock = new Clock();
  readonly reached = new Tally();
  #violation: Violation | undefined;
  #waived: readonly string[] = [];

  /** The first rule that was broken; undefined as long as all hold. */
  get violation(): Violation | undefined {
    return this.#violation;
  }

  readonly report: Report = (checker, message, during) => {
    if (this.#waived.includes(checker)) return;
    this.#violation ??= { checker, message, at: this.clock.now, ...(during === undefined ? {} : { during }) };
  };

  /** A fault has broken an assumption of these checkers, so their rules are not promised for the rest of the run. */
  waive(checkers: readonly string[]): void {
    this.#waived = checkers;
  }

  /** Runs events until a time, until `done` returns true, or until a rule is broken. */
  go(until: number, done: () => boolean = () => false): void {
    this.attempt(() => {
      while (this.#violation === undefined && !done() && this.clock.step(until));
    });
  }

  /** Runs code of roles and machines. An error that it throws counts as a violation. */
  attempt(act: () => void): void {
    try {
      act();
    } catch (failure) {
      if (!(failure instanceof Error) || failure instanceof WorkloadError) throw failure;
      this.report("invariant", failure.message);
    }
  }
}
