/**
 * The protocols that run in the world, and one run of any of them.
 */
import { checkOptions, type RunOptions } from "./run/options.ts";
import { newHostedProtocol } from "./hosted-protocol.ts";
import { newBasicProtocol } from "./protocols/basic/basic.ts";
import { newByzantineProtocol } from "./protocols/byzantine/byzantine.ts";
import { newDerechoProtocol } from "./protocols/derecho/derecho.ts";
import { newFastByzantineProtocol } from "./protocols/fast-byzantine/fast-byzantine.ts";
import { newFastProtocol } from "./protocols/fast/fast.ts";
import { newGeneralizedProtocol } from "./protocols/generalized/generalized.ts";
import { newCheapProtocol } from "./protocols/cheap/cheap.ts";
import { newPaxosCommitProtocol } from "./protocols/commit/paxos-commit.ts";
import { newPrimaryBackupProtocol } from "./protocols/commit/primary-backup.ts";
import { newThreePhaseProtocol } from "./protocols/commit/three-phase.ts";
import { newTwoPhaseProtocol } from "./protocols/commit/two-phase.ts";
import { newPeersSimulation } from "./peers/simulation.ts";
import type { SimulatedProtocol } from "./protocol.ts";
import { run, type Run } from "./run/run.ts";
import type { Simulation } from "./run/simulation.ts";

export type { Simulation };

export function simulationOf<Message extends { readonly kind: string }, Entry extends Message, Delivery>(
  protocol: SimulatedProtocol<Message, Entry, Delivery>,
): Simulation {
  return {
    name: protocol.name,
    knownFlaw: protocol.knownFlaw,
    situations: protocol.situations ?? {},
    check: (options) => void checkOptions(options, protocol),
    run: (options) => run(protocol, checkOptions(options, protocol)),
  };
}

/** Every protocol has one line here. */
export const simulations: readonly Simulation[] = [
  simulationOf(newBasicProtocol()),
  simulationOf(newHostedProtocol()),
  simulationOf(newFastProtocol()),
  simulationOf(newByzantineProtocol()),
  simulationOf(newFastByzantineProtocol()),
  simulationOf(newGeneralizedProtocol()),
  simulationOf(newCheapProtocol()),
  simulationOf(newPaxosCommitProtocol()),
  simulationOf(newTwoPhaseProtocol()),
  simulationOf(newThreePhaseProtocol()),
  simulationOf(newPrimaryBackupProtocol()),
  simulationOf(newDerechoProtocol()),
  newPeersSimulation(),
];

export interface SimulateOptions extends RunOptions {
  /** The name of a protocol; `multi` by default. */
  readonly protocol?: string;
}

/**
 * Runs a protocol in the simulated world, first with faults and then without, and checks it. The same options result in
 * the same run on every machine.
 *
 * @throws RangeError for a number or a name that is out of range, such as an unknown kind of fault; TypeError for a
 *   value of the wrong type, such as a workload without operations
 */
export function simulate({ protocol = "multi", ...options }: SimulateOptions): Run {
  const found = simulations.find(({ name }) => name === protocol);
  if (found !== undefined) return found.run(options);
  const names = simulations.map(({ name }) => name).join(", ");
  throw new RangeError(`protocol: expected one of ${names}, got ${JSON.stringify(protocol)}`);
}
