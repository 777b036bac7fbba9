import { newKeyValueMachine } from "@synod/store";
import { expect, test } from "vitest";
import { MemberFacts } from "../src/member-facts.ts";

const greet = (facts: MemberFacts, node: number, said: object) => (facts.others = new Map([[node, said]]));

test("a node counts only while it is a member", () => {
  const facts = new MemberFacts(undefined, 1);
  facts.runs(newKeyValueMachine(), [1, 2, 3]);
  greet(facts, 2, {});
  expect(facts.all).toEqual([facts.own, {}, undefined]);
  facts.setMembers([1, 3]);
  expect(facts.all).toEqual([facts.own, undefined]);
});

test("a peer that has not greeted counts as down, and an absent main of cheap as a member", () => {
  const facts = new MemberFacts(undefined, 1, true);
  facts.setMembers([1], [2]);
  expect(facts.all).toEqual([facts.own, { node: 2, isDown: true }]);
});
