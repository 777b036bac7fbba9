/**
 * `synod explore` leaves out most of the states that a cluster can reach. These tests check each argument for that in clusters that
 * are small enough to visit every state: see docs/exploration.md.
 */
import {
  smallBasic,
  smallCommit,
  smallFast,
  smallMulti,
  smallTwoPhase,
  type SmallCluster,
} from "@synod/museum/internal";
import { limitsOf, withSmallCluster } from "@synod/museum/internal";
import { addressOf, nodeOf } from "@synod/protocol";
import { expect, onTestFinished, test } from "vitest";
import type { AnyMessages } from "../src/explore/messages.ts";
import type { Positions } from "../src/explore/positions.ts";
import { inputOf, restart, withoutDisk, type Effect } from "../src/explore/role-table.ts";
import { findBreach } from "../src/explore/search.ts";
import { StateSpace } from "../src/explore/state-space.ts";
import { Tables } from "../src/explore/tables.ts";
import { isAnswering } from "../src/explore/verdicts.ts";
import { PlainSearch } from "./plain-search.ts";

type AnyMessage = { readonly kind: string };

const nothing = (): void => undefined;

/** Two proposers and two acceptors. */
function tinyBasic(phase1: number, phase2: number) {
  const quorums = { acceptors: 2, phase1, phase2 };
  const cluster = smallBasic("requests", { ballots: 2 }, { quorums: () => quorums });
  const third = addressOf("acceptor", 3);
  return {
    ...{ ...cluster, quorums },
    roles: cluster.roles.filter(({ address }) => address !== third),
    alike: cluster.alike.filter(([address]) => address !== third),
  };
}

/** Two nodes. */
const tinyMulti = smallMulti({ nodes: 2, ballots: 3, slots: 1 });

function spaceOf<Message extends AnyMessage, Entry extends Message, Delivery>(
  cluster: SmallCluster<Message, Entry, Delivery>,
  countsSteps = false,
): StateSpace<Message, Entry, Delivery> {
  const tables = new Tables(cluster);
  onTestFinished(() => tables.close());
  return new StateSpace(tables, countsSteps);
}

test.each([
  [1, 1],
  [2, 1],
])("the verdict and the fewest steps are those of a full search: quorums of %i and %i", (phase1, phase2) => {
  const cluster = tinyBasic(phase1, phase2);
  const { steps } = new PlainSearch(cluster, spaceOf(cluster)).all();
  expect(findBreach(spaceOf(cluster, true), nothing)?.steps).toBe(steps);
  expect(findBreach(spaceOf(cluster), nothing) === undefined).toBe(steps === undefined);
});

test("a learner's mistake with the fewest steps is found, although the first search meets a longer one before it", () => {
  const target = { kind: "exhibit", name: "fast-quorum-too-small" } as const;
  const exploration = { target, begins: "requests", ...limitsOf(target) };
  const steps = withSmallCluster(exploration, (cluster) => {
    // If it takes all acceptors to choose a value, the learner counts too few of them.
    const quorums = { ...cluster.quorums, fast: cluster.quorums.acceptors };
    return findBreach(spaceOf({ ...cluster, quorums }), nothing)?.steps;
  });
  expect(steps).toBe(11);
});

test("every state of basic belongs to one that is visited", () => checkStates(tinyBasic(1, 2)));

test("every state of multi belongs to one that is visited", () =>
  // Learners would multiply the time. They send nothing.
  checkStates({ ...tinyMulti, roles: tinyMulti.roles.filter(({ part }) => part !== "learns") }));

test("every state of two-phase belongs to one that is visited", () => {
  const cluster = smallTwoPhase({ crashes: false });
  // The questions of participants in doubt would multiply the time.
  checkStates({ ...cluster, requests: cluster.requests.filter(({ message }) => message.kind !== "Inquire") });
});

/**
 * Expects that roles reach every state of the cluster from a visited one, or from one that differs from it only in names, without
 * any new message of a role that acts.
 */
