/** Memberships as values, changes of members, and the slots that a membership governs. */
import { describe, expect, test } from "vitest";
import { flexible, majority, QuorumError, weighted } from "../../src/index.ts";
import {
  areMemberships,
  changed,
  decodeMembership,
  encodeMembership,
  hasAcceptor,
  isMade,
  isMembershipValue,
  maxAcceptors,
  membersAmong,
  membershipOf,
  Memberships,
  noOp,
  unchanged,
  withMember,
  type Membership,
} from "../../src/internal.ts";

const three = membershipOf([1, 2, 3], majority(3));
const alpha = 4;

/** @throws when the change is refused */
function after(before: Membership, add: number, remove: number): Membership {
  const next = changed(before, { add, remove }, 100);
  if (typeof next === "string") throw new Error(next);
  return next;
}

describe("a membership", () => {
  test("can be decoded from its bytes", () => {
    const all = [
      three,
      membershipOf([4, 9, 2, 7], flexible(4, 2, 3), { number: 7, highest: 12, auxiliaries: [7] }),
      membershipOf([5, 1, 3], weighted([4, 2, 1], 4, 4), { number: 2 }),
    ];
    for (const membership of all) expect(decodeMembership(encodeMembership(membership))).toEqual(membership);
  });

  test("cannot be decoded if a byte is missing or left over, or if its quorums share no member", () => {
    const bytes = encodeMembership(three);
    for (let length = 0; length < bytes.length; length++) {
      expect(decodeMembership(bytes.subarray(0, length))).toBeUndefined();
    }
    expect(decodeMembership(Uint8Array.from([...bytes, 0]))).toBeUndefined();
    const apart = encodeMembership({ ...three, quorums: { acceptors: 3, phase1: 1, phase2: 1 } });
    expect(decodeMembership(apart)).toBeUndefined();
    expect(decodeMembership(encodeMembership({ ...three, members: [1, 2, 2] }))).toBeUndefined();
  });

  test("differs from a batch of client requests in its first bytes", () => {
    expect(isMembershipValue(encodeMembership(three))).toBe(true);
    expect(isMembershipValue(noOp)).toBe(false);
    expect(isMembershipValue(Uint8Array.from([0xff, 0xff, 0xff]))).toBe(false);
    expect(isMembershipValue(Uint8Array.from([0xff, 0xff, 0x0f, 0, 1]))).toBe(false);
  });

  test("is refused if its members and quorums do not match", () => {
    expect(() => membershipOf([1, 2], majority(3))).toThrow(QuorumError);
    expect(() => membershipOf([1, 2, 2], majority(3))).toThrow(QuorumError);
    expect(() => membershipOf([1, 2, 0], majority(3))).toThrow(QuorumError);
    expect(() => membershipOf([1, 2, 3], majority(3), { auxiliaries: [4] })).toThrow("auxiliaries");
  });

  test("counts its members by their place, and ignores other nodes", () => {
    const membership = membershipOf([40, 7, 300], majority(3));
    const set = membersAmong(membership, [300, 1, 2, 7]);
    expect([1, 2, 3].map((place) => hasAcceptor(set, place))).toEqual([false, true, true]);
    expect(withMember(membership, set, 8)).toBe(set);
  });
});

