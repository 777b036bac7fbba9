/** One simulated run of a defined machine: its upgrade node by node, the leaps of time for its timers, and its checkers. */
import type { MachineDefinition } from "@synod/machines/internal";
import { newStore } from "@synod/store";
import { Randomness } from "../base/randomness.ts";
import type { Setting } from "../protocol.ts";
import { newMultiProtocol } from "../protocols/multi/multi.ts";
import type { RunOptions } from "../run/options.ts";
import type { Run } from "../run/run.ts";
import { simulationOf } from "../simulate.ts";
import { checkedWorkload } from "../workloads/workload.ts";
import { checkOrder, machineWorkload, type NextCall } from "./calls.ts";
import { awaitingTimers, upgradeOf } from "./course.ts";
import { Executions } from "./executions.ts";
import { withGlobals } from "./globals.ts";
import { hostingCast, type HostingCast } from "./hosting.ts";
import { copyOf, Invariant, type InvariantOptions } from "./invariant.ts";
import { WallClocks } from "./wall-clocks.ts";

export interface MachineRun<Machine extends MachineDefinition> {
  readonly machine: Machine;
  /** The version with which the nodes start: `machine` or an earlier one. */
  readonly first: MachineDefinition;
  readonly others: readonly MachineDefinition[];
  /** Whether the clocks do not leap to the only waiting timer of an earlier version, so that `machine` has to run it. */
  readonly keepsTimer: boolean;
  readonly calls: NextCall<Machine>;
  readonly executed: InvariantOptions["check"];
}

const seconds = 5;
/** The probability that the clocks leap to the next timer after an execution. */
const leapChance = 0.02;

export function runMachine<Machine extends MachineDefinition>(
  run: MachineRun<Machine>,
  options: Pick<RunOptions, "seed" | "faults">,
): Run {
  let clocks: WallClocks | undefined;
  const cast = (setting: Setting): HostingCast =>
    castOf(run, setting, (clocks = new WallClocks(setting.randomness.stream("wall-clocks"), setting.now)));
  // The functions of the test may use them too.
  const globals = { now: () => clocks?.trueMs ?? 0, random: new Randomness(options.seed).stream("globals").next };
  const simulation = simulationOf({ ...newMultiProtocol(), cast });
  return withGlobals(globals, () => simulation.run({ ...options, nodes: 3, seconds, longValues: false }));
}

function castOf<Machine extends MachineDefinition>(
  run: MachineRun<Machine>,
  setting: Setting,
  clocks: WallClocks,
): HostingCast {
  const { machine, first, others } = run;
  const { randomness, report, reached } = setting;
  const leaps = randomness.stream("leaps");
  const roots = () => executions.machines.get(machine.name);
  const check: InvariantOptions["check"] = (state, execution) => {
    const timers = [...(roots()?.[1].byId.values() ?? [])];
    const isKept = run.keepsTimer && execution.version !== machine.version && timers.length === 1;
    if (leaps.chance(leapChance) && !isKept) clocks.leapTo(Math.min(...timers.map(({ at }) => at)));
    run.executed(state, execution);
  };
  const executions: Executions = new Executions(
    new Invariant({ machine, roots, report, reached, check }),
    report,
    reached,
  );
  const workload = checkedWorkload(machineWorkload(machine, run.calls, executions.statesOf, () => first.version));
  const upgrade = upgradeOf(setting, () => cast.nodes, { firstMs: 1800, everyMs: 300 });
  const cast: HostingCast = hostingCast(
    { ...setting, machine: newStore, workload },
    {
      clocks,
      executions,
      copy: copyOf,
      codeOf: (node) => [...others, upgrade.isUpgraded(node) ? machine : first],
      notify: (notice) => report("machine", notice),
      failed: (node, { message }) => report("replicas", `node ${node} raises an alarm: ${message}`),
    },
  );
  const unsettledTimer = awaitingTimers(executions, clocks);
  return {
    ...cast,
    plannedFaults: first === machine ? [] : upgrade.restarts(),
    unsettled: (isUp) => cast.unsettled(isUp) ?? unsettledTimer(),
    finalCheck(history) {
      cast.finalCheck(history);
      checkOrder(history.events, report);
    },
  };
}
