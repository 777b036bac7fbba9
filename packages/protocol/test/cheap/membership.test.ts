/** The quorums of mains and auxiliaries, for every set of them, and the memberships that can follow each other. */
import { describe, expect, test } from "vitest";
import { flexible, majority, QuorumError } from "../../src/index.ts";
import {
  decodeMembership,
  encodeMembership,
  isMade,
  isPhase1Quorum,
  isPhase2Quorum,
  maxAcceptors,
  membersAmong,
  membershipOf,
  type Membership,
} from "../../src/internal.ts";
import * as cheap from "../../src/cheap/internal.ts";

/** The members 1 to `mains`, followed by the auxiliaries. */
function membershipWith(mains: number, auxiliaries: number): Membership {
  const members = Array.from({ length: mains + auxiliaries }, (_, index) => index + 1);
  const idle = members.slice(mains);
  return membershipOf(members, cheap.cheapQuorums(members, idle), { auxiliaries: idle });
}

/** All sets of members, as node numbers. */
function subsets(members: readonly number[]): readonly (readonly number[])[] {
  return members.reduce<readonly (readonly number[])[]>(
    (sets, node) => [...sets, ...sets.map((set) => [...set, node])],
    [[]],
  );
}

const sizes = [1, 2, 3, 4].flatMap((mains) => [0, 1, 2, 3, 4].map((auxiliaries) => [mains, auxiliaries] as const));

describe.each(sizes)("%i mains and %i auxiliaries", (mains, auxiliaries) => {
  const membership = membershipWith(mains, auxiliaries);
  const { members, quorums } = membership;
  const isQuorum = (nodes: readonly number[]): boolean => isPhase2Quorum(quorums, membersAmong(membership, nodes));
  const found = subsets(members).filter(isQuorum);

  test("the mains are a quorum by themselves, of both phases", () => {
    expect(isQuorum(membership.mains)).toBe(true);
    expect(isPhase1Quorum(quorums, membersAmong(membership, membership.mains))).toBe(true);
    expect(() => cheap.requireMainsChoose(membership)).not.toThrow();
  });

  test("every quorum has a main, and every two have a member in common", () => {
    for (const one of found) {
      expect(one.some((node) => membership.mains.includes(node))).toBe(true);
      for (const other of found) expect(one.some((node) => other.includes(node))).toBe(true);
    }
  });

  test("without any one main, the other members are a quorum if all auxiliaries are up", () => {
    if (mains < 2 || auxiliaries === 0) return;
    for (const lost of membership.mains) expect(isQuorum(members.filter((node) => node !== lost))).toBe(true);
  });
});

test("with three mains and an auxiliary, a quorum is three of four, and two of three after a main was removed", () => {
  const before = membershipWith(3, 1);
  expect(before.quorums).toEqual(majority(4));
  const after = cheap.withoutMain(before, 3);
  expect(after).toMatchObject({ number: 1, members: [1, 2, 4], mains: [1, 2], auxiliaries: [4], absent: [3] });
  expect(after?.quorums).toEqual(majority(3));
});

test("the last main is not removed", () => {
  const one = cheap.withoutMain(membershipWith(2, 1), 1);
  expect(one).toMatchObject({ members: [2, 3], mains: [2], quorums: { phase1: 2, phase2: 2, weights: [2, 1] } });
  expect(one && cheap.withoutMain(one, 2)).toBeUndefined();
});

test("a main that returns takes its own place, and the quorums are as they were", () => {
  const first = membershipWith(3, 2);
  for (const node of first.mains) {
    const without = cheap.withoutMain(first, node);
    if (without === undefined) throw new Error("more than one main is left");
    const again = cheap.withMain(without, node);
    expect(again).toEqual({ ...first, number: 2 });
  }
});

test("each membership, with its absent mains, can be decoded from its bytes", () => {
  for (const [mains, auxiliaries] of sizes) {
    const membership = membershipWith(mains, auxiliaries);
    for (const each of [membership, cheap.withoutMain(membership, mains)]) {
      if (each !== undefined) expect(decodeMembership(encodeMembership(each))).toEqual(each);
    }
  }
});