describe("a change", () => {
  test("that adds or removes a node keeps the kind of quorums, and a replacement keeps the place and its weight", () => {
    expect(after(three, 4, 0)).toMatchObject({ members: [1, 2, 3, 4], quorums: majority(4), number: 1, highest: 4 });
    expect(after(three, 0, 1)).toMatchObject({ members: [2, 3], quorums: majority(2), number: 1, highest: 3 });
    const weighing = membershipOf([1, 2, 3], weighted([3, 1, 1], 3, 3), { auxiliaries: [1] });
    expect(after(weighing, 8, 1)).toMatchObject({
      members: [8, 2, 3],
      quorums: weighing.quorums,
      auxiliaries: [8],
      highest: 8,
    });
  });

  test.each([
    { before: flexible(5, 4, 2), fewer: [flexible(4, 3, 2), majority(3), majority(2)], more: flexible(6, 5, 2) },
    { before: flexible(5, 2, 4), fewer: [flexible(4, 2, 3), majority(3), majority(2)], more: flexible(6, 2, 5) },
    { before: flexible(7, 5, 3), fewer: [flexible(6, 4, 3), majority(5), majority(4)], more: flexible(8, 6, 3) },
    { before: flexible(3, 3, 1), fewer: [flexible(2, 2, 1), majority(1)], more: flexible(4, 4, 1) },
    { before: flexible(3, 3, 3), fewer: [majority(2)], more: majority(4) },
  ])("of the number of members gives the smallest possible quorums: $before", ({ before, fewer, more }) => {
    const members = Array.from({ length: before.acceptors }, (_, index) => index + 1);
    let membership = membershipOf(members, before);
    expect(after(membership, before.acceptors + 1, 0).quorums).toEqual(more);
    for (const quorums of fewer) {
      membership = after(membership, 0, membership.members[0] ?? 0);
      expect(membership.quorums).toEqual(quorums);
    }
  });

  test("always gives quorums that share a member, also after many changes", () => {
    let membership = membershipOf([1, 2, 3], flexible(3, 3, 1));
    for (let step = 0; step < 60; step++) {
      const { members, highest } = membership;
      const shrinks = step % 7 > 3 && members.length > 1;
      membership = after(membership, shrinks ? 0 : highest + 1, step % 2 === 0 && !shrinks ? 0 : (members[0] ?? 0));
      expect(decodeMembership(encodeMembership(membership))).toEqual(membership);
    }
  });

  test("is refused with the reason", () => {
    const refused = (before: Membership, add: number, remove: number): unknown => changed(before, { add, remove }, 100);
    expect(refused(three, 0, 0)).toBe("it changes nothing");
    expect(refused(three, 0, 4)).toBe("no such node is a member");
    for (const used of [2, 3, 101]) expect(refused(three, used, 1)).toMatch("this number was used before");
    expect(refused(after(after(three, 4, 0), 0, 4), 4, 0)).toMatch("this number was used before");
    expect(refused(membershipOf([1], majority(1)), 0, 1)).toBe("no member would be left");
    const most = Array.from({ length: maxAcceptors }, (_, index) => index + 1);
    expect(refused(membershipOf(most, majority(maxAcceptors)), 31, 0)).toMatch("too many members");
  });

  test("counts as made if the members are already as requested", () => {
    expect(isMade(three, { add: 3, remove: 0 })).toBe(true);
    expect(isMade(three, { add: 0, remove: 4 })).toBe(true);
    expect(isMade(three, { add: 3, remove: 4 })).toBe(true);
    expect(
      [
        { add: 4, remove: 0 },
        { add: 3, remove: 1 },
        { add: 0, remove: 0 },
      ].map((each) => isMade(three, each)),
    ).toEqual([false, false, false]);
  });
});

describe("a history", () => {
  const first = Memberships.first(three, alpha);
  const four = after(three, 4, 0);

  test("applies a change in slot s from slot s + alpha on", () => {
    const history = first.chosen(10, encodeMembership(four));
    for (const slot of [11, 12, 13]) expect(history.at(slot)).toBe(three);
    for (const slot of [14, 15, 1000]) expect(history.at(slot)).toEqual(four);
    expect(history.membersFrom(13)).toEqual([1, 2, 3, 4]);
    expect(after(four, 0, 1).members).toEqual([2, 3, 4]);
    expect(history.chosen(14, encodeMembership(after(four, 0, 1))).membersFrom(18)).toEqual([2, 3, 4]);
  });

  test("ignores a change while another one is pending, and a change that does not follow the last one", () => {
    const history = first.chosen(10, encodeMembership(four));
    const next = encodeMembership(after(four, 0, 1));
    expect(history.chosen(13, next)).toBe(history);
    expect(history.chosen(14, next).latest.from).toBe(18);
    expect(first.chosen(10, next)).toBe(first);
    expect(history.chosen(20, encodeMembership(four))).toBe(history);
  });

  test("does not change because of client requests or invalid memberships", () => {
    for (const value of [noOp, Uint8Array.from([1, 2, 3]), encodeMembership(four).subarray(0, 9)]) {
      expect(first.chosen(5, value)).toBe(first);
    }
  });

  test("can be decoded from its bytes, which are empty before the first change", () => {
    expect(first.bytes).toBe(unchanged);
    expect(first.from(unchanged)?.periods).toEqual(first.periods);
    let history = first;
    for (let number = 1; number <= 5; number++) {
      const next = after(history.latest.membership, 3 + number, number);
      history = history.chosen(10 * number, encodeMembership(next));
      expect(first.from(history.bytes)?.periods).toEqual(history.periods);
      expect(history.periods).toHaveLength(2);
      expect(history.isAfter(first)).toBe(true);
    }
  });

  test("cannot be decoded if bytes are missing", () => {
    const { bytes } = first.chosen(10, encodeMembership(four));
    expect(areMemberships(bytes)).toBe(true);
    for (let length = 1; length < bytes.length; length++) {
      // The first of the two memberships alone is valid, too.
      const isWhole = length === bytes.length - (12 + encodeMembership(four).length);
      expect(areMemberships(bytes.subarray(0, length))).toBe(isWhole);
    }
    const backwards = Uint8Array.from(bytes);
    new DataView(backwards.buffer).setFloat64(0, 99, true);
    expect(areMemberships(backwards)).toBe(false);
  });
});
