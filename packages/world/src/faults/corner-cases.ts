/**
 * Faults for corner cases. A few faults together bring about a situation that independent faults rarely reach, because
 * it lasts only milliseconds or needs several failures in the right order.
 */
import { microsecondsPerMillisecond as ms, microsecondsPerSecond } from "../base/clock.ts";
import type { Randomness } from "../base/randomness.ts";
import type { Fault, FaultKind, Part, Trigger } from "./fault.ts";
import { wrongClock } from "./process.ts";

/** The situations of a protocol for which faults can wait, each with the roles in it that a fault can affect. */
export type FaultPoints = Readonly<Record<string, readonly Part[]>>;

export interface CornerCasesSetting {
  /** The kinds of faults that may be used. */
  readonly kinds: readonly FaultKind[];
  readonly faultPoints: FaultPoints;
  readonly nodes: readonly number[];
  /** The duration of the phase with faults. */
  readonly microseconds: number;
  /** Whether nodes may be replaced. */
  readonly membersChange: boolean;
}

type Drawn = Omit<Fault, "index">;
type DrawCase = (randomness: Randomness, setting: CornerCasesSetting) => readonly Drawn[];

const mostCases = 3;
/** How long after a situation a fault begins, in microseconds. */
const delays = [1, 2 * ms, 50 * ms];
const momentary = { microseconds: 0, nodes: [], amount: 0 };
/** The failures of a node in a critical situation. Each of them ends by itself. */
const failures = ["partition", "one-way", "node-crash", "node-kill", "pause", "disk-stall"];

/** A node fails exactly when its role matters. */
const failureAtOnce: DrawCase = (randomness, { kinds, faultPoints, nodes, microseconds }) => {
  const able = kinds.filter(({ name }) => failures.includes(name));
  const situations = Object.entries(faultPoints);
  if (able.length === 0 || situations.length === 0) return [];
  const kind = randomness.pick(able);
  const [reached, parts] = randomness.pick(situations);
  const drawn = kind.draw(randomness, nodes);
  if (drawn === undefined) return [];
  const trigger = { reached, after: randomness.integer(1, randomness.pick(delays)), part: randomness.pick(parts) };
  return [{ ...drawn, name: kind.name, at: randomness.integer(0, microseconds), trigger }];
};

/**
 * A leader is cut off. Its slow clock says that its lease is still valid, while the fast clocks of the others say that
 * it has ended.
 */
const leaseAtItsLimit: DrawCase = (randomness, { faultPoints, microseconds }) => {
  if (faultPoints["leased-leaders"] === undefined) return [];
  const at = randomness.integer(0, Math.floor(microseconds / 2));
  const trigger: Trigger = { reached: "leased-leaders", after: 1, part: "leader" };
  const later = { ...trigger, after: randomness.integer(100, 1500) * ms };
  const cutOff = randomness.chance(0.7)
    ? [{ ...momentary, name: "partition", microseconds: 2 * microsecondsPerSecond, at, trigger: later }]
    : lateAnswers(randomness, at, later);
  return [{ ...momentary, name: "clocks-apart", microseconds, at, trigger }, ...cutOff];
};

/** The answers to old heartbeats arrive while newer heartbeats are lost. */
function lateAnswers(randomness: Randomness, at: number, trigger: Trigger): readonly Drawn[] {
  const held = randomness.integer(50, 900) * ms;
  return [
    { ...momentary, name: "late-frames", microseconds: held, amount: 1, at, trigger },
    { ...momentary, name: "one-way", microseconds: 2 * microsecondsPerSecond, at, trigger },
  ];
}

/** Messages from or to a leader arrive after another election. */
const oldLeaderReturns: DrawCase = (randomness, { faultPoints, microseconds }) => {
  if (faultPoints["leader-changes"] === undefined) return [];
  const trigger: Trigger = { reached: "leader-changes", after: randomness.integer(1, 1000) * ms, part: "leader" };
  const late = { ...momentary, name: "late-frames", microseconds: 2 * microsecondsPerSecond, trigger };
  return [
    { ...late, at: randomness.integer(0, microseconds), amount: randomness.integer(0, 1), until: "leader-changes" },
  ];
};

