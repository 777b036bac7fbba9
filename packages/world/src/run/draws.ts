/**
 * Draws the settings of a run from its seed before it begins: the participants, their machines, the duration, and the
 * faults. Each has its own stream of random numbers, so that a change in one does not affect the others.
 */
import { microsecondsPerSecond } from "../base/clock.ts";
import type { Course } from "../course.ts";
import type { Fault, FaultKind } from "../faults/fault.ts";
import { cornerKinds, faultsOfRun, resolveFaults } from "../faults/kinds.ts";
import { drawChanges } from "../faults/members.ts";
import { drawCornerCases } from "../faults/corner-cases.ts";
import { drawMildFaults, mildSeconds } from "../faults/mild.ts";
import { drawFaults } from "../faults/schedule.ts";
import type { Cast, SimulatedProtocol } from "../protocol.ts";
import type { Randomness } from "../base/randomness.ts";
import type { Reach } from "../network/reach.ts";
import type { RunOptions } from "./options.ts";
import type { Machines } from "../nodes/machines.ts";

/** The probability that members change, in runs that allow it. */
const changesChance = 0.4;

/** The probability that a run aims at corner cases. */
const cornerCasesChance = 0.5;

const mildChance = 0.05;
const longValuesChance = 0.2;
const separateNodesChance = 0.35;

/** The changes of members in a run. */
interface MemberChanges {
  readonly kinds: readonly FaultKind[];
  readonly randomness: Randomness;
}

/** What a run aims at. */
export interface Aims {
  /** Undefined when the members stay the same. Some protocols have no administrator that could change them. */
  readonly changes: MemberChanges | undefined;
  readonly cornerCases: boolean;
  /** Whether the faults are so mild that every call must succeed. */
  readonly isMild: boolean;
  readonly longValues: boolean;
  readonly separateNodes: boolean;
}

export function drawAims(
  randomness: Randomness,
  {
    staysAvailable,
    takesLongValues,
    hasSeparateNodes,
  }: Pick<SimulatedProtocol<never, never, never>, "staysAvailable" | "takesLongValues" | "hasSeparateNodes">,
  options: RunOptions,
): Aims {
  const { faults, schedule, membersChange, cornerCases } = options;
  const longValues =
    takesLongValues === true && (options.longValues ?? randomness.stream("long-values").chance(longValuesChance));
  const separateNodes =
    hasSeparateNodes === true && (options.separateNodes ?? randomness.stream("thrifty").chance(separateNodesChance));
  const mayBeMild =
    staysAvailable === true && [faults, schedule, membersChange, cornerCases].every((each) => each === undefined);
  if (mayBeMild && randomness.stream("mild").chance(mildChance)) {
    return { changes: undefined, cornerCases: false, isMild: true, longValues, separateNodes };
  }
  return {
    changes: drawMemberChanges(randomness, options),
    cornerCases: cornerCases ?? randomness.stream("corner-cases").chance(cornerCasesChance),
    isMild: false,
    longValues,
    separateNodes,
  };
}

function drawMemberChanges(randomness: Randomness, { faults, membersChange }: RunOptions): MemberChanges | undefined {
  const kinds = resolveFaults(faults ?? ["all"]).filter(({ group }) => group === "members");
  const changes = { kinds, randomness: randomness.stream("changes") };
  const isDrawn = faults !== undefined || changes.randomness.chance(changesChance);
  return kinds.length > 0 && (membersChange ?? isDrawn) ? changes : undefined;
}

export function drawCast<Message extends { readonly kind: string }, Entry extends Message, Delivery>(
  randomness: Randomness,
  protocol: SimulatedProtocol<Message, Entry, Delivery>,
  { nodes, liars, clients: most, machine, workload, locksAndWatches, leasesAndTransactions, earlierStore }: RunOptions,
  { clock, report, reached }: Course,
  { changes, ...aims }: Aims,
): Cast<Message, Entry, Delivery> {
  const cast = protocol.cast({
    randomness: randomness.stream("cast"),
    ...{ nodes, liars, machine, workload, locksAndWatches, leasesAndTransactions, earlierStore, ...aims },
    membersChange: changes !== undefined,
    ...{ report, reached, now: () => clock.now },
  });
  return { ...cast, clients: Math.min(cast.clients, most ?? cast.clients) };
}

export function drawMachines(whole: Randomness, { longValues, separateNodes }: Aims): Machines {
  const randomness = whole.stream("machines");
  const slow = randomness.chance(0.3);
  return {
    placement: separateNodes ? "learner" : randomness.chance(0.5) ? "role" : "node",
    blocking: randomness.chance(0.5),
    latencyMicroseconds: slow ? { least: 500, most: 20_000 } : { least: 50, most: randomness.pick([200, 2000]) },
    syncMicroseconds: randomness.chance(0.3) ? { least: 1000, most: 30_000 } : { least: 100, most: 2000 },
    signingMicroseconds: randomness.pick([0, 0, 100, 3000]),
    sparing: randomness.chance(0.5),
    sharesMemory: longValues && !separateNodes && randomness.chance(0.7),
  };
}

/** The duration of the phase with faults, in microseconds. */
export function drawDuration(
  randomness: Randomness,
  { seconds: [least, most] }: { readonly seconds: readonly [number, number] },
  { seconds: given }: RunOptions,
  { isMild }: Aims,
): number {
  if (given !== undefined || isMild) return (given ?? mildSeconds) * microsecondsPerSecond;
  return Math.floor(randomness.stream("duration").integer(least * 100, most * 100) * 10_000);
}

/** All faults in the order of their beginning, followed by the changes of members and the corner cases. */
export function drawSchedule<Message extends { readonly kind: string }, Entry extends Message, Delivery>(
  randomness: Randomness,
  { faults }: RunOptions,
  cast: Cast<Message, Entry, Delivery>,
  reach: Reach,
  microseconds: number,
  { changes, cornerCases, isMild }: Aims,
): readonly Fault[] {
  const { nodes, laterNodes = [], leaderNodes, liars = [], newAdministrator, faultPoints = {} } = cast;
  if (isMild) return drawMildFaults(randomness.stream("faults"), cast.spareNodes, microseconds);
  const kinds = faultsOfRun(faults ?? ["all"], liars.length > 0).filter(({ group }) => group !== "members");
  const others = drawFaults(randomness.stream("faults"), {
    kinds,
    asked: faults !== undefined,
    nodes: [...nodes, ...laterNodes],
    microseconds,
    mayLast: (cut) => leaderNodes !== undefined && reach.allows(cut),
  });
  const hasChanges = changes !== undefined && newAdministrator !== undefined;
  const drawn = hasChanges ? [...others, ...drawChanges(changes, microseconds, others.length)] : others;
  const aimed = (cast.aimedFaults ?? []).filter((fault) => kinds.some(({ name }) => name === fault.name));
  const timed = [...drawn, ...aimed.map((fault, index) => ({ ...fault, index: drawn.length + index }))];
  if (!cornerCases) return timed;
  const setting = {
    kinds: cornerKinds(faults ?? ["all"]),
    faultPoints,
    nodes,
    microseconds,
    membersChange: hasChanges,
  };
  return [...timed, ...drawCornerCases(randomness.stream("corner-cases", "faults"), setting, timed.length)];
}
