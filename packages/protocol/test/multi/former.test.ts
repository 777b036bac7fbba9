/** Nodes that are no longer members, with a leader among them, and how they learn that they were removed. */
import { expect, test } from "vitest";
import { flexible, limits, timing, type Envelope } from "../../src/index.ts";
import { changed, encodeMembership, membershipOf, Memberships, unchanged } from "../../src/internal.ts";
import { Acceptor, configurationOf, type Message, type Promised, type Proposer } from "../../src/multi/index.ts";
import { RemovalNotices } from "../../src/multi/removal-notices.ts";
import { electedProposer } from "./leading.ts";
import { accept, acceptor, heartbeat, learner, proposer, sent, sentKind, step, tick, type Did } from "./stage.ts";

const alphaSlots = 3;
const configuration = configurationOf(3, {
  identities: 9,
  alphaSlots,
  limits: { ...limits, windowSlots: alphaSlots },
});
const first = membershipOf([1, 2, 3], flexible(3, 2, 2));

/** The value that replaces this node by node 4. */
function replacing(node: number): Uint8Array {
  const next = changed(first, { add: 4, remove: node }, 9);
  if (typeof next === "string") throw new Error(next);
  return encodeMembership(next);
}

/** The memberships after this change, which applies from slot 4 on. */
function afterReplacing(node: number): Uint8Array {
  return Memberships.first(first, alphaSlots).chosen(1, replacing(node)).bytes;
}

/** The promise of an acceptor that knows slots 1 to 3 to be chosen. `from` is the first slot of the question. */
function promisedWith(memberships: Uint8Array, from: number): Promised {
  return { kind: "Promised", ballot: 1, from, chosenThrough: 3, accepted: [], next: 0, memberships, missingThrough: 0 };
}

/** These acceptors answer a heartbeat, and send another promise. */
function answer(role: Proposer, nodes: readonly number[], memberships: Uint8Array): void {
  for (const node of nodes) {
    step(role, acceptor(node), { kind: "HeartbeatAck", ballot: 1, round: 1, chosenThrough: 3, missingThrough: 0 });
    step(role, acceptor(node), promisedWith(memberships, 4));
  }
}

/** A leader that learned of a change during its election. */
function leaderElectedAfter(memberships: Uint8Array, nodes: readonly number[]): Proposer {
  const { role } = electedProposer(configuration, 1);
  for (const node of nodes) step(role, acceptor(node), promisedWith(memberships, 1));
  return role;
}

test("a leader that learns in its election that it was removed stands down once a quorum of the members knows all slots", () => {
  const memberships = afterReplacing(1);
  const role = leaderElectedAfter(memberships, [2, 3]);
  const stateAfter = (nodes: readonly number[]): unknown => {
    answer(role, nodes, memberships);
    tick(role);
    return role.status().state;
  };
  expect(stateAfter([])).toBe("leading");
  expect(stateAfter([2])).toBe("leading");
  expect(stateAfter([3])).toBe("following");
});

test("a former member gets heartbeats so rarely that it can ask in between whether it may stop", () => {
  const memberships = afterReplacing(3);
  const role = leaderElectedAfter(memberships, [1, 2]);
  answer(role, [1, 2, 4], memberships);
  const told = Array.from({ length: 8 * timing.electionTicks }, () => {
    answer(role, [1, 2, 4], memberships);
    return sent(tick(role)).filter(({ to }) => to === proposer(3));
  }).flatMap((messages, at) => messages.map(({ message }) => [at + 1, message]));
  expect(told).toMatchObject([4, 8].map((times) => [times * timing.electionTicks, { kind: "Heartbeat", memberships }]));
});

test("former members get a heartbeat in turn, and absent members do not count as former", () => {
  const notices = new RemovalNotices(timing);
  const membership = membershipOf([2, 5], flexible(2, 2, 1), { number: 3, absent: [4] });
  const told = Array.from({ length: 16 * timing.electionTicks }, () => notices.tick(membership));
  expect(told.filter((node) => node !== undefined)).toEqual([1, 3, 1, 3]);
  const toldWithoutChange = Array.from({ length: 16 * timing.electionTicks }, () => notices.tick(first));
  expect(toldWithoutChange.filter((node) => node !== undefined)).toEqual([]);
});

test("an acceptor does not let a former member stop while its own learner lacks values that it has dropped", () => {
  const small = { ...configuration, limits: { ...configuration.limits, logBytes: 1 } };
  const role = new Acceptor(small, 2);
  const memberships = afterReplacing(3);
  const asksOf = (node: number): Did => step(role, proposer(node), { kind: "Probe", round: 1 });
  const replies = (node: number): number => sentKind(asksOf(node), "ProbeReply").length;
  step(role, proposer(1), { kind: "Accept", ballot: 1, slot: 1, commitPoint: 0, value: replacing(3) });
  for (const slot of [2, 3, 4]) step(role, proposer(1), accept(1, slot, "a"));
  step(role, proposer(1), heartbeat(1, 4));
  // The other learners have durable snapshots, its own learner has none, and the log is too long.
  for (const node of [1, 4]) step(role, learner(node), { kind: "Trim", slot: 4, memberships });
  const missing = (): unknown => sentKind(step(role, proposer(1), heartbeat(1, 4)), "HeartbeatAck")[0]?.missingThrough;
  expect(missing()).toBe(0);
  expect(tick(role).persist).toMatchObject([{ kind: "Trim", slot: 4 }]);
  expect(missing()).toBe(4);
  expect(sent(asksOf(3))).toEqual([{ to: learner(2), message: { kind: "CatchUp", from: 4 } }]);
  expect(replies(1)).toBe(1);
  step(role, learner(2), { kind: "Trim", slot: 4, memberships });
  expect(replies(3)).toBe(1);
  expect(missing()).toBe(0);
});

test("an acceptor requests a snapshot from its learner if others ask for slots that it has dropped", () => {
  const small = { ...configuration, limits: { ...configuration.limits, logBytes: 1 } };
  const role = new Acceptor(small, 2);
  for (const slot of [1, 2, 3]) step(role, proposer(1), accept(1, slot, "a", slot - 1));
  for (const node of [1, 3]) step(role, learner(node), { kind: "Trim", slot: 2, memberships: unchanged });
  tick(role);
  const asks = (from: number): readonly Envelope<Message>[] =>
    sent(step(role, learner(4), { kind: "CatchUp", from })).filter(({ to }) => to !== learner(4));
  expect(asks(1)).toEqual([{ to: learner(2), message: { kind: "CatchUp", from: 1 } }]);
  expect(asks(3)).toEqual([]);
  step(role, learner(2), { kind: "Trim", slot: 2, memberships: unchanged });
  expect(asks(1)).toEqual([]);
});

test("an acceptor that is behind does not trim its log because of a snapshot of a removed node", () => {
  const small = { ...configuration, limits: { ...configuration.limits, logBytes: 1 } };
  const role = new Acceptor(small, 2);
  const memberships = afterReplacing(3);
  // It has missed slot 1, in which node 4 replaced node 3, and continues to vote.
  for (const slot of [2, 3, 4]) step(role, proposer(1), accept(1, slot, "a"));
  const trims = (node: number, slot: number): Did => {
    step(role, learner(node), { kind: "Trim", slot, memberships });
    return tick(role);
  };
  expect(trims(1, 4).persist).toEqual([]);
  expect(trims(3, 4).persist).toEqual([]);
  expect(trims(4, 3).persist).toMatchObject([{ kind: "Trim", slot: 3 }]);
});
