/** Faults of processes and machines: crashes, pauses, and clocks that run too fast or too slowly. */
import { microsecondsPerMillisecond as ms } from "../base/clock.ts";
import { usualPace } from "../nodes/pace.ts";
import type { Randomness } from "../base/randomness.ts";
import { crashes } from "./crashes.ts";
import {
  over,
  struck,
  type Drawn,
  type Fault,
  type FaultKind,
  type FaultTargets,
  type VictimProcess,
} from "./fault.ts";

/** The processes of the affected nodes. */
function struckProcesses(fault: Fault, targets: FaultTargets): readonly VictimProcess[] {
  return struck(fault, targets).flatMap(({ processes }) => [...processes.values()]);
}

const pause: FaultKind = {
  name: "pause",
  group: "process",
  title: "a process or a whole node stops for up to 4 seconds, as during garbage collection",
  draw: (randomness, nodes) => ({
    microseconds: randomness.pick([randomness.integer(20, 500), randomness.integer(500, 4000)]) * ms,
    nodes: [randomness.pick(nodes)],
    // The amount selects the process of the node. It may be larger than their number. A negative amount selects all.
    amount: randomness.integer(-3, 2),
  }),
  begin(fault, targets) {
    const processes = struckProcesses(fault, targets);
    const chosen = processes.filter(
      (_, index) => fault.amount < 0 || index === fault.amount % Math.max(1, processes.length),
    );
    if (chosen.some(({ isUp }) => isUp)) targets.faults.count(fault.name);
    for (const process of chosen) process.pause(fault.microseconds);
    return over;
  },
};

function drawSome(randomness: Randomness, nodes: readonly number[], amount: number): Drawn {
  return {
    microseconds: randomness.integer(200, 6000) * ms,
    nodes: randomness.sample(nodes, randomness.integer(1, nodes.length)),
    amount,
  };
}

/** Changes one aspect of the speed. If two faults overlap, the end of the first one ends both. */
function setPace(
  fault: Fault,
  targets: FaultTargets,
  part: keyof typeof usualPace,
  microseconds: () => number,
): () => void {
  const processes = struckProcesses(fault, targets);
  for (const { pace } of processes) pace[part] = Math.floor(microseconds());
  if (processes.some(({ isUp }) => isUp)) targets.faults.count(fault.name);
  return () => {
    for (const { pace } of processes) pace[part] = usualPace[part];
  };
}

/** The amount is the largest deviation, in thousandths. */
const clockDrift: FaultKind = {
  name: "clock-drift",
  group: "process",
  title: "the clocks of processes run up to 10 % too fast or too slow, each differently",
  draw: (randomness, nodes) => drawSome(randomness, nodes, randomness.integer(5, 100)),
  begin(fault, targets, randomness) {
    const { amount } = fault;
    const thousandths = (): number => {
      const by = randomness.integer(1, amount);
      return randomness.chance(0.5) ? 1000 + by : 1000 - by;
    };
    return setPace(fault, targets, "tickMicroseconds", () => (usualPace.tickMicroseconds * thousandths()) / 1000);
  },
};

/** The difference is the largest that the leases of the simulated protocols allow. */
const clocksApart: FaultKind = {
  name: "clocks-apart",
  group: "process",
  title: "the clock of one node runs 10 % too slow, and all others 10 % too fast",
  inCornerCases: true,
  draw: (randomness, nodes) => ({
    microseconds: randomness.integer(200, 6000) * ms,
    nodes: [randomness.pick(nodes)],
    amount: 0,
  }),
  begin(fault, targets) {
    const slow = fault.nodes;
    const fast = [...targets.victims.keys()].filter((node) => !slow.includes(node));
    const ends = [
      setPace(fault, targets, "tickMicroseconds", () => usualPace.tickMicroseconds * 1.1),
      setPace({ ...fault, nodes: fast }, targets, "tickMicroseconds", () => usualPace.tickMicroseconds * 0.9),
    ];
    return () => {
      for (const end of ends) end();
    };
  },
};

/** Breaks the assumption about clocks. The amount is the duration of a tick, as a multiple of the right one. */
export const wrongClock: FaultKind = {
  name: "wrong-clock",
  group: "process",
  title: "the clock of a node runs up to 5 times too fast or 10 times too slow, which is more than leases allow",
  inCornerCases: true,
  draw: (randomness, nodes) => ({
    microseconds: randomness.integer(200, 3000) * ms,
    nodes: [randomness.pick(nodes)],
    amount: randomness.pick([0.2, 0.5, 2, 10]),
  }),
  begin(fault, targets) {
    // A fault is counted only if a process runs, and the checkers must hear of every wrong clock.
    if (!struckProcesses(fault, targets).some(({ isUp }) => isUp)) return over;
    return setPace(fault, targets, "tickMicroseconds", () => usualPace.tickMicroseconds * fault.amount);
  },
};

/** The amount is the number of ticks. */
const clockJump: FaultKind = {
  name: "clock-jump",
  group: "process",
  title: "the clock of a node jumps forwards or backwards by up to 2 seconds",
  draw: (randomness, nodes) => {
    const ticks = randomness.integer(1, randomness.pick([10, 200]));
    return { microseconds: 0, nodes: [randomness.pick(nodes)], amount: randomness.chance(0.5) ? ticks : -ticks };
  },
  begin(fault, targets) {
    const processes = struckProcesses(fault, targets);
    if (processes.some(({ isUp }) => isUp)) targets.faults.count(fault.name);
    for (const process of processes) process.jump(fault.amount);
    return over;
  },
};

/** The amount is the duration of a turn, in microseconds. */
const slowNode: FaultKind = {
  name: "slow-node",
  group: "process",
  title: "a node takes milliseconds for each of its turns",
  draw: (randomness, nodes) => ({
    microseconds: randomness.integer(100, 3000) * ms,
    nodes: [randomness.pick(nodes)],
    amount: randomness.integer(1, randomness.pick([5, 40])) * ms,
  }),
  begin: (fault, targets) => setPace(fault, targets, "turnMicroseconds", () => fault.amount),
};

export const processFaults: readonly FaultKind[] = [
  ...crashes,
  pause,
  clockDrift,
  clocksApart,
  wrongClock,
  clockJump,
  slowNode,
];