/**
 * A leader hears nobody, stops leading, and may be elected again, while copies of old answers are still on their way.
 */
const electedAgain: DrawCase = (randomness, { faultPoints, microseconds }) => {
  if (faultPoints["leader-changes"] === undefined) return [];
  const trigger: Trigger = { reached: "leader-changes", after: randomness.integer(200, 1000) * ms, part: "leader" };
  const deaf = { ...momentary, name: "late-frames", microseconds: randomness.integer(100, 500) * ms, amount: 1 };
  return [
    { ...momentary, name: "duplication", microseconds, amount: 0.5, at: 0 },
    { ...deaf, at: randomness.integer(0, Math.floor(microseconds / 2)), trigger },
  ];
};

/** A node is cut off, and all others are replaced meanwhile. Sometimes the node itself is replaced, too. */
const returnAmongStrangers: DrawCase = (randomness, { nodes, microseconds, membersChange }) => {
  if (!membersChange || nodes.length < 2 || nodes.length > 3) return [];
  const away = randomness.pick(nodes);
  const replaced = nodes.filter((node) => node !== away || randomness.chance(0.3));
  const begin = randomness.integer(0, Math.floor(microseconds / 4));
  return [
    { ...momentary, name: "partition", microseconds: microseconds - begin, nodes: [away], at: begin },
    ...replaced.map((node) => ({ ...momentary, name: "replace-node", nodes: [node], at: begin + 1 })),
  ];
};

/** One node has just left, and then the last node that has all chosen values is lost. */
const lossOfTheLastHolder: DrawCase = (randomness, { faultPoints, microseconds, membersChange }) => {
  if (!membersChange || faultPoints["members-removed"] === undefined) return [];
  const trigger: Trigger = { reached: "members-removed", after: randomness.integer(1, 90 * ms), part: "holder" };
  const name = randomness.pick(["disk-lost", "disk-lost", "partition", "node-crash"]);
  const at = randomness.integer(0, Math.floor(microseconds / 2));
  const drawn = { ...momentary, name, microseconds: randomness.integer(1, 2000) * ms, at, trigger };
  return [drawn, { ...momentary, name: randomness.pick(["replace-node", "remove-node"]), at }];
};

/** The power fails while files are being renamed or removed. */
const tornNames: DrawCase = (randomness, { nodes, microseconds }) =>
  Array.from({ length: randomness.integer(1, 3) }, () => ({
    name: "torn-rename",
    microseconds: Math.min(microseconds, randomness.integer(300, 2000) * ms),
    nodes: [randomness.pick(nodes)],
    amount: randomness.integer(1, 5),
    at: randomness.integer(0, Math.floor(microseconds * 0.7)),
  }));

/** Clients come and go, so that there are more sessions than replicas remember. */
const manySessions: DrawCase = (_randomness, { microseconds }) => [
  { ...momentary, name: "departure", microseconds, amount: 0.3, at: 0 },
];

const cases: readonly DrawCase[] = [
  failureAtOnce,
  failureAtOnce,
  leaseAtItsLimit,
  oldLeaderReturns,
  electedAgain,
  returnAmongStrangers,
  lossOfTheLastHolder,
  tornNames,
  manySessions,
];

/** In `role-crash` and `pause`, the processes of a node's roles, where each role has a process. */
const proposerProcess = 0;
const acceptorProcess = 1;
const learnerProcess = 2;

/**
 * The messages of an old leader are the first that reach an acceptor after its restart. They wait until an acceptor restarts,
 * and that is the acceptor of the next leader, which has just promised its ballot.
 */
const oldLeaderAtARestart: DrawCase = (randomness, { faultPoints }) => {
  if (faultPoints["leader-changes"] === undefined) return [];
  const late = { ...momentary, name: "late-frames", microseconds: 3 * microsecondsPerSecond, until: "restarts", at: 0 };
  const crash = { ...momentary, name: "role-crash", amount: acceptorProcess, at: 0 };
  const after = randomness.integer(1, 100) * ms;
  return [
    { ...late, trigger: { reached: "leader-changes", after: randomness.integer(1, 500) * ms, part: "leader" } },
    { ...crash, microseconds: 1, trigger: { reached: "leaders-replaced", after, part: "leader" } },
  ];
};

