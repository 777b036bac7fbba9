/** When a former member may stop: the remaining members must know that everything it helped to choose is chosen. */
import { expect, test } from "vitest";
import { changed, encodeMembership, majority, membershipOf, Memberships, type Change } from "../../src/internal.ts";
import { KnownMemberships } from "../../src/multi/known-memberships.ts";

const alphaSlots = 3;
const first = Memberships.first(membershipOf([1, 2, 3], majority(3)), alphaSlots);

function after(before: Memberships, slot: number, change: Change): Memberships {
  const next = changed(before.latest.membership, change, 9);
  if (typeof next === "string") throw new Error(next);
  return before.chosen(slot, encodeMembership(next));
}

/** The memberships after a change that applies from slot 4 on. */
const replaced = after(first, 1, { add: 4, remove: 3 });
/** The memberships after another change, which applies from slot 8 on. */
const replacedAgain = after(replaced, 5, { add: 5, remove: 2 });

function knownOf(node: number, ...told: readonly Memberships[]): KnownMemberships {
  const known = new KnownMemberships(first, node);
  for (const memberships of told) known.learn(memberships.bytes, memberships.latest.from - 1);
  return known;
}

test("a former member may stop once a quorum of the members knows all slots that it helped to choose", () => {
  const known = knownOf(3, replaced);
  expect(known.leftFrom).toBe(4);
  // These members know a slot too few. Former members do not count, and each member counts once.
  for (const node of [1, 2, 4]) expect(known.relieves(node, 2), `node ${node}`).toBe(false);
  for (const node of [3, 5, 1, 1]) expect(known.relieves(node, 9), `node ${node}`).toBe(false);
  expect(known.relieves(4, 3)).toBe(true);
  expect(known.relieves(2, 9)).toBe(false);
});

test("after another change of members, their earlier answers do not count", () => {
  const known = knownOf(3, replaced);
  expect(known.relieves(1, 3)).toBe(false);
  known.learn(replacedAgain.bytes, 7);
  expect([known.relieves(4, 7), known.relieves(1, 6)]).toEqual([false, false]);
  expect(known.relieves(5, 7)).toBe(true);
  expect(known.leftFrom).toBe(4);
});

test("a present or future member never gets permission to stop", () => {
  for (const node of [1, 4, 9]) {
    const known = knownOf(node, replaced);
    expect([1, 2, 4].map((each) => known.relieves(each, 9))).toEqual([false, false, false]);
  }
});

test("the answer of an auxiliary does not count, because it stores no values", () => {
  const mixed = Memberships.first(membershipOf([1, 2, 3, 4], majority(4), { auxiliaries: [4] }), alphaSlots);
  const left = after(mixed, 1, { add: 0, remove: 3 });
  const known = new KnownMemberships(mixed, 3);
  known.learn(left.bytes, 3);
  expect([4, 1].map((node) => known.relieves(node, 9))).toEqual([false, false]);
  expect(known.relieves(2, 9)).toBe(true);
});
