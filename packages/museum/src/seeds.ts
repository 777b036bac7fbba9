/**
 * Names of runs: the seed of a protocol, or of a known bug in it, with the options that differ from the defaults.
 */
import { resolveFaults, simulations, type FaultKind, type Run, type RunOptions } from "@synod/world/internal";
import { exhibits } from "./exhibits.ts";

export const usualProtocol = "multi";

export interface Target {
  readonly kind: "protocol" | "exhibit";
  readonly name: string;
}

/** The settings that all seeds of a search share. */
export interface SeedOptions {
  readonly target: Target;
  /** Drawn for each seed when it is not given. */
  readonly nodes: number | undefined;
  /** The number of lying nodes; drawn for each seed if undefined. */
  readonly liars?: number | undefined;
  /** Simulated seconds of a run in which things go wrong; drawn for each seed when it is not given. */
  readonly length?: number | undefined;
  /** Names of kinds of faults and of groups; the target's own when they are not given. */
  readonly faults: readonly string[] | undefined;
}

/** One run, to the last message. */
export interface SeedRun extends SeedOptions {
  readonly seed: number;
  /** Indexes of the faults that strike; all when it is not given. */
  readonly only: readonly number[] | undefined;
  readonly clients: number | undefined;
}

/**
 * @returns a function that runs a seed
 * @throws RangeError for an unknown target or invalid settings, before any seed is run
 */
export function executorOf(settings: SeedOptions): (options: RunOptions) => Run {
  const { simulation, options } = find(settings.target);
  const given = { ...options, ...sharedOptionsOf(settings) };
  simulation.check({ ...given, seed: 0 });
  return (each) => simulation.run({ ...given, ...each });
}

/** The options that these settings give to each run. */
export function sharedOptionsOf({ nodes, liars, length, faults }: SeedOptions): Omit<RunOptions, "seed"> {
  return {
    ...(nodes === undefined ? {} : { nodes }),
    ...(liars === undefined ? {} : { liars }),
    ...(length === undefined ? {} : { seconds: length }),
    ...(faults === undefined ? {} : { faults }),
  };
}

/** The name of the protocol that is run. */
export function protocolOf(target: Target): string {
  return find(target).simulation.name;
}

/** The situations that its runs should reach regularly, by name. */
export function situationsOf(target: Target): Readonly<Record<string, string>> {
  return find(target).simulation.situations;
}

/** The kinds of faults that these names of kinds and groups stand for in its runs. */
export function faultsOf(target: Target, names: readonly string[]): readonly Pick<FaultKind, "name" | "group">[] {
  return find(target).simulation.resolveFaults?.(names) ?? resolveFaults(names);
}

function find({ kind, name }: Target): Pick<(typeof exhibits)[number], "simulation" | "options"> {
  if (kind === "exhibit") {
    const exhibit = exhibits.find((each) => each.name === name);
    if (exhibit !== undefined) return exhibit;
  } else {
    const simulation = simulations.find((each) => each.name === name);
    if (simulation !== undefined) return { simulation };
  }
  throw new RangeError(`there is no ${kind} ${JSON.stringify(name)}`);
}