/** All learners but one fall behind while a member leaves. So few nodes have the values that logs have dropped. */
const learnersBehindAtAChange: DrawCase = (randomness, { nodes, microseconds, membersChange }) => {
  if (!membersChange || nodes.length < 2) return [];
  const at = randomness.integer(0, Math.floor(microseconds / 2));
  const pause = {
    ...momentary,
    name: "pause",
    microseconds: randomness.integer(500, 2000) * ms,
    amount: learnerProcess,
  };
  const name = randomness.pick(["replace-node", "remove-node"]);
  return [
    ...randomness.sample(nodes, nodes.length - 1).map((node) => ({ ...pause, nodes: [node], at })),
    { ...momentary, name, at: Math.min(microseconds, at + randomness.integer(0, 400) * ms) },
  ];
};

/** The leader fails when new members are chosen, before it or anybody else has learned of it. */
const failureWithinAChange: DrawCase = (randomness, { faultPoints, microseconds, membersChange }) => {
  if (!membersChange || faultPoints["memberships-chosen"] === undefined) return [];
  const at = randomness.integer(0, Math.floor(microseconds / 2));
  const trigger: Trigger = { reached: "memberships-chosen", after: randomness.integer(1, 100), part: "leader" };
  const name = randomness.pick(["node-kill", "partition"]);
  return [
    { ...momentary, name: randomness.pick(["add-node", "replace-node"]), at },
    { ...momentary, name, microseconds: randomness.integer(500, 1500) * ms, at, trigger },
  ];
};

/** A disk is lost between the proposal of new members and the end of the change. */
const lossWithinAChange: DrawCase = (randomness, { faultPoints, microseconds, membersChange }) => {
  const reached = randomness.pick(["memberships-proposed", "memberships-chosen"]);
  if (!membersChange || faultPoints[reached] === undefined) return [];
  const at = randomness.integer(0, Math.floor(microseconds / 2));
  const part = randomness.pick<Part>(["leader", "holder", "newest-member"]);
  const trigger = { reached, after: randomness.integer(1, randomness.pick(delays)), part };
  return [
    { ...momentary, name: randomness.pick(["add-node", "replace-node", "remove-node"]), at },
    { ...momentary, name: "disk-lost", microseconds: randomness.integer(1, 2000) * ms, at, trigger },
  ];
};

/**
 * A new node falls behind while it becomes a member, and then another member leaves. Mostly only its learner stands still,
 * so that its acceptor knows of values that the node lacks.
 */
const joinerBehind: DrawCase = (randomness, { faultPoints, microseconds, membersChange }) => {
  if (!membersChange || faultPoints["memberships-proposed"] === undefined) return [];
  // Early, so that the other changes of the run wait for this one.
  const at = randomness.integer(0, 200) * ms;
  const reached = randomness.chance(0.25) ? "joiners-started" : "joiners-proposed";
  const trigger: Trigger = { reached, after: randomness.integer(1, randomness.pick(delays)), part: "joiner" };
  const lag = randomness.chance(0.8) ? { name: "pause", amount: learnerProcess } : { name: "late-frames", amount: 1 };
  return [
    { ...momentary, name: randomness.pick(["add-node", "replace-node"]), at },
    { ...momentary, ...lag, microseconds: randomness.integer(1000, 4000) * ms, at, trigger },
    { ...momentary, name: "remove-node", at: randomness.integer(at, microseconds) },
  ];
};

/**
 * A leader's proposals, or the votes for them, arrive in the next ballot. The leader restarts meanwhile. This happens several
 * times in a run, so that the same node is sometimes elected again.
 */
