/**
 * An exhibit: a known bug, put back into code that is right by replacing one part of it.
 */
import type { RunOptions, Simulation } from "@synod/world";

export interface Exhibit {
  /** As `museum NAME` names it, in kebab case. */
  readonly name: string;
  /** The bug, in a line. */
  readonly title: string;
  /** Where it happened and why it is wrong, in a paragraph. */
  readonly story: string;
  /** The paper and section, the issue or the report that describes the bug. */
  readonly source: string;
  /** The protocol with the bug in it. */
  readonly simulation: Simulation;
  /**
   * Only for a bug that the first seeds of `synod check` miss: the options of a directed search, such as the faults that
   * bring it to light. The correct code must pass with the same.
   */
  readonly options?: Omit<RunOptions, "seed">;
  /**
   * Only for a bug that has side effects, too: the violation that the story tells of, as `checker: message`. A seed in which
   * another rule breaks first does not count.
   */
  readonly violation?: RegExp;
}