describe("an administrator's change", () => {
  const first = membershipWith(2, 1);
  const withoutSecond = cheap.withoutMain(first, 2) ?? first;
  const change = (before: Membership, add: number, remove: number) => cheap.cheapChange(before, { add, remove }, 9);

  test("keeps the mains a quorum", () => {
    const more = change(first, 4, 0);
    expect(more).toMatchObject({ members: [1, 2, 3, 4], mains: [1, 2, 4], quorums: majority(4), highest: 4 });
    const other = change(first, 4, 2);
    expect(other).toMatchObject({ members: [1, 4, 3], mains: [1, 4], auxiliaries: [3], absent: [] });
    const fewer = change(membershipWith(3, 1), 0, 2);
    expect(fewer).toMatchObject({ members: [1, 3, 4], mains: [1, 3], absent: [], quorums: majority(3) });
  });

  test("may add an absent main again, but no other number that was used before", () => {
    expect(change(withoutSecond, 2, 0)).toMatchObject({ mains: [1, 2], absent: [] });
    expect(change(first, 2, 0)).toMatch(/was used before/);
    expect(change(withoutSecond, 0, 1)).toBe("no member would be left");
  });

  test("replaces an absent main, whose number is then not used again", () => {
    const replaced = change(withoutSecond, 4, 2);
    expect(replaced).toMatchObject({ number: 2, mains: [1, 4], auxiliaries: [3], absent: [], quorums: majority(3) });
    if (typeof replaced === "string") throw new Error(replaced);
    expect(isMade(replaced, { add: 4, remove: 2 })).toBe(true);
    expect(change(replaced, 2, 0)).toMatch(/was used before/);
    expect(change(replaced, 5, 2)).toBe("no such node is a member");
  });

  test("removes an absent main for good, which its silence alone does not", () => {
    expect(isMade(withoutSecond, { add: 0, remove: 2 })).toBe(false);
    const removed = change(withoutSecond, 0, 2);
    expect(removed).toMatchObject({ number: 2, mains: [1], absent: [], highest: 3 });
    if (typeof removed === "string") throw new Error(removed);
    expect(isMade(removed, { add: 0, remove: 2 })).toBe(true);
    expect(change(removed, 2, 0)).toMatch(/was used before/);
  });

  test("of an auxiliary is refused", () => {
    const reason = "the node is an auxiliary, and auxiliaries cannot change";
    expect([change(first, 0, 3), change(first, 4, 3)]).toEqual([reason, reason]);
  });

  test("counts an absent main as a member when there are too many", () => {
    const full = membershipWith(maxAcceptors - 1, 1);
    const without = cheap.withoutMain(full, 9) ?? full;
    const next = maxAcceptors + 1;
    const join = (before: Membership, remove = 0) => cheap.cheapChange(before, { add: next, remove }, 99);
    const reason = "there would be too many members";
    expect([join(full), join(without)]).toEqual([reason, reason]);
    expect(join(without, 9)).toMatchObject({ absent: [], highest: next });
  });
});

describe("a configuration is refused", () => {
  test("when two quorums have no member in common, and the message names both", () => {
    expect(() => flexible(3, 1, 2)).toThrow(/\{1\} and phase 2 \{2, 3\}/);
    expect(() => cheap.configurationOf(2, 1, { quorums: flexible(3, 1, 2) })).toThrow(QuorumError);
  });

  test("when the mains are no quorum, because an auxiliary would take part in every decision", () => {
    expect(() => cheap.configurationOf(2, 1, { quorums: flexible(3, 1, 3) })).toThrow(
      "the mains 1, 2 are no quorum: an auxiliary would take part in every decision",
    );
  });

  test("without a main", () => {
    expect(() => cheap.configurationOf(0, 1)).toThrow(QuorumError);
  });
});
