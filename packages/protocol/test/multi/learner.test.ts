/** The learner: compared with a model for short histories, its reads, and the votes that it keeps. */
import { describe, expect, test } from "vitest";
import { flexible, limits, majority, unchanged } from "../../src/internal.ts";
import { configurationOf, Learner, type Message } from "../../src/multi/index.ts";
import { compareHistories, happen, ownNode } from "./learner-model.ts";
import { acceptor, chosen, client, proposer, step, text, turn, value, type Did } from "./stage.ts";

test.each([
  ["a majority of 3", majority(3)],
  ["phase 2 of all 3", flexible(3, 1, 3)],
  ["phase 2 of 1", flexible(3, 3, 1)],
])("after any three messages, exactly the chosen values are delivered, with %s", (_, quorums) => {
  compareHistories(quorums, 3);
});

describe("reads", () => {
  const readAt = (slot: number): Message => ({ kind: "ReadAt", slot, client: client(9), query: value(`at${slot}`) });
  const kinds = (did: Did): string[] =>
    did.deliver.map((each) => (each.kind === "read" ? text(each.query) : `slot ${"slot" in each ? each.slot : 0}`));

  test("wait for their slot, from a log or a snapshot, and are answered once", () => {
    for (const arrive of [
      (role: Learner) => step(role, acceptor(1), chosen(1, ["a", "b"])),
      (role: Learner) => turn((out) => role.installed(2, out, unchanged)),
    ]) {
      const role = new Learner(configurationOf(3), ownNode);
      expect(kinds(step(role, proposer(1), readAt(0)))).toEqual(["at0"]);
      for (const slot of [3, 1, 2]) expect(kinds(step(role, proposer(1), readAt(slot)))).toEqual([]);
      expect(kinds(arrive(role)).filter((each) => each.startsWith("at"))).toEqual(["at1", "at2"]);
      expect(kinds(step(role, acceptor(1), chosen(3, ["c"])))).toEqual(["slot 3", "at3"]);
    }
  });

  test("above the limit are ignored", () => {
    const role = new Learner(configurationOf(3), ownNode);
    for (let count = 0; count <= limits.pendingReads; count++) step(role, proposer(1), readAt(1));
    expect(step(role, acceptor(1), chosen(1, ["a"])).deliver).toHaveLength(1 + limits.pendingReads);
  });

  test("are answered at once if their slot is delivered, however many wait for a later slot", () => {
    const role = new Learner(configurationOf(3), ownNode);
    for (let count = 0; count <= limits.pendingReads; count++) step(role, proposer(1), readAt(1));
    expect(kinds(step(role, proposer(1), readAt(0)))).toEqual(["at0"]);
  });
});

test("values behind a gap wait only up to the bytes that a leader may have in flight", () => {
  const role = new Learner(configurationOf(3, { limits: { ...limits, windowBytes: 3 } }), ownNode);
  const learned = (slot: number) => step(role, acceptor(ownNode), { kind: "Learned", slot, value: value("v") });
  for (const slot of [2, 3, 4, 5, 6]) learned(slot);
  expect(learned(1).deliver).toMatchObject([{ slot: 1 }, { slot: 2 }, { slot: 3 }, { slot: 4 }]);
  expect(role.isBehind).toBe(true);
  learned(7);
  expect(step(role, acceptor(ownNode), chosen(5, ["v", "v"])).deliver).toMatchObject([
    { slot: 5 },
    { slot: 6 },
    { slot: 7 },
  ]);
});

test("votes are kept only for the next slots, up to the limit", () => {
  for (const [slot, kept] of [
    [limits.learnerSlots, true],
    [limits.learnerSlots + 1, false],
  ] as const) {
    const role = new Learner(configurationOf(3, { alphaSlots: limits.learnerSlots }), ownNode);
    happen(role, { kind: "vote", ballot: 1, slot, node: ownNode, commit: 0 });
    happen(role, { kind: "vote", ballot: 1, slot, node: 2, commit: 0 });
    expect(turn((out) => role.installed(slot - 1, out, unchanged)).deliver).toHaveLength(kept ? 1 : 0);
  }
});

test("votes for delivered slots are not kept", () => {
  const role = new Learner(configurationOf(3), ownNode);
  const vote = (slot: number, node: number): Did => happen(role, { kind: "vote", ballot: 1, slot, node, commit: 0 });
  for (const slot of [1, 2, 3]) vote(slot, 1);
  expect(role.status().slotsHeld).toBe(3);
  vote(1, 2);
  step(role, acceptor(1), chosen(2, ["b"]));
  turn((out) => role.installed(3, out, unchanged));
  for (const slot of [1, 2, 3]) for (const node of [1, 2, 3]) vote(slot, node);
  expect(role.status().slotsHeld).toBe(0);
});

test("an old snapshot has no effect on a learner that has delivered later slots", () => {
  const role = new Learner(configurationOf(3), ownNode);
  step(role, acceptor(1), chosen(1, ["a", "b", "c"]));
  expect(turn((out) => role.installed(2, out, unchanged)).deliver).toEqual([]);
  expect(role.status().delivered).toBe(3);
  expect(step(role, acceptor(1), chosen(3, ["c", "d"])).deliver).toMatchObject([{ slot: 4 }]);
});

test("a learner has no entries of its own, so it continues after any loss of its log", () => {
  const role = new Learner(configurationOf(3), ownNode);
  step(role, acceptor(1), chosen(1, ["a"]));
  expect([role.checkpoint(), role.lost()]).toEqual([[], true]);
});

test("a learner is behind while it lacks a slot before a chosen one", () => {
  const role = new Learner(configurationOf(3), ownNode);
  const behind = [2, 1].map((slot) => {
    step(role, proposer(ownNode), { kind: "Learned", slot, value: value("a") });
    return role.isBehind;
  });
  expect(behind).toEqual([true, false]);
});
