/** The messages of a leader over time: which of them it repeats, their receivers, and when they leave. */
import { describe, expect, test } from "vitest";
import type { Address, Envelope } from "../../src/index.ts";
import { configurationOf, Proposer, type Heartbeat, type Message } from "../../src/multi/internal.ts";
import { questions } from "../../src/multi/stale-reads.ts";
import { elect, electedProposer, leadingProposer } from "./leading.ts";
import { acceptor, client, flush, learner, promised, proposer, sent, sentKind, step, tick, value } from "./stage.ts";

const three = configurationOf(3);
const { electionTicks, heartbeatTicks, retryTicks } = three.timing;
const heartbeatAck: Message = { kind: "HeartbeatAck", ballot: 1, round: 1, chosenThrough: 1, missingThrough: 0 };

test("an unanswered Prepare is sent again to each acceptor for the page that it has not sent", () => {
  const { role } = electedProposer(three, 1);
  step(role, acceptor(2), promised(1, 1, [[1, 0, "a"]], 0, 2));
  const again = Array.from({ length: retryTicks }, () => sent(tick(role))).flat();
  expect(again.map(({ to, message }) => [to, message.kind === "Prepare" && message.from])).toEqual([
    [acceptor(1), 1],
    [acceptor(2), 2],
    [acceptor(3), 1],
  ]);
});

test("an Accept is sent again, with the newest commit point, to the acceptors that have not voted", () => {
  const { role } = leadingProposer(three, 1);
  for (const sequence of [1, 2]) {
    step(role, client(1), { kind: "Request", sequence, command: value("a") });
    flush(role);
  }
  for (const node of [1, 2]) step(role, acceptor(node), { kind: "Accepted", ballot: 1, slot: 1 });
  step(role, acceptor(3), { kind: "Accepted", ballot: 1, slot: 2 });
  const again = Array.from({ length: retryTicks }, () => sent(tick(role))).flat();
  const accepts = again.flatMap(({ to, message }) =>
    message.kind === "Accept" ? [[to, message.slot, message.commitPoint]] : [],
  );
  expect(accepts).toEqual([
    [acceptor(1), 2, 1],
    [acceptor(2), 2, 1],
  ]);
});

test("a leader awaits answers while a value is not chosen, or a read not confirmed", () => {
  const { role } = leadingProposer(three, 1);
  expect(role.isAwaiting).toBe(false);
  step(role, client(1), { kind: "Request", sequence: 1, command: value("a") });
  // Every acceptor needs the Accept at once, because any of them may be slow.
  expect(flush(role).send.filter(({ mayWait }) => mayWait === true)).toEqual([]);
  expect(role.isAwaiting).toBe(true);
  for (const node of [1, 2]) step(role, acceptor(node), { kind: "Accepted", ballot: 1, slot: 1 });
  expect(role.isAwaiting).toBe(false);
  step(role, client(1), { kind: "Read", sequence: 2, learner: 1, query: value("q") });
  expect(role.isAwaiting).toBe(true);
});

test("a new leader sends heartbeats to all roles at once, and then at regular intervals", () => {
  const { role, did } = leadingProposer(three, 1);
  const everyone = [
    acceptor(1),
    acceptor(2),
    acceptor(3),
    learner(1),
    proposer(2),
    learner(2),
    proposer(3),
    learner(3),
  ];
  expect(sent(did).map(({ to }) => to)).toEqual(everyone);
  for (let beat = 0; beat < 2; beat++) {
    const silence = Array.from({ length: heartbeatTicks - 1 }, () => sent(tick(role))).flat();
    expect(silence).toEqual([]);
    expect(sent(tick(role)).map(({ to }) => to)).toEqual(everyone);
  }
});

test("heartbeats become rarer while nothing is chosen, unless their answers renew leases", () => {
  const timing = { ...three.timing, idleHeartbeatTicks: 2 * heartbeatTicks };
  const heartbeatsIn = (role: Proposer, ticks: number): number => {
    let count = 0;
    for (let left = ticks; left > 0; left--) {
      if (sentKind(tick(role), "Heartbeat").length > 0) count += 1;
      for (const node of [1, 2]) step(role, acceptor(node), heartbeatAck);
    }
    return count;
  };
  const { role } = leadingProposer({ ...three, timing }, 1);
  heartbeatsIn(role, 20 * heartbeatTicks);
  expect(heartbeatsIn(role, 20 * heartbeatTicks)).toBe(10);
  step(role, client(1), { kind: "Request", sequence: 1, command: value("a") });
  flush(role);
  for (const node of [1, 2]) step(role, acceptor(node), { kind: "Accepted", ballot: 1, slot: 1 });
  // The first of them contains the new commit point.
  expect(heartbeatsIn(role, 1 + heartbeatTicks)).toBe(2);
  const leased = new Proposer({ ...three, timing, lease: { ticks: 20, drift: 0.1 } }, 1, () => 0, { clock: () => 0 });
  elect(leased, three);
  for (const node of [1, 2]) step(leased, acceptor(node), promised(1, 1));
  expect(heartbeatsIn(leased, 20 * heartbeatTicks)).toBe(20);
});

test("a new commit point is sent at the next tick if no Accept contains it", () => {
  const { role } = leadingProposer(three, 1);
  step(role, client(1), { kind: "Request", sequence: 1, command: value("a") });
  flush(role);
  for (const node of [1, 2]) step(role, acceptor(node), { kind: "Accepted", ballot: 1, slot: 1 });
  const told: Heartbeat[] = sentKind(tick(role), "Heartbeat");
  expect(told.map(({ commitPoint }) => commitPoint)).toEqual(Array.from({ length: 8 }, () => 1));
  expect(sent(tick(role))).toEqual([]);
});