const lateForTheBallot: DrawCase = (randomness, { faultPoints, microseconds }) => {
  if (faultPoints["leader-changes"] === undefined) return [];
  const trigger: Trigger = { reached: "proposals", after: 1, part: "leader" };
  return [0, 1, 2, 3].flatMap((quarter) => {
    const at = Math.floor((quarter * microseconds) / 4);
    const late = randomness.chance(0.75) ? { name: "late-votes", amount: 1 } : { name: "late-proposals", amount: 0 };
    const later = { ...trigger, after: randomness.integer(5, 50) * ms };
    return [
      { ...momentary, ...late, microseconds, at, trigger, until: "leader-changes" },
      { ...momentary, name: "role-crash", amount: proposerProcess, microseconds: 1, at, trigger: later },
    ];
  });
};

/** Votes or proposals from or to a node arrive when it has left, or when another one has. */
const lateForTheMembers: DrawCase = (randomness, { faultPoints, nodes, microseconds, membersChange }) => {
  if (!membersChange || faultPoints["members-removed"] === undefined) return [];
  const at = randomness.integer(0, Math.floor(microseconds / 2));
  const node = randomness.pick(nodes);
  const leaver = randomness.chance(0.7) ? node : randomness.pick(nodes);
  const late = { name: randomness.pick(["late-votes", "late-proposals"]), amount: randomness.integer(0, 1) };
  return [
    { ...late, nodes: [node], microseconds, at, until: "members-removed" },
    { ...momentary, name: randomness.pick(["replace-node", "remove-node"]), nodes: [leaver], at },
  ];
};

/** A clock is far outside the allowed drift. Often it is that of a leader, which is then cut off. */
const clockBeyondTheDrift: DrawCase = (randomness, { faultPoints, nodes, microseconds }) => {
  const drawn = wrongClock.draw(randomness, nodes);
  if (drawn === undefined || faultPoints["leader-changes"] === undefined) return [];
  const wrong = { ...drawn, name: wrongClock.name };
  if (randomness.chance(0.5)) return [{ ...wrong, at: randomness.integer(0, Math.floor(microseconds / 2)) }];
  const trigger: Trigger = { reached: "leader-changes", after: randomness.integer(1, 500) * ms, part: "leader" };
  const later = { ...trigger, after: trigger.after + randomness.integer(0, 200) * ms };
  return [
    { ...wrong, at: 0, trigger },
    { ...momentary, name: "partition", microseconds: drawn.microseconds, at: 0, trigger: later },
  ];
};

/** Cases that are added to a few runs. Each has its own random numbers, so all other runs remain as they are without it. */
const addedCases: Readonly<Record<string, DrawCase>> = {
  "at-a-restart": oldLeaderAtARestart,
  lag: learnersBehindAtAChange,
  "within-a-change": failureWithinAChange,
  "loss-within-a-change": lossWithinAChange,
  "joiner-behind": joinerBehind,
  "late-for-the-ballot": lateForTheBallot,
  "late-for-the-members": lateForTheMembers,
  "clock-beyond-the-drift": clockBeyondTheDrift,
};
const addedChance = 0.2;

/** Chooses some corner cases for a run, with indices from `firstIndex` on. Cases with excluded faults are left out. */
export function drawCornerCases(
  randomness: Randomness,
  setting: CornerCasesSetting,
  firstIndex: number,
): readonly Fault[] {
  const mayStrike = (faults: readonly Drawn[]): boolean =>
    faults.length > 0 && faults.every(({ name }) => setting.kinds.some((kind) => kind.name === name));
  const drawn = cases.map((draw) => draw(randomness, setting)).filter(mayStrike);
  const chosen = randomness.sample(drawn, randomness.integer(1, mostCases));
  const added = Object.entries(addedCases)
    .map(([name, draw]) => ({ own: randomness.stream(name), draw }))
    .filter(({ own }) => own.chance(addedChance))
    .map(({ own, draw }) => draw(own, setting))
    .filter(mayStrike);
  return [...chosen, ...added].flat().map((fault, place) => ({
    ...fault,
    microseconds: Math.min(fault.microseconds, setting.microseconds - fault.at),
    index: firstIndex + place,
  }));
}
