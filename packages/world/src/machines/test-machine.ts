/** `testMachine`: tests a defined machine under the simulator's faults, with one call in any test runner. */
import type { MachineDefinition, QueryState } from "@synod/machines/internal";
import type { Run } from "../run/run.ts";
import { WorkloadError } from "../workloads/workload.ts";
import type { NextCall } from "./calls.ts";
import type { Execution } from "./invariant.ts";
import { runMachine } from "./machine-run.ts";

type StateOf<Machine extends MachineDefinition> = QueryState<ReturnType<Machine["initial"]>, Machine["tables"]>;

export interface MachineTest<Machine extends MachineDefinition> {
  /** Returns the next call of a simulated client. `step` counts the calls of a run from 1. */
  readonly calls: NextCall<Machine>;
  /**
   * Gets a copy of the state after each execution of this version, once and in the order of the log. Its tables can be read as in
   * a query. The test fails if it throws or returns false.
   */
  readonly invariant?: (state: StateOf<Machine>, execution: Execution) => unknown;
  /** The other machines that its commands call. */
  readonly machines?: readonly MachineDefinition[];
  /** Called before each run, to reset the variables of `calls` and `invariant`. */
  readonly beforeRun?: (seed: number) => void;
  /** The number of runs, 8 by default; or a list of their seeds. */
  readonly seeds?: number | readonly number[];
  /** The names of kinds or groups of faults that may happen; by default all usual ones. */
  readonly faults?: readonly string[];
}

const optionNames = ["calls", "invariant", "machines", "beforeRun", "seeds", "faults"];
const defaultSeeds = 8;

/** A run of `testMachine` has broken a rule. */
export class MachineTestError extends Error {
  override readonly name = "MachineTestError";
  readonly seed: number;

  constructor(machine: string, seed: number, why: string) {
    super(`the machine ${machine}: ${why}. ${repeating(seed)}`);
    this.seed = seed;
  }
}

/**
 * Runs a machine in simulated clusters of three nodes under faults. It checks an invariant, that each
 * command and timer takes effect once, and that the answers are linearizable. If the machine has earlier versions, most
 * runs begin with one of them and upgrade node by node.
 *
 * @example
 * await testMachine(counter, {
 *   calls: (machine, random) => (random.chance(0.7) ? machine.add(random.integer(1, 9)) : machine.count()),
 *   invariant: (state) => state.count >= 0,
 * });
 *
 * @returns the runs; rejects with a MachineTestError for the first one that fails
 */
export async function testMachine<Machine extends MachineDefinition>(
  machine: Machine,
  test: MachineTest<NoInfer<Machine>>,
): Promise<readonly Run[]> {
  requireValid(machine, test);
  const { calls, invariant, machines = [], beforeRun, seeds = defaultSeeds, faults } = test;
  const executed = (state: unknown, execution: Execution): void => {
    if (execution.version !== machine.version) return;
    const holds: unknown = invariant?.(state as StateOf<Machine>, execution);
    if (holds === false) throw new Error("it returns false");
    if (holds instanceof Promise) throw new Error("it returns a promise, but must be synchronous");
  };
  const versions = versionsOf(machine);
  const runs: Run[] = [];
  for (const seed of typeof seeds === "number" ? Array.from({ length: seeds }, (_, index) => index + 1) : seeds) {
    beforeRun?.(seed);
    const first = versions[seed % versions.length] ?? machine;
    // Faults may prevent an upgrade or most commands, so the first run of each version has none.
    const isFirst = seed <= versions.length;
    const kinds = faults ?? (isFirst ? ["none"] : undefined);
    const run = namingSeed(seed, () =>
      runMachine(
        { machine, first, others: machines, keepsTimer: isFirst, calls, executed },
        { seed, ...(kinds && { faults: kinds }) },
      ),
    );
    if (run.violation !== undefined) throw new MachineTestError(machine.name, seed, run.violation.message);
    runs.push(run);
    // A test runner needs its event loop between long runs.
    await new Promise((resolve) => setTimeout(resolve));
  }
  // A list of seeds repeats single runs.
  if (typeof seeds === "number" && faults !== undefined) requireReached(machine, runs);
  return runs;
}

/** An assertion in `calls` or `answered` may fail in only one run. */
function namingSeed(seed: number, run: () => Run): Run {
  try {
    return run();
  } catch (failure) {
    if (!(failure instanceof WorkloadError)) throw failure;
    throw new WorkloadError(`${failure.message}. ${repeating(seed)}`, { cause: failure.cause });
  }
}

function repeating(seed: number): string {
  return `Repeat this run with { seeds: [${seed}] }`;
}

/** With faults in every run, the machine may never have begun, or never have been upgraded. */
function requireReached({ name, previous }: MachineDefinition, runs: readonly Run[]): void {
  const kinds = previous === undefined ? ["initial"] : ["initial", "migrate"];
  const missed = kinds.find((kind) => !runs.some(({ reached }) => (reached[`machine-${kind}`] ?? 0) > 0));
  if (missed === undefined) return;
  throw new Error(`the machine ${name} was not tested, because the faults kept ${missed} from running: use more seeds`);
}

/** From the newest to the oldest. */
function versionsOf(machine: MachineDefinition | undefined): readonly MachineDefinition[] {
  return machine === undefined ? [] : [machine, ...versionsOf(machine.previous)];
}

function isDefinition(machine: unknown): boolean {
  return typeof Object(machine).initial === "function";
}

function requireValid(machine: unknown, test: unknown): void {
  if (!isDefinition(machine)) {
    throw new TypeError("testMachine: expected the result of defineMachine, and then the options");
  }
  const { calls, invariant, machines = [], beforeRun, seeds = defaultSeeds } = Object(test);
  const unknown = Object.keys(Object(test)).find((name) => !optionNames.includes(name));
  if (unknown !== undefined)
    throw new TypeError(`testMachine: there is no option ${unknown}, only ${optionNames.join(", ")}`);
  for (const [name, value] of Object.entries({
    calls,
    ...(invariant && { invariant }),
    ...(beforeRun && { beforeRun }),
  })) {
    if (typeof value !== "function") throw new TypeError(`testMachine: ${name}: expected a function`);
  }
  if (!Array.isArray(machines) || !machines.every(isDefinition))
    throw new TypeError("testMachine: machines: expected a list of results of defineMachine");
  // The checks of an asynchronous invariant would fail after the run, where nobody sees them.
  if (invariant?.constructor.name === "AsyncFunction")
    throw new TypeError("testMachine: invariant must be synchronous");
  if (Array.isArray(seeds) ? seeds.length > 0 : Number.isInteger(seeds) && seeds > 0) return;
  throw new RangeError("testMachine: seeds: expected a number of runs from 1, or a list of seeds");
}
