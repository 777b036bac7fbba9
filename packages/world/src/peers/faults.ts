/** What goes wrong for peers. Kinds that the simulated world also has keep their names and groups. */
import { microsecondsPerMillisecond as ms, type Clock } from "../base/clock.ts";
import type { Randomness } from "../base/randomness.ts";
import { over, type Fault, type FaultGroup } from "../faults/fault.ts";
import type { Operator } from "./operator.ts";
import type { PeerWorld } from "./peer-world.ts";
import type { Disturbance } from "./timed-peers.ts";

interface Field {
  readonly operator: Operator;
  readonly clock: Clock;
  readonly randomness: Randomness;
}

export interface PeerFaultKind {
  readonly name: string;
  readonly group: FaultGroup;
  /** Whether it may affect several machines at once. */
  readonly isOfSeveral?: true;
  /** Returns a function that ends the fault, or undefined if the fault is impossible now. */
  begin(fault: Fault, field: Field): (() => void) | undefined;
}

type Begin = PeerFaultKind["begin"];

function disturbing(effect: (machines: readonly number[], randomness: Randomness) => Disturbance): Begin {
  return ({ nodes }, { operator: { peers }, randomness }) => {
    const disturbance = effect(nodes, randomness);
    peers.disturbances.add(disturbance);
    return () => void peers.disturbances.delete(disturbance);
  };
}

/** Stops machines, and does something to their folders while they are down. */
function stopping(harm?: (world: PeerWorld, machine: number) => void): Begin {
  return ({ nodes }, { operator }) => {
    for (const machine of nodes) {
      operator.peers.stop(machine);
      harm?.(operator.peers.world, machine);
    }
    return () => nodes.forEach((machine) => operator.resume(machine));
  };
}

/** The copy is taken when the fault begins, and put back when it ends. */
const oldCopy: Begin = ({ nodes: [machine = 1] }, { operator }) => {
  const { peers } = operator;
  peers.world.takeCopy(machine);
  return () => {
    peers.stop(machine);
    peers.world.putBack(machine);
    operator.resume(machine);
  };
};

/**
 * Peers get the new list one by one, a few of them with a mistake. A machine that leaves is stopped, gets the new list, or
 * keeps running as it is.
 */
function relisting(change: (operator: Operator, machine: number) => boolean): Begin {
  return ({ nodes: [machine = 1], microseconds }, { operator, clock, randomness }) => {
    if (!operator.list.includes(machine) || !change(operator, machine)) return undefined;
    const soon = (act: () => void): void => clock.after(randomness.integer(0, microseconds), act);
    for (const each of operator.list)
      soon(() => operator.deploy(each, randomness.chance(0.1) ? wrongListOf(each, operator, randomness) : undefined));
    if (!operator.list.includes(machine))
      soon(randomness.pick([() => operator.peers.stop(machine), () => operator.deploy(machine), over]));
    return over;
  };
}

function leaves(operator: Operator, machine: number): true {
  operator.remove(machine);
  return true;
}

/** The present list without one other peer. A peer that lists only itself would rightly form a cluster alone. */
function wrongListOf(machine: number, { list }: Operator, randomness: Randomness): readonly number[] {
  const missing = list.length > 2 ? randomness.pick(list.filter((each) => each !== machine)) : undefined;
  return list.filter((each) => each !== missing);
}

const wrongList: Begin = ({ nodes: [machine = 1] }, { operator, randomness }) => {
  if (!operator.list.includes(machine)) return undefined;
  operator.deploy(machine, wrongListOf(machine, operator, randomness));
  return () => operator.deploy(machine);
};

const partition = disturbing((some) => ({ cuts: (from, to) => some.includes(from) !== some.includes(to) }));
const oneWay = disturbing((some) => ({ cuts: (from, to) => some.includes(from) && !some.includes(to) }));
const loss = disturbing((_, randomness) => ({ cuts: () => randomness.chance(0.2) }));
const dnsGap = disturbing((some) => ({ hides: (from, machine) => from !== machine && some.includes(machine) }));
const slowNode = disturbing((some, randomness) => ({
  delays: (machine) => (some.includes(machine) ? randomness.integer(0, 1500 * ms) : 0),
}));

