import { newKeyValueMachine, newStore } from "@synod/machines";
import { expect, test } from "vitest";
import { MemberFacts } from "../src/member-facts.ts";

test("a node of an earlier release is too old only for a current store, and counts only while it is a member", () => {
  const facts = new MemberFacts(undefined, 1);
  facts.runs(newKeyValueMachine(), [1, 2, 3]);
  facts.greeted(2, {});
  expect([facts.isTooOld({}), facts.all]).toEqual([false, [facts.own, {}, undefined]]);
  facts.setMembers([1, 3]);
  expect(facts.all).toEqual([facts.own, undefined]);
  facts.runs(newStore(), undefined);
  expect([facts.isTooOld({}), facts.isTooOld(facts.own)]).toEqual([true, false]);
});
