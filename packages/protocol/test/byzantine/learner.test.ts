import { addressOf, newOutput, type Address } from "@synod/protocol";
import * as byzantine from "@synod/protocol/byzantine";
import { beforeEach, describe, expect, test } from "vitest";

const digest = (bytes: Uint8Array): Uint8Array => Uint8Array.of(bytes.length, ...bytes.subarray(0, 8));
const configuration = byzantine.configurationOf(4, digest);
const signature = Uint8Array.of(7);
const a = Uint8Array.of(1, 0, 0, 0, 1);
const b = Uint8Array.of(1, 0, 0, 0, 2);
const at = (node: number): Address => addressOf("acceptor", node);

let out = newOutput<byzantine.Message, byzantine.Entry, byzantine.Delivery>();
let learner: byzantine.Learner;
beforeEach(() => {
  out = newOutput();
  learner = new byzantine.Learner(configuration, 3);
});

const chosen = (node: number, from: number, values: readonly Uint8Array[], trimmedThrough = 0): void =>
  learner.step(at(node), { kind: "Chosen", from, values: values.map((value) => ({ value })), trimmedThrough }, out);
const accepted = (node: number, slot: number, value: Uint8Array): void =>
  learner.step(at(node), { kind: "Accepted", ballot: 1, slot, digest: digest(value), signature }, out);

test("the learner reports values learned from votes to its acceptor before it repairs later slots", () => {
  chosen(2, 2, [b]);
  learner.step(at(3), { kind: "AcceptedValue", slot: 1, digest: digest(a), value: a }, out);
  for (const node of [2, 3, 4]) accepted(node, 1, a);
  expect(out.deliver).toMatchObject([{ slot: 1, value: a }]);
  chosen(4, 2, [b]);
  learner.flush(out);
  expect(out.deliver).toMatchObject([{ slot: 1 }, { slot: 2, value: b }]);
  const told = out.send.filter(({ to }) => to === at(3)).map(({ message }) => message);
  expect(told.slice(0, 2)).toMatchObject([
    { kind: "Learned", from: 1, values: [{ digest: digest(a) }] },
    { kind: "Chosen", from: 2, values: [{ value: b }] },
  ]);
});

describe("the learner fetches a snapshot", () => {
  const isFetching = (): boolean => out.send.some(({ message }) => message.kind === "FetchSnapshot");

  test("when two logs have dropped the slot", () => {
    chosen(1, 1, [], 4);
    expect(isFetching()).toBe(false);
    chosen(2, 1, [], 4);
    expect(isFetching()).toBe(true);
  });

  test("when one log has dropped the slot, and no two others report the same value", () => {
    chosen(1, 1, [], 4);
    chosen(2, 1, [a]);
    expect(isFetching()).toBe(false);
    chosen(3, 1, []);
    expect(isFetching()).toBe(true);
  });

  test("but not while the slot may only be missing in logs that are behind", () => {
    for (const node of [2, 3, 4]) chosen(node, 1, []);
    chosen(1, 1, [], 4);
    expect(isFetching()).toBe(false);
  });
});

describe("a request for a snapshot", () => {
  function fetch(node: number, slot: number): void {
    for (let tick = 0; tick < configuration.timing.retryTicks; tick++) learner.tick(out);
    learner.step(addressOf("learner", node), { kind: "FetchSnapshot", slot, offset: slot }, out);
  }

  test.each([
    ["does not replace one whose fetch advances", () => fetch(1, 5), false],
    ["does not replace one that is new", () => learner.snapshotted(5, out), false],
    ["causes a new one if it is repeated in vain, even if another node fetches", () => fetch(2, 5), true],
  ])("%s", (_, between, isReplaced) => {
    for (let count = 0; count < 20; count++) {
      fetch(1, 0);
      between();
    }
    expect(out.deliver.some(({ kind }) => kind === "snapshot")).toBe(isReplaced);
  });
});

test("after a start, the learner reads large pages from its own acceptor, and repeats a question only late", () => {
  const askedWithin = (ticks: number): readonly Address[] => {
    for (let tick = 0; tick < ticks; tick++) learner.tick(out);
    return out.send.splice(0).flatMap(({ to, message }) => (message.kind === "CatchUp" ? to : []));
  };
  chosen(3, 1, [new Uint8Array(configuration.limits.valueBytes)]);
  expect(askedWithin(0)).toEqual([at(3)]);
  expect(askedWithin(120)).toEqual([]);
  expect(askedWithin(5)).toEqual([at(3)]);
  learner.step(at(3), { kind: "Known", slot: 9 }, out);
  chosen(3, 2, []);
  expect(askedWithin(10)).toEqual([1, 2, 3, 4].map(at));
});

test("after a start, the learner asks all acceptors for as long as its own does not answer", () => {
  const asked = (): ReadonlySet<Address> =>
    new Set(out.send.splice(0).flatMap(({ to, message }) => (message.kind === "CatchUp" ? to : [])));
  const all = new Set([1, 2, 3, 4].map(at));
  for (let tick = 0; tick < 90; tick++) learner.tick(out);
  expect(asked()).toEqual(new Set([at(3)]));
  for (let tick = 0; tick < 10; tick++) learner.tick(out);
  expect(asked()).toEqual(all);
  for (const node of [1, 2]) chosen(node, 1, [a]);
  expect(out.deliver).toMatchObject([{ slot: 1, value: a }]);
  expect(asked()).toEqual(all);
  chosen(3, 2, [new Uint8Array(configuration.limits.valueBytes)]);
  expect(asked()).toEqual(new Set([at(3)]));
});
