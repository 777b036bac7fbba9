/**
 * When a leader of Cheap Paxos sends proposals to the auxiliaries, changes the members, and lets the auxiliaries
 * forget.
 */
import { describe, expect, test } from "vitest";
import { addressOf, encodeMembership, limits, membershipOf, Memberships, type Address } from "../../src/internal.ts";
import * as cheap from "../../src/cheap/internal.ts";
import { LastingKnowledge } from "../../src/multi/lasting-knowledge.ts";

const electionTicks = 20;
const suspectTicks = 10;
const removalTicks = 40;
const windowSlots = 4;
const configuration = cheap.configurationOf(2, 1, {
  timing: { heartbeatTicks: 5, electionTicks, retryTicks: 10, catchUpTicks: 2 },
  limits: { ...limits, windowSlots },
});
const first = membershipOf([1, 2, 3], configuration.quorums, { auxiliaries: [3] });
const unchanged = Memberships.first(first, windowSlots);
const acceptors = (...nodes: readonly number[]): readonly Address[] => nodes.map((node) => addressOf("acceptor", node));

/** Lets time pass while these mains answer. */
function pass(reserve: cheap.Reserve, ticks: number, mains: readonly number[], memberships = unchanged): void {
  for (let tick = 0; tick < ticks; tick++) {
    for (const node of mains) reserve.hears(node);
    reserve.tick(memberships, 0);
  }
}

const withoutSecond = cheap.withoutMain(first, 2) ?? first;

describe("the auxiliaries", () => {
  test("get no proposals while all mains answer", () => {
    const reserve = new cheap.Reserve(configuration, first, new Set([1, 2]));
    pass(reserve, 500, [1, 2]);
    expect(reserve.called(first)).toEqual(acceptors(1, 2));
    expect(reserve.wanted(first, 0)).toBeUndefined();
  });

  test("get proposals from the tick in which a main has been silent too long until it answers again", () => {
    const reserve = new cheap.Reserve(configuration, first, new Set([1, 2]));
    pass(reserve, suspectTicks, [1]);
    expect(reserve.called(first)).toEqual(acceptors(1, 2));
    reserve.hears(1);
    expect(reserve.tick(unchanged, 0)).toBe(true);
    expect(reserve.called(first)).toEqual(acceptors(1, 2, 3));
    reserve.hears(1);
    expect(reserve.tick(unchanged, 0)).toBe(false);
    reserve.hears(2);
    expect(reserve.tick(unchanged, 0)).toBe(true);
    expect(reserve.called(first)).toEqual(acceptors(1, 2));
  });

  test("get proposals at once from a leader that lacks the promise of a main", () => {
    const reserve = new cheap.Reserve(configuration, first, new Set([2, 3]));
    expect(reserve.called(first)).toEqual(acceptors(1, 2, 3));
  });

  test("get no proposals because of a main that was removed", () => {
    const reserve = new cheap.Reserve(configuration, first, new Set([1, 2]));
    pass(reserve, suspectTicks + 1, [1]);
    expect(reserve.called(withoutSecond)).toEqual(acceptors(1));
  });
});

describe("a main", () => {
  test("is removed when it has been silent for two election times, and not earlier", () => {
    const reserve = new cheap.Reserve(configuration, first, new Set([1, 2]));
    pass(reserve, removalTicks, [1]);
    expect(reserve.wanted(first, 0)).toBeUndefined();
    pass(reserve, 1, [1]);
    expect(reserve.wanted(first, 0)).toEqual({ change: { add: 0, remove: 2 }, next: withoutSecond });
  });

  test("is not removed if it is the last one", () => {
    const reserve = new cheap.Reserve(configuration, first, new Set([1]));
    pass(reserve, removalTicks + 5, []);
    expect(reserve.wanted(withoutSecond, 0)).toBeUndefined();
  });

  test("gets chosen values while it is removed, and is added again when it answers and has nearly all of them", () => {
    const reserve = new cheap.Reserve(configuration, first, new Set([1]));
    pass(reserve, removalTicks, [1]);
    expect(reserve.followers(withoutSecond)).toEqual([2]);
    expect(reserve.followers(first)).toEqual([]);
    const commitPoint = 100;
    for (let tick = 0; tick < 2 * electionTicks; tick++) {
      reserve.hears(1);
      reserve.tick(unchanged, commitPoint);
    }
    expect(reserve.wanted(withoutSecond, commitPoint)).toBeUndefined();
    reserve.hears(2);
    reserve.knows(2, commitPoint - windowSlots - 1);
    expect(reserve.wanted(withoutSecond, commitPoint)).toBeUndefined();
    reserve.knows(2, commitPoint - windowSlots);
    const next = cheap.withMain(withoutSecond, 2);
    expect(reserve.wanted(withoutSecond, commitPoint)).toEqual({ change: { add: 2, remove: 0 }, next });
    pass(reserve, suspectTicks + 1, [1]);
    expect(reserve.wanted(withoutSecond, commitPoint)).toBeUndefined();
  });
});

