import { defineMachine, newKeyValueMachine, newStore } from "@synod/machines";
import { StoreWithMachines, Versions } from "@synod/machines/internal";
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

test("a node with corrected code does not begin a version while another member has failed to begin it", () => {
  const start = (node: number, initial: () => object) => {
    const definitions = [
      defineMachine(import.meta, { name: "machine", version: 1, initial, commands: {}, queries: {} }),
    ];
    const machine = new StoreWithMachines(newStore(), definitions);
    const facts = new MemberFacts(undefined, node);
    facts.has(definitions);
    facts.runs(machine, [1, 2]);
    const dueBeside = (other: { readonly facts: MemberFacts }): readonly string[] => {
      greet(facts, 3 - node, other.facts.greeting);
      return Array.from(machine.due({ nowMs: 0, members: facts.all }), ({ name }) => name);
    };
    return { facts, dueBeside };
  };
  const [failing, corrected] = [() => JSON.parse("{"), () => ({})];
  const [first, second] = [start(1, failing), start(2, failing)];
  expect(first.dueBeside(second)).toEqual([]);
  // This node tries the version although the other one has already failed.
  expect(second.dueBeside(first)).toEqual([]);
  expect(start(1, corrected).dueBeside(second)).toEqual([]);
  expect(start(1, corrected).dueBeside(start(2, corrected))).toEqual(["version 1 of machine"]);
});

test.for([
  { trialMs: 0, againMs: 1000 },
  { trialMs: 100, againMs: 20_000 },
])("a trial of $trialMs ms that has passed is repeated after $againMs ms", ({ trialMs, againMs }) => {
  let [clockMs, isFailing] = [0, false];
  const initial = (): object => ((clockMs += trialMs), isFailing ? JSON.parse("{") : {});
  const definitions = [defineMachine(import.meta, { name: "machine", version: 1, initial, commands: {}, queries: {} })];
  const machine = new StoreWithMachines(newStore(), definitions, {
    wallClock: () => clockMs,
    random: Math.random,
    failed: String,
  });
  const members = [{ machines: ["machine 1"] }, { machines: ["machine 1"], failed: ["machine 1"] }];
  const factsAt = (nowMs: number) => (expect([...machine.due({ nowMs, members })]).toEqual([]), machine.facts);
  expect(factsAt(0)).toEqual({});
  isFailing = true;
  expect([factsAt(againMs - 1), factsAt(againMs)]).toEqual([{}, { failed: ["machine 1"] }]);
});

test("a member that is down delays the next version, although it had the code", () => {
  const base = { name: "machine", initial: () => ({}), commands: {}, queries: {} };
  const first = defineMachine(import.meta, { ...base, version: 1 });
  const second = defineMachine(import.meta, { ...base, version: 2, previous: first, migrate: () => ({}) });
  const facts = new MemberFacts(undefined, 1);
  facts.has([second]);
  facts.setMembers([1, 2]);
  const versions = new Versions([second]);
  greet(facts, 2, { ...facts.greeting, node: 2, isDown: true });
  expect(versions.next("machine", 1, facts.all)).toBeUndefined();
  expect(versions.whyNot("machine", 2, facts.all)).toBe("node 2 is down; start it, or remove it");
  expect(versions.next("machine", 0, facts.all)).toBe(second);
  greet(facts, 2, { ...facts.greeting, node: 2 });
  expect(versions.next("machine", 1, facts.all)).toBe(second);
});

test("a new machine waits for a peer that has not been seen, and names it", () => {
  const machine = defineMachine(import.meta, { name: "machine", version: 1, initial: () => ({}), commands: {} });
  const facts = new MemberFacts(undefined, 1, true);
  facts.has([machine]);
  facts.setMembers([1, 2]);
  const versions = new Versions([machine]);
  expect(versions.next("machine", 0, facts.all)).toBeUndefined();
  expect(versions.whyNot("machine", 1, facts.all)).toBe("node 2 is down; start it, or remove it");
  greet(facts, 2, { node: 2, machines: [] });
  expect(versions.whyNot("machine", 1, facts.all)).toMatch(/^node 2 lacks its code/);
  facts.setMembers([1, 2, 3]);
  expect(versions.whyNot("machine", 1, facts.all)).toMatch(/^node 2 lacks its code/);
});

test("a main of cheap that is absent delays the next version until it is removed", () => {
  const base = { name: "machine", initial: () => ({}), commands: {}, queries: {} };
  const first = defineMachine(import.meta, { ...base, version: 1 });
  const second = defineMachine(import.meta, { ...base, version: 2, previous: first });
  const versions = new Versions([second]);
  const facts = new MemberFacts(undefined, 1);
  facts.has([second]);
  facts.setMembers([1], [2]);
  expect(versions.next("machine", 1, facts.all)).toBeUndefined();
  facts.setMembers([1], []);
  expect(versions.next("machine", 1, facts.all)).toBe(second);
});