export const peerFaultKinds: readonly PeerFaultKind[] = [
  { name: "partition", group: "network", isOfSeveral: true, begin: partition },
  { name: "one-way", group: "network", isOfSeveral: true, begin: oneWay },
  { name: "loss", group: "network", isOfSeveral: true, begin: loss },
  { name: "dns-gap", group: "network", isOfSeveral: true, begin: dnsGap },
  { name: "node-crash", group: "process", isOfSeveral: true, begin: stopping() },
  { name: "slow-node", group: "process", begin: slowNode },
  { name: "disk-lost", group: "disk", begin: stopping((world, machine) => world.wipe(machine)) },
  { name: "several-lost", group: "disk", isOfSeveral: true, begin: stopping((world, machine) => world.wipe(machine)) },
  { name: "latent-corruption", group: "disk", begin: stopping((world, machine) => world.damageDisk(machine)) },
  { name: "damaged-record", group: "disk", begin: stopping((world, machine) => world.damageRecord(machine)) },
  { name: "old-copy", group: "disk", begin: oldCopy },
  { name: "add-node", group: "members", begin: relisting((operator) => operator.add()) },
  {
    name: "remove-node",
    group: "members",
    begin: relisting((operator, machine) => operator.list.length > 1 && leaves(operator, machine)),
  },
  {
    name: "replace-node",
    group: "members",
    begin: relisting((operator, machine) => operator.add() && leaves(operator, machine)),
  },
  {
    name: "move-peer",
    group: "members",
    begin: relisting((operator, machine) => operator.add(operator.nameOf(machine)) && leaves(operator, machine)),
  },
  { name: "wrong-list", group: "members", begin: wrongList },
];

/** The kinds for names of kinds and groups. @throws RangeError for a name that peers do not have */
export function resolvePeerFaults(names: readonly string[]): readonly PeerFaultKind[] {
  const known = new Set(["all", ...peerFaultKinds.flatMap(({ name, group }) => [group, name])]);
  const unknown = names.find((name) => !known.has(name));
  if (unknown !== undefined && names.join() !== "none")
    throw new RangeError(`faults: expected none, or some of ${[...known].join(", ")}, got ${JSON.stringify(unknown)}`);
  return peerFaultKinds.filter(({ name, group }) => [name, group, "all"].some((each) => names.includes(each)));
}

/**
 * Draws faults of a few kinds that end in time. Most mistakes need faults that follow each other closely, or happen while
 * the cluster forms, so many begin near the first moment or near one other.
 */
export function drawPeerFaults(
  randomness: Randomness,
  kinds: readonly PeerFaultKind[],
  machines: readonly number[],
  duration: number,
): readonly Fault[] {
  if (kinds.length === 0) return [];
  const some = randomness.sample(kinds, randomness.integer(2, 6));
  const moments = [0, randomness.integer(0, duration)];
  const drawn = Array.from({ length: randomness.integer(1, 20) }, () => {
    const { name, isOfSeveral } = randomness.pick(some);
    const microseconds = randomness.integer(1, Math.min(duration, randomness.pick([100, 2000, 12_000]) * ms));
    const near = randomness.pick(moments) + randomness.integer(0, randomness.pick([500, 3000]) * ms);
    const at = Math.min(duration - microseconds, randomness.chance(0.7) ? near : randomness.integer(0, duration));
    const nodes = randomness.sample(machines, isOfSeveral ? randomness.integer(1, machines.length) : 1);
    return { name, at, microseconds, nodes, amount: 0 };
  });
  return drawn.toSorted((one, other) => one.at - other.at).map((fault, index) => ({ ...fault, index }));
}