describe("the log of an auxiliary", () => {
  /** The slots up to which each main durably has all values. */
  const known = (...slots: readonly number[]): LastingKnowledge => {
    const lasting = new LastingKnowledge(0);
    for (const [index, slot] of slots.entries())
      lasting.promised(index + 1, { chosenThrough: slot, missingThrough: 0 });
    return lasting;
  };

  test("may be dropped once when all mains durably have its slots", () => {
    const reserve = new cheap.Reserve(configuration, first, new Set([1, 2]));
    pass(reserve, 1, [1, 2]);
    expect(reserve.awaits).toBe(0);
    expect(reserve.relief(unchanged, 7, known(7))).toBeUndefined();
    expect(reserve.awaits).toBe(7);
    expect(reserve.relief(unchanged, 9, known(7, 6))).toBeUndefined();
    expect(reserve.relief(unchanged, 9, known(7, 7))).toEqual({
      acceptors: acceptors(3),
      slot: 7,
      memberships: unchanged,
    });
    expect(reserve.awaits).toBe(0);
    expect(reserve.relief(unchanged, 20, known(20, 20))).toBeUndefined();
  });

  test("is kept while a main has its slots only in memory", () => {
    const reserve = new cheap.Reserve(configuration, first, new Set([1, 2]));
    pass(reserve, 1, [1, 2]);
    for (const node of [1, 2]) reserve.knows(node, 7);
    expect(reserve.relief(unchanged, 7, known(7, 3))).toBeUndefined();
  });

  test("is kept while a main is silent", () => {
    const reserve = new cheap.Reserve(configuration, first, new Set([1, 2]));
    pass(reserve, suspectTicks + 1, [1]);
    expect(reserve.relief(unchanged, 7, known(7, 7))).toBeUndefined();
    pass(reserve, 1, [1, 2]);
    expect(reserve.relief(unchanged, 7, known(7, 7))).toMatchObject({ slot: 7 });
  });

  test("is kept while a change is pending", () => {
    const reserve = new cheap.Reserve(configuration, first, new Set([1, 2]));
    const pending = unchanged.chosen(5, encodeMembership(withoutSecond));
    expect(reserve.relief(pending, 5 + windowSlots - 2, known(9, 9))).toBeUndefined();
    expect(reserve.relief(pending, 5 + windowSlots - 1, known(9, 9))).toMatchObject({ slot: 5 + windowSlots - 1 });
  });

  test("need not be dropped when it is empty", () => {
    const reserve = new cheap.Reserve(configuration, first, new Set([1, 2]));
    expect(reserve.relief(unchanged, 0, known(0, 0))).toBeUndefined();
  });
});

test("a longer election timeout delays the removal of a silent main, but not the help of the auxiliaries", () => {
  const timing = { ...configuration.timing, timeoutTicks: 100 };
  const reserve = new cheap.Reserve({ ...configuration, timing }, first, new Set([1, 2]));
  pass(reserve, suspectTicks + 1, [1]);
  expect(reserve.called(first)).toEqual(acceptors(1, 2, 3));
  pass(reserve, 200 - suspectTicks - 1, [1]);
  expect(reserve.wanted(first, 0)).toBeUndefined();
  pass(reserve, 1, [1]);
  expect(reserve.wanted(first, 0)?.change).toEqual({ add: 0, remove: 2 });
});

test.each([
  [electionTicks, true],
  [3 * electionTicks, false],
])("under load, a main whose reports are %i ticks old is added again: %s", (delayTicks, isAdded) => {
  const reserve = new cheap.Reserve(configuration, first, new Set([1]));
  const slotsPerTick = 10 * windowSlots;
  const wishes = Array.from({ length: 10 * electionTicks }, (_, tick) => {
    for (const node of [1, 2]) reserve.hears(node);
    reserve.knows(2, (tick - delayTicks) * slotsPerTick);
    reserve.tick(unchanged, tick * slotsPerTick);
    return reserve.wanted(withoutSecond, tick * slotsPerTick) !== undefined;
  });
  expect(new Set(wishes.slice(5 * electionTicks))).toEqual(new Set([isAdded]));
});
