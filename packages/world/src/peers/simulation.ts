/** One run of peers from a seed: a phase with faults, and then a phase in which all have the same list. */
import { microsecondsPerMillisecond, microsecondsPerSecond } from "../base/clock.ts";
import { Randomness } from "../base/randomness.ts";
import { Tally } from "../base/tally.ts";
import { Course } from "../course.ts";
import type { Fault } from "../faults/fault.ts";
import { checkOptions, type RunOptions } from "../run/options.ts";
import type { Run } from "../run/run.ts";
import type { Simulation } from "../run/simulation.ts";
import { originalOf } from "../run/variants.ts";
import { drawPeerFaults, peerFaultKinds, resolvePeerFaults } from "./faults.ts";
import { Operator } from "./operator.ts";
import type { PeerParts } from "./peer-world.ts";
import { TimedPeers } from "./timed-peers.ts";

const name = "peers";
const spareMachines = 3;
/** How long peers may take to become the members after the last fault. */
const progressSeconds = 120;
/** How long they must then stay so. */
const stableSeconds = 15;

const situations = {
  "late-founders": "a founder starts its node after a restart, when others have already begun",
  claims: "a peer takes a new node number from the log",
  "members-replaced": "a node takes the place of a member",
  "members-added": "the cluster grows",
  "members-removed": "the cluster shrinks",
  "retired-nodes": "a peer stops a node that can never be a member",
  "majorities-lost": "the listed peers have lost most folders of their cluster, and must wait",
};

/** @param replaced parts that replace the real ones */
export function newPeersSimulation(replaced: Partial<PeerParts> = {}): Simulation {
  const check = ({ faults, ...options }: RunOptions): void => {
    checkOptions(options, { name });
    resolvePeerFaults(faults ?? []);
  };
  return {
    ...{ name, knownFlaw: undefined, situations, check, resolveFaults: resolvePeerFaults },
    run(options) {
      check(options);
      return runPeers(replaced, options);
    },
  };
}

function runPeers(replaced: Partial<PeerParts>, options: RunOptions): Run {
  const { seed, only } = options;
  const plan = new Randomness(originalOf(seed));
  const randomness = new Randomness(seed);
  const course = new Course();
  const { clock } = course;
  const count = options.nodes ?? plan.stream("nodes").pick([3, 3, 3, 5, 5, 1, 2, 4]);
  const duration = (options.seconds ?? plan.stream("duration").integer(5, 30)) * microsecondsPerSecond;
  const peers = new TimedPeers(count + spareMachines, replaced, course, randomness.stream("peers"), options);
  const operator = new Operator(peers, count);
  const kinds = resolvePeerFaults(options.faults ?? ["all"]);
  const machines = peers.world.numbers.slice(0, count + 1);
  const schedule = selected(options.schedule ?? drawPeerFaults(plan.stream("faults"), kinds, machines, duration), only);
  const faults = new Tally();
  for (const machine of operator.list)
    clock.at(plan.stream("start", machine).integer(0, 500) * microsecondsPerMillisecond, () =>
      operator.deploy(machine),
    );
  for (const fault of schedule) {
    const field = { operator, clock, randomness: randomness.stream("fault", fault.index) };
    clock.at(fault.at, () => {
      const end = peerFaultKinds.find((kind) => kind.name === fault.name)?.begin(fault, field);
      if (end === undefined) return;
      faults.count(fault.name);
      clock.after(fault.microseconds, end);
    });
  }
  course.go(duration);
  if (course.violation === undefined) comeToRest(operator, course);
  return {
    ...{ protocol: name, seed, hash: peers.fingerprint.toString(), events: peers.events, schedule },
    ...{ simulatedSeconds: clock.now / microsecondsPerSecond, violation: course.violation, clients: 0, history: [] },
    ...{ faults: faults.counts(), reached: course.reached.counts() },
  };
}

function selected(schedule: readonly Fault[], only: readonly number[] | undefined): readonly Fault[] {
  const absent = only?.find((index) => schedule.every((fault) => fault.index !== index));
  if (absent === undefined) return schedule.filter(({ index }) => only?.includes(index) !== false);
  throw new RangeError(`only: this seed has ${schedule.length} faults, from 0, and none with index ${absent}`);
}

/** Checks progress. Peers without a majority keep running for a while, because they must not break a rule either. */
function comeToRest(operator: Operator, course: Course): void {
  const { list, peers } = operator;
  const { world } = peers;
  operator.finish();
  const began = course.clock.now;
  let unsettledUntil = 0;
  for (let second = 1; course.violation === undefined && second <= unsettledUntil + stableSeconds; second++) {
    course.go(began + second * microsecondsPerSecond);
    const why = world.unsettled(list);
    if (why === undefined || !world.isProgressDue(list)) continue;
    unsettledUntil = second;
    if (second >= progressSeconds) course.report("progress", `${why}, ${second} s after the last fault`);
  }
  if (!world.isProgressDue(list)) course.reached.count("majorities-lost");
}