test("with wakesFew, a new commit point is sent at once only to the nodes whose clients wait, and to the others later", () => {
  const { role } = leadingProposer(configurationOf(3, { wakesFew: true }), 1);
  const chooseNext = (slot: number): readonly Address[] => {
    step(role, client(1), { kind: "Request", sequence: slot, command: value("a") });
    flush(role);
    for (const node of [1, 2]) step(role, acceptor(node), { kind: "Accepted", ballot: 1, slot });
    return [...sent(flush(role)), ...sent(flush(role))].map(({ to }) => to);
  };
  const ask = (node: number, sequence: number): void => {
    step(role, learner(node), { kind: "Read", sequence, learner: node, query: value("mark") });
    flush(role);
  };
  ask(2, questions.clientsWait);
  ask(3, questions.clientsWait);
  expect(chooseNext(1)).toEqual([2, 3].map(acceptor));
  ask(3, questions.nobodyWaits);
  expect(chooseNext(2)).toEqual([acceptor(2)]);
  expect(sentKind(tick(role), "Heartbeat").map(({ commitPoint }) => commitPoint)).toContain(2);
});

test("with announceTicks, the next Accept may contain a new commit point, and a heartbeat does if there is none", () => {
  const patient = configurationOf(3, { timing: { ...three.timing, announceTicks: 2 } });
  const { role } = leadingProposer(patient, 1);
  const chooseNext = (slot: number): void => {
    step(role, client(1), { kind: "Request", sequence: slot, command: value("a") });
    flush(role);
    for (const node of [1, 2]) step(role, acceptor(node), { kind: "Accepted", ballot: 1, slot });
  };
  const commitPoints = (): readonly number[] => sentKind(tick(role), "Heartbeat").map(({ commitPoint }) => commitPoint);
  chooseNext(1);
  expect(commitPoints()).toEqual([]);
  chooseNext(2);
  expect(role.quietTicks).toBe(1);
  expect(commitPoints()).toEqual([]);
  expect(role.quietTicks).toBe(0);
  expect(commitPoints()).toEqual(Array.from({ length: 8 }, () => 2));
});

test("a new commit point is sent at once while clients wait for writes at other nodes, if no Accept contains it", () => {
  const { role } = leadingProposer(three, 1);
  const chooseNext = (slot: number): readonly Envelope<Message>[] => {
    step(role, client(1), { kind: "Request", sequence: slot, command: value("a") });
    flush(role);
    for (const node of [1, 2]) step(role, acceptor(node), { kind: "Accepted", ballot: 1, slot });
    return sent(flush(role));
  };
  const ask = (sequence: number): void => {
    step(role, learner(2), { kind: "Read", sequence, learner: 2, query: value("mark") });
    flush(role);
  };
  ask(questions.nobodyWaits);
  expect(chooseNext(1)).toEqual([]);
  ask(questions.clientsWait);
  const told = { kind: "Heartbeat", commitPoint: 2, round: 0 };
  expect(chooseNext(2)).toMatchObject([acceptor(2), acceptor(3)].map((to) => ({ to, message: told })));
  expect(sent(tick(role))).toEqual([]);
  expect(sent(flush(role))).toEqual([]);

  // An Accept follows, which contains the commit point.
  for (const sequence of [3, 4]) {
    step(role, client(1), { kind: "Request", sequence, command: value("a") });
    flush(role);
  }
  for (const node of [1, 2]) step(role, acceptor(node), { kind: "Accepted", ballot: 1, slot: 3 });
  expect(sent(flush(role))).toEqual([]);

  // No client has waited at another node for a while.
  for (const node of [1, 2]) step(role, acceptor(node), { kind: "Accepted", ballot: 1, slot: 4 });
  for (let ticks = 0; ticks < 500; ticks++) {
    tick(role);
    for (const node of [1, 2]) {
      step(role, acceptor(node), { kind: "HeartbeatAck", ballot: 1, round: 0, chosenThrough: 4, missingThrough: 0 });
    }
  }
  expect(chooseNext(5)).toEqual([]);
});

describe("a leader that has chosen slot 1, and gets answers from a quorum", () => {
  /** Its state after some election times in which acceptors 1 and 2 send a message in each tick. */
  const stateAfter = (messageAt: (ticks: number) => Message): unknown => {
    const { role } = leadingProposer(three, 1);
    step(role, client(1), { kind: "Request", sequence: 1, command: value("a") });
    flush(role);
    for (const node of [1, 2]) step(role, acceptor(node), { kind: "Accepted", ballot: 1, slot: 1 });
    for (let ticks = 1; ticks <= 5 * electionTicks && role.status().state === "leading"; ticks++) {
      tick(role);
      for (const node of [1, 2]) step(role, acceptor(node), messageAt(ticks));
    }
    return role.status().state;
  };
  const knows = (chosenThrough: number, missingThrough = 0): Message => ({
    kind: "HeartbeatAck",
    ballot: 1,
    round: 1,
    chosenThrough,
    missingThrough,
  });

  test("continues as long as an acceptor knows that slot 1 is chosen", () =>
    expect(stateAfter(() => knows(1))).toBe("leading"));

  test("stands down if no acceptor ever learns that", () => expect(stateAfter(() => knows(0))).toBe("following"));

  test("continues if the acceptors lack earlier values", () => expect(stateAfter(() => knows(0, 1))).toBe("leading"));
});
