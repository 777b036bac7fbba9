/** One simulated run of a defined machine: its upgrade node by node, the leaps of time for its timers, and its checkers. */
import { newStore, type MachineDefinition } from "@synod/machines";
import { microsecondsPerMillisecond as ms, microsecondsPerSecond } from "../base/clock.ts";
import { Randomness } from "../base/randomness.ts";
import type { Person, PersonSurroundings, Setting } from "../protocol.ts";
import { newMultiProtocol } from "../protocols/multi/multi.ts";
import type { RunOptions } from "../run/options.ts";
import type { Run } from "../run/run.ts";
import { simulationOf } from "../simulate.ts";
import { checkedWorkload } from "../workloads/workload.ts";
import { checkOrder, machineWorkload, type NextCall } from "./calls.ts";
import { Executions, type ExecutionsOptions } from "./executions.ts";
import { hostingCast, type HostingCast } from "./hosting.ts";
import { ObservedMachine } from "./observed-machine.ts";
import { WallClocks } from "./wall-clocks.ts";

export interface MachineRun<Machine extends MachineDefinition> {
  readonly machine: Machine;
  /** The version with which the nodes start: `machine` or an earlier one. */
  readonly first: MachineDefinition;
  /** Whether the clocks do not leap to the only waiting timer of an earlier version, so that `machine` has to run it. */
  readonly keepsTimer: boolean;
  readonly calls: NextCall<Machine>;
  readonly executed: ExecutionsOptions["first"];
}

const seconds = 5;
/** How long a node is down for its upgrade. */
const restartMicroseconds = 30 * ms;
/** The probability that the clocks leap to the next timer after an execution. */
const leapChance = 0.02;
const yearMs = 365 * 86_400_000;

export function runMachine<Machine extends MachineDefinition>(
  run: MachineRun<Machine>,
  options: Pick<RunOptions, "seed" | "faults">,
): Run {
  const protocol = { ...newMultiProtocol(), cast: (setting: Setting) => castOf(run, setting) };
  const restore = replaceGlobals(new Randomness(options.seed).stream("globals"));
  try {
    return simulationOf(protocol).run({ ...options, nodes: 3, seconds, longValues: false });
  } finally {
    restore();
  }
}

/**
 * Gives each reading of the clock or of `Math.random` an arbitrary value. So code that uses them differs between nodes, and the seed
 * still repeats the run. Returns the function that restores them.
 */
function replaceGlobals(arbitrary: Randomness): () => void {
  const [RealDate, { now }, { random }] = [Date, Date, Math];
  const setDate = (Class: DateConstructor) => (globalThis.Date = RealDate.prototype.constructor = Class);
  Math.random = arbitrary.next;
  RealDate.now = () => arbitrary.integer(40 * yearMs, 80 * yearMs);
  setDate(
    new Proxy(RealDate, {
      apply: () => String(new RealDate(RealDate.now())),
      construct: (_, given, Class) => Reflect.construct(RealDate, given.length === 0 ? [RealDate.now()] : given, Class),
    }),
  );
  return () => {
    Math.random = random;
    RealDate.now = now;
    setDate(RealDate);
  };
}

function castOf<Machine extends MachineDefinition>(run: MachineRun<Machine>, setting: Setting): HostingCast {
  const { machine, first } = run;
  const { randomness, report, reached, now } = setting;
  const clocks = new WallClocks(randomness.stream("wall-clocks"), now);
  const leaps = randomness.stream("leaps");
  const executions: Executions = new Executions({
    report,
    reached,
    first(state, execution) {
      const { timers } = executions;
      const isKept = run.keepsTimer && execution.version !== machine.version && timers.length === 1;
      if (leaps.chance(leapChance) && !isKept) clocks.leapTo(Math.min(...timers.map(({ at }) => at)));
      run.executed(state, execution);
    },
  });
  const workload = checkedWorkload(machineWorkload(machine, run.calls, executions.slotsOf));
  const upgradeAt = (node: number): number => Math.floor((0.3 + 0.06 * node) * seconds * microsecondsPerSecond);
  const cast = hostingCast(
    { ...setting, machine: newStore, workload },
    {
      clocks,
      codeOf: (node) => [cast.nodes.includes(node) && now() < upgradeAt(node) ? first : machine],
      newMachine: (...given) => new ObservedMachine(...given, executions),
      failed: (node, { message }) => report("replicas", `node ${node} raises an alarm: ${message}`),
    },
  );
  const restarts = (first === machine ? [] : cast.nodes).map((node) => {
    return { name: "node-kill", at: upgradeAt(node), microseconds: restartMicroseconds, nodes: [node], amount: 0 };
  });
  const unsettledTimer = awaitingTimers(executions, clocks);
  return {
    ...cast,
    plannedFaults: restarts,
    newPerson: (surroundings) => waiting(cast.newPerson(surroundings), surroundings, () => executions.hasBegun),
    unsettled: (isUp) => cast.unsettled(isUp) ?? unsettledTimer(),
    finalCheck(history) {
      cast.finalCheck(history);
      checkOrder(history.events, report);
    },
  };
}

/** Like a real client, a simulated one waits until the cluster runs the machine. */
function waiting<Message>(
  person: Person<Message>,
  { after }: PersonSurroundings<Message>,
  isRunning: () => boolean,
): Person<Message> {
  let hasBegun = false;
  const begin = (): void => {
    if (!hasBegun) person.begin();
    hasBegun = true;
  };
  const wait = (): void => (isRunning() || hasBegun ? begin() : after(10 * ms, wait));
  return {
    resident: person.resident,
    begin: wait,
    finish() {
      begin();
      person.finish();
    },
    get satisfied() {
      return person.satisfied;
    },
  };
}

/** Returns a function that names a timer that must still run. These are the timers that wait when it is first called. */
function awaitingTimers(executions: Executions, clocks: WallClocks): () => string | undefined {
  let awaited: ReadonlySet<number> | undefined;
  return () => {
    const ids = (awaited ??= new Set(executions.timers.filter(({ at }) => clocks.leapTo(at)).map(({ id }) => id)));
    const timer = executions.timers.find(({ id }) => ids.has(id));
    return timer && `a timer for ${timer.command} has not run`;
  };
}
