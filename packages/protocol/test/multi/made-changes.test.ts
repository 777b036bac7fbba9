/** The answer that a change is already made is a read of the members, so it follows the rules for reads. */
import { expect, test } from "vitest";
import { changed, encodeMembership, majority, membershipOf } from "../../src/internal.ts";
import { electedProposer } from "./leading.ts";
import { acknowledge, configuration, leader, reconfigure, replacing, vote } from "./reconfiguring.ts";
import { acceptor, flush, promised, sentKind, step } from "./stage.ts";

const made = [
  { add: 3, remove: 0 },
  { add: 0, remove: 4 },
];

test.each(made)("a former leader does not report %o as made", ({ add, remove }) => {
  const role = leader();
  expect(sentKind(reconfigure(role, add, remove), "Reconfigured")).toEqual([]);
  const told = step(role, acceptor(2), { kind: "Rejected", ballot: 1, promised: 2 });
  expect(sentKind(told, "Redirect")).toMatchObject([{ sequence: 1 }]);
});

test.each(made)("%o is reported as made when a quorum has answered a later heartbeat", ({ add, remove }) => {
  const role = leader();
  reconfigure(role, add, remove);
  const answers = (round: number) =>
    [1, 2].map((node) => sentKind(acknowledge(role, node, 0, round), "Reconfigured").length);
  expect(answers(1)).toEqual([0, 0]);
  expect(sentKind(flush(role), "Heartbeat")[0]).toMatchObject({ round: 2 });
  expect(answers(2)).toEqual([0, 1]);
});

test("a new leader does not report the addition of a node whose removal it is finishing", () => {
  const next = changed(membershipOf([1, 2, 3], majority(3)), { add: 0, remove: 3 }, 9);
  if (typeof next === "string") throw new Error(next);
  const accepted = [{ slot: 1, ballot: 1, value: encodeMembership(next) }];
  const { role } = electedProposer(configuration, 2);
  for (const node of [1, 2]) step(role, acceptor(node), { ...promised(2, 1), accepted });
  const answer = { kind: "HeartbeatAck", ballot: 2, round: 2, chosenThrough: 0, missingThrough: 0 } as const;
  const told = [reconfigure(role, 3, 0), ...[1, 2].map((node) => step(role, acceptor(node), answer))];
  expect(told.flatMap((did) => sentKind(did, "Reconfigured"))).toEqual([]);
});

test("the removal of a former member needs no quorum, because its number is never used again", () => {
  const role = replacing();
  for (const slot of [1, 2, 3]) vote(role, slot, [1, 2]);
  flush(role);
  for (const node of [1, 2]) step(role, acceptor(node), promised(1, 4, [], 3));
  expect(sentKind(reconfigure(role, 0, 3, 2), "Reconfigured")).toMatchObject([{ sequence: 2 }]);
});

test("a change that is under way is still answered after a request for one that is already made", () => {
  const role = replacing();
  reconfigure(role, 2, 0, 77);
  vote(role, 1, [1, 2]);
  flush(role);
  for (const node of [1, 2]) step(role, acceptor(node), promised(1, 4, [], 1));
  flush(role);
  for (const node of [1, 2]) expect(sentKind(acknowledge(role, node, 1, 1000), "Reconfigured")).toEqual([]);
  for (const slot of [2, 3]) vote(role, slot, [1, 2]);
  flush(role);
  const told = [1, 2].flatMap((node) => sentKind(step(role, acceptor(node), promised(1, 4, [], 3)), "Reconfigured"));
  expect(new Set(told.map(({ sequence }) => sequence))).toEqual(new Set([1, 77]));
});

test("the copy of an answered removal does not cancel a later join", () => {
  const role = leader();
  const answerRound = (round: number) => [1, 2].map((node) => acknowledge(role, node, 0, round));
  answerRound(1);
  for (const sequence of [1, 1]) reconfigure(role, 0, 4, sequence);
  expect(answerRound(2).flatMap((did) => sentKind(did, "Reconfigured"))).toHaveLength(1);
  flush(role);
  reconfigure(role, 4, 0, 2);
  expect(answerRound(3).flatMap((did) => sentKind(did, "ChangeRefused"))).toEqual([]);
});

test("a change that was just chosen is not reported as made before it is in force", () => {
  const role = replacing();
  vote(role, 1, [1, 2]);
  expect(sentKind(reconfigure(role, 0, 3, 2), "Reconfigured")).toEqual([]);
});
