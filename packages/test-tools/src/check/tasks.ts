/**
 * The tasks for the threads of the pool: running seeds, reducing the faults of a failed run, running an exhibit,
 * exploring a small cluster. Tasks and results are plain data.
 */
import {
  acquit,
  exhibits,
  visit,
  type Acquittal,
  type Fault,
  type Run,
  type Trace,
  type Violation,
  type Visit,
} from "@synod/simulator";
import { Ending, shrinking } from "@synod/world/internal";
import { explorePeers, type PeersTask, type PeersViolation } from "../explore/peers/search.ts";
import { explore, type Explored, type ExploreTask } from "../explore/task.ts";
import { replayCommand } from "./replay-command.ts";
import { Totals, type Counts } from "./totals.ts";
import { executorOf, situationsOf, targetsOf } from "./targets.ts";
import type { SeedOptions, Target } from "@synod/museum/internal";

/** The argument and the result of each kind of task. */
export interface Tasks {
  readonly seeds: { readonly given: SeedsTask; readonly result: SeedsResult };
  readonly shrink: { readonly given: SeedTask; readonly result: Finding };
  readonly visit: { readonly given: VisitTask; readonly result: Visited };
  readonly explore: { readonly given: ExploreTask; readonly result: Explored };
  readonly explorePeers: { readonly given: PeersTask; readonly result: PeersViolation | undefined };
}

export type TaskKind = keyof Tasks;

export interface SeedTask extends SeedOptions {
  readonly seed: number;
}

export interface SeedsTask extends SeedOptions {
  readonly first: number;
  /** The last seed to run. */
  readonly last: number;
}

export interface SeedsResult {
  readonly counts: Counts;
  /** For each situation that runs should reach, the last seed that reached it. */
  readonly reachedBy: Readonly<Record<string, number>>;
  /** The first seed that broke a rule. Later seeds were not run. */
  readonly failed: Failed | undefined;
}

/** A run that broke a rule, with all faults of its seed. */
export interface Failed {
  readonly target: Target;
  readonly seed: number;
  readonly violation: Violation;
  readonly hash: string;
  /** All faults of the seed. */
  readonly schedule: readonly Fault[];
}

/** The smallest run that breaks the rule. */
export interface Finding {
  readonly violation: Violation;
  readonly hash: string;
  readonly simulatedSeconds: number;
  /** The faults that had an effect. */
  readonly faults: readonly Fault[];
  /** The number of clients; undefined for as many as the seed has. */
  readonly clients: number | undefined;
  /** The number of runs that were needed to find it. */
  readonly runs: number;
  /** The messages that explain the violation, or the last ones. */
  readonly ending: Trace;
  /** Describes these messages. */
  readonly endingWords: string;
}

export interface VisitTask {
  readonly exhibit: string;
}

export interface Visited {
  readonly visit: Visit;
  /** The result of the correct code with the same seeds. */
  readonly acquittal: Acquittal;
}

type Perform<Kind extends TaskKind> = (
  given: Tasks[Kind]["given"],
) => Tasks[Kind]["result"] | Promise<Tasks[Kind]["result"]>;

export const tasks: { readonly [Kind in TaskKind]: Perform<Kind> } = {
  async seeds({ first, last, ...options }) {
    const totals = new Totals();
    const situations = Object.keys(situationsOf(options.target));
    const reachedBy: Record<string, number> = {};
    const began = performance.now();
    let failed: Failed | undefined;
    for (let seed = first; seed <= last && failed === undefined; seed++) {
      for (const target of targetsOf(options.target, seed)) {
        const run = await runSeed({ ...options, target, seed });
        if (target === options.target) totals.addRun(run);
        else totals.addFurtherRun(run);
        for (const name of situations) if ((run.reached[name] ?? 0) > 0) reachedBy[name] = seed;
        const { violation, hash, schedule } = run;
        if (violation !== undefined) failed ??= { target, seed, violation, hash, schedule };
      }
    }
    totals.addBusySeconds((performance.now() - began) / 1000);
    return { counts: totals.counts(), reachedBy, failed };
  },

  async shrink({ seed, ...options }) {
    const execute = executorOf(options);
    const trials = shrinking({ seed });
    let next = trials.next();
    while (next.done !== true) next = trials.next(await execute(next.value));
    const { options: smallest, runs, run: found } = next.value;
    const ending = new Ending(30, found.violation);
    const run = await execute({ ...smallest, ...ending.options });
    const { violation } = run;
    if (violation === undefined) throw new Error(`seed ${seed}: the run could not be repeated exactly`);
    return {
      violation,
      hash: run.hash,
      simulatedSeconds: run.simulatedSeconds,
      faults: run.schedule,
      clients: smallest.clients,
      runs,
      ending: ending.trace(run),
      endingWords: ending.words,
    };
  },

  visit({ exhibit: name }) {
    const exhibit = exhibits.find((each) => each.name === name);
    if (exhibit === undefined) throw new RangeError(`there is no exhibit ${JSON.stringify(name)}`);
    const visited = visit(exhibit);
    return { visit: visited, acquittal: acquit(exhibit, visited.seeds) };
  },

  explore,
  explorePeers,
};

/** Adds the seed and the command that repeats it to an unexpected error. */
async function runSeed(task: SeedTask): Promise<Run> {
  try {
    return await executorOf(task)({ seed: task.seed });
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    const replay = replayCommand({ ...task, only: undefined, clients: undefined });
    throw new Error(`seed ${task.seed}: ${reason}; again with ${replay}`, { cause });
  }
}
