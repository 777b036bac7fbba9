/** An acceptor of Byzantine Paxos reports values as chosen only if it knows that. Its own vote is not enough. */
import { addressOf, newOutput, type Address } from "@synod/protocol";
import * as byzantine from "@synod/protocol/byzantine";
import { beforeEach, expect, test } from "vitest";

const digest = (bytes: Uint8Array): Uint8Array => Uint8Array.of(bytes.length, ...bytes.subarray(0, 8));
const configuration = byzantine.configurationOf(4, digest);
const signature = Uint8Array.of(7);
const a = Uint8Array.of(1, 0, 0, 0, 1);
const b = Uint8Array.of(1, 0, 0, 0, 2);
const c = Uint8Array.of(1, 0, 0, 0, 3);
const at = (node: number): Address => addressOf("acceptor", node);
const own = addressOf("learner", 3);

type Out = ReturnType<typeof newOutput<byzantine.Message, byzantine.Entry, byzantine.Delivery>>;
let out: Out;
let stored: byzantine.Entry[];
let acceptor: byzantine.Acceptor;
beforeEach(() => {
  out = newOutput();
  stored = [];
  acceptor = new byzantine.Acceptor(configuration, 3);
});

function step(from: Address, message: byzantine.Message): void {
  out = newOutput();
  acceptor.step(from, message, out);
  stored.push(...out.persist);
}

/** Acceptor 3 votes in ballot 1. */
function vote(slot: number, value: Uint8Array): void {
  step(addressOf("proposer", 3), { kind: "Vouched", digest: digest(value) });
  step(addressOf("proposer", 1), { kind: "Accept", ballot: 1, slot, value, signature });
  for (const node of [1, 2, 4]) step(at(node), { kind: "Verify", ballot: 1, slot, digest: digest(value), signature });
}

function restart(): void {
  acceptor = new byzantine.Acceptor(configuration, 3);
  for (const entry of stored) acceptor.restore(entry);
}

/** The answer to a learner that is behind. */
function answer(first: number): byzantine.Message | undefined {
  step(addressOf("learner", 4), { kind: "CatchUp", from: first });
  return out.send.map(({ message }) => message).find(({ kind }) => kind === "Chosen");
}

test("a slot that only the snapshot of the own learner covers is reported as trimmed, not with the value of the vote", () => {
  vote(1, a);
  vote(2, b);
  step(own, { kind: "Learned", from: 1, values: [{ digest: digest(a) }] });
  expect(answer(1)).toMatchObject({ values: [{ value: a }], trimmedThrough: 0 });
  // Its learner learned slot 2 from others, and the repair of this log was lost.
  step(own, { kind: "Trim", slot: 2 });
  expect(answer(2)).toMatchObject({ values: [], trimmedThrough: 2 });
  // The vote is sent as a vote, because together with others it may show the chosen value.
  expect(out.sendAfterPersist).toMatchObject([{ message: { kind: "Accepted", ballot: 1, slot: 2 } }]);
  vote(3, c);
  step(own, { kind: "Learned", from: 3, values: [{ digest: digest(c) }] });
  for (let ticks = 0; ticks < 2 * configuration.timing.heartbeatTicks; ticks++) {
    acceptor.tick(out);
    stored.push(...out.persist.splice(0));
  }
  expect(stored.at(-1)).toEqual({ kind: "Complete", slot: 3 });
  restart();
  expect(answer(2)).toMatchObject({ values: [], trimmedThrough: 2 });
  expect(answer(3)).toMatchObject({ values: [{ value: c }], trimmedThrough: 2 });
});

test("votes for slots that a snapshot covers are kept, and reported in promises, until a quorum has the slots", () => {
  vote(1, a);
  step(own, { kind: "Trim", slot: 1 });
  expect(out.trimThrough).toBe(0);
  restart();
  for (const node of [1, 2]) step(at(node), { kind: "Suspected", ballot: 2, signature });
  const promised = out.sendAfterPersist.map(({ message }) => message).find(({ kind }) => kind === "Promised");
  expect(promised).toMatchObject({ stable: 0, votes: [{ slot: 1, ballot: 1 }] });
});

test("the proposer hears of every chosen command, even if their values do not fit into one answer", () => {
  acceptor = new byzantine.Acceptor({ ...configuration, limits: { ...configuration.limits, answerBytes: 1 } }, 3);
  [a, b, c].forEach((value, at) => vote(at + 1, value));
  const commands = [a, b, c].map((value) => ({ digest: digest(value) }));
  step(own, { kind: "Learned", from: 1, values: commands });
  expect(out.send.map(({ message }) => message)).toContainEqual({ kind: "Served", through: 3, commands });
});

test("the proposer hears of many chosen commands in several messages", () => {
  acceptor = new byzantine.Acceptor({ ...configuration, limits: { ...configuration.limits, answerValues: 2 } }, 3);
  [a, b, c].forEach((value, at) => vote(at + 1, value));
  const commands = [a, b, c].map((value) => ({ digest: digest(value) }));
  step(own, { kind: "Learned", from: 1, values: commands });
  const served = out.send.flatMap(({ message }) => (message.kind === "Served" ? [message.commands] : []));
  expect(served).toEqual([commands.slice(0, 2), commands.slice(2)]);
});

test("an acceptor asks for no copies while large values arrive, and asks again when they stop", () => {
  const asksWithin = (ticks: number): boolean => {
    for (let tick = 0; tick < ticks; tick++) acceptor.tick(out);
    return out.send.some(({ message }) => message.kind === "CatchUp");
  };
  step(own, { kind: "Learned", from: 9, values: [{ digest: digest(a) }] });
  step(own, {
    kind: "Chosen",
    from: 1,
    values: [{ value: new Uint8Array(configuration.limits.valueBytes) }],
    trimmedThrough: 0,
  });
  expect([asksWithin(29), asksWithin(10)]).toEqual([false, true]);
});
