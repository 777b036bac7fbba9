import type { FaultKind } from "../faults/fault.ts";
import type { RunOptions } from "./options.ts";
import type { Run } from "./run.ts";

/** A protocol that can be simulated, without the types of its messages. */
export interface Simulation {
  readonly name: string;
  /** A known limit that its runs may show; undefined for protocols without one. */
  readonly knownFlaw: string | undefined;
  /** The situations that its runs should reach regularly, by name. `Run.reached` counts them. */
  readonly situations: Readonly<Record<string, string>>;
  /** The kinds of faults for names of kinds and groups, if it has kinds of its own. */
  resolveFaults?(names: readonly string[]): readonly Pick<FaultKind, "name" | "group">[];
  /** Checks the options and throws the same errors as `run`, without running anything. */
  check(options: RunOptions): void;
  run(options: RunOptions): Run;
}
