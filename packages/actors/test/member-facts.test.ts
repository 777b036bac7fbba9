import { defineMachine, newKeyValueMachine, newStore } from "@synod/machines";
import { StoreWithMachines } from "@synod/machines/internal";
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

test("a node does not tell the others of a version that it has failed to begin", () => {
  const [good, bad] = [() => ({}), () => JSON.parse("{")].map((initial, at) =>
    defineMachine(import.meta, { name: `machine${at}`, version: 1, initial, commands: {}, queries: {} }),
  );
  const definitions = [good, bad].filter((each) => each !== undefined);
  const machine = new StoreWithMachines(newStore(), definitions);
  const facts = new MemberFacts(undefined, 1);
  facts.has(definitions);
  facts.runs(machine, [1]);
  expect(facts.greeting).toMatchObject({ machines: ["machine0 1", "machine1 1"] });
  Array.from(machine.due({ nowMs: 0, members: facts.all }));
  expect(facts.greeting).toMatchObject({ node: 1, machines: ["machine0 1"] });
});