function checkStates<Message extends AnyMessage, Entry extends Message, Delivery>(
  cluster: SmallCluster<Message, Entry, Delivery>,
): void {
  const space = spaceOf(cluster);
  const search = new PlainSearch(cluster, space);
  const { states } = search.all();
  const representative = (state: Int32Array): string => {
    const copy = state.slice();
    space.represent(copy);
    return copy.join();
  };
  const alike = Map.groupBy(states, representative);
  // States that differ only in names lead to states that differ only in names.
  const next = (state: Int32Array): string =>
    [...new Set([...search.stepsFrom(state)].map(({ positions }) => representative(positions)))].sort().join(" ");
  const groups = [...alike.values()].filter(({ length }) => length > 1);
  expect(groups.length > 0).toBe(cluster.alike.length > 0);
  expect(groups.filter((group) => new Set(group.map(next)).size > 1)).toEqual([]);

  const visited: string[] = [];
  expect(findBreach(space, (positions) => void visited.push(positions.join()))).toBeUndefined();
  expect(visited.filter((state) => !alike.has(state))).toEqual([]);
  const from = visited.flatMap((state) => alike.get(state) ?? []);
  const reached = search.reach(from, ({ role, sendsNew }) => isAnswering(role) || !sendsNew);
  // The search lets roles answer early, so more messages may be on their way.
  const ofRoles = (state: Int32Array): string => space.roles.map((role, at) => role.stateOf(state[at] ?? 0)).join();
  const reachedBy = Map.groupBy(reached, ofRoles);
  const isReached = (state: Int32Array): boolean =>
    reachedBy.get(ofRoles(state))?.some((other) => isWithin(space.roles, state, other)) === true;
  expect(states.filter((state) => !isReached(state))).toEqual([]);
}

function isWithin(roles: readonly Positions[], state: Int32Array, other: Int32Array): boolean {
  return roles.every((role, at) => role.isWithin(state[at] ?? 0, other[at] ?? 0));
}

test("fields that the state of a role in multi leaves out make no difference", () => checkFields(tinyMulti));

test("fields that the state of a role in fast leaves out make no difference", () =>
  checkFields(smallFast({ nodes: 2 })));

test("fields that the state of a role in commit leaves out make no difference", () =>
  checkFields(smallCommit({ ballots: 1 })));

function checkFields<Message extends AnyMessage, Entry extends Message, Delivery>(
  cluster: SmallCluster<Message, Entry, Delivery>,
): void {
  const space = spaceOf(cluster);
  const whole = spaceOf({ ...cluster, unused: [] });
  // This finds all messages that the roles can send.
  findBreach(space, nothing);
  const others = [...whole.roles, ...whole.learners];
  for (const [index, role] of [...space.roles, ...space.learners].entries()) {
    const other = others[index];
    if (other !== undefined && nodeOf(role.table.role.address) === 2) compareStates(space, role, whole, other);
  }
}

/** Gives a role the same inputs in both spaces, in every order, and expects the same effects. */
function compareStates<Message extends AnyMessage, Entry extends Message, Delivery>(
  space: StateSpace<Message, Entry, Delivery>,
  role: Positions,
  whole: typeof space,
  other: Positions,
): void {
  const { address } = role.table.role;
  const inputs = Array.from({ length: space.messages.count }, (_, number) => number)
    .filter((number) => space.messages.at(number).to === address)
    .map((number) => [inputOf(number), inputOf(whole.messages.numberOf(space.messages.at(number)))] as const)
    .flatMap(([one, same]) => [[one, same] as const, [withoutDisk(one), withoutDisk(same)] as const]);
  const show = ({ messages }: typeof space, effect: Effect | undefined): string =>
    JSON.stringify(
      effect && [effect.learned, effect.hasWritten, effect.failure, textsOf(messages.in(effect.sent), messages)],
    );
  const pairs = new Map<string, readonly [state: number, same: number]>([["0 0", [0, 0]]]);
  // The map grows during this loop.
  for (const [state, same] of pairs.values()) {
    for (const [one, two] of [[restart, restart] as const, ...inputs]) {
      if (one !== restart && role.table.isDiskLost(state) && withoutDisk(one) !== one) continue;
      const effect = role.table.effect(state, one);
      const expected = other.table.effect(same, two);
      expect(show(space, effect)).toBe(show(whole, expected));
      if (effect === undefined || expected === undefined) continue;
      pairs.set(`${effect.next} ${expected.next}`, [effect.next, expected.next]);
    }
  }
  expect(pairs.size).toBeGreaterThan(role.table.size / 2);
}

function textsOf(numbers: readonly number[], messages: AnyMessages): readonly string[] {
  return numbers.map((number) => JSON.stringify(messages.at(number))).sort();
}
