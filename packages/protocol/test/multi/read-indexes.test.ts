/** A learner of another node gets its read index in one round trip, through two acceptors. */
import { expect, test } from "vitest";
import { Acceptor, configurationOf, firstMemberships, Learner, type Message } from "../../src/multi/internal.ts";
import { PendingReads } from "../../src/multi/reads.ts";
import { clientsWait, questions, takesIndex } from "../../src/multi/stale-reads.ts";
import { electedProposer, leadingProposer } from "./leading.ts";
import { accept, acceptor, client, flush, heartbeat, learner, prepare, proposer } from "./stage.ts";
import { promised, sentKind, step, tick, value } from "./stage.ts";

const three = configurationOf(3, { isThrifty: true });
const query = value("the mark");
const sequence = questions.nobodyWaits | questions.takesIndex;
const asksIndex: Message = { kind: "Read", sequence, learner: 2, query };
const index = (commitPoint: number): Message => ({ kind: "ReadIndex", ballot: 1, commitPoint, node: 2, query });

test("with three nodes, the leader needs no heartbeat", () => {
  const { role } = leadingProposer(three, 1);
  step(role, learner(2), asksIndex);
  expect(flush(role).send).toEqual([{ to: acceptor(1), message: index(0) }]);
});

test("the index does not wait for a slot in flight, because nobody can have learned that", () => {
  const { role } = leadingProposer(three, 1);
  step(role, client(1), { kind: "Request", sequence: 1, command: value("a") });
  flush(role);
  step(role, learner(2), asksIndex);
  expect(sentKind(flush(role), "ReadIndex")).toEqual([index(0)]);
});

test("the index waits for the slots of an earlier leader", () => {
  const { role } = electedProposer(three, 3);
  for (const node of [1, 3]) step(role, acceptor(node), promised(3, 1, [[1, 1, "a"]]));
  step(role, learner(2), asksIndex);
  expect(sentKind(flush(role), "ReadIndex")).toEqual([]);
  for (const node of [1, 3]) step(role, acceptor(node), { kind: "Accepted", ballot: 3, slot: 1 });
  expect(sentKind(flush(role), "ReadIndex")).toEqual([{ ...index(1), ballot: 3 }]);
});

test("if every learner counts votes, the index waits until all slots that were proposed before the read are chosen", () => {
  const { role } = leadingProposer({ ...three, learning: "every" }, 1);
  step(role, client(1), { kind: "Request", sequence: 1, command: value("a") });
  flush(role);
  step(role, learner(2), asksIndex);
  expect(flush(role).send).toEqual([]);
  for (const node of [1, 3]) step(role, acceptor(node), { kind: "Accepted", ballot: 1, slot: 1 });
  expect(sentKind(flush(role), "ReadIndex")).toEqual([index(1)]);
});

test("with five nodes, two acceptors are no quorum, so a heartbeat confirms the read first", () => {
  const { role } = leadingProposer(configurationOf(5, { isThrifty: true }), 1);
  step(role, learner(2), asksIndex);
  const acknowledge = (node: number, round: number) => {
    step(role, acceptor(node), { kind: "HeartbeatAck", ballot: 1, round, chosenThrough: 0, missingThrough: 0 });
    return flush(role);
  };
  const early = [flush(role), ...[1, 3, 4].map((node) => acknowledge(node, 1)), acknowledge(1, 2), acknowledge(3, 2)];
  expect(early.flatMap((did) => sentKind(did, "ReadIndex"))).toEqual([]);
  expect(sentKind(acknowledge(4, 2), "ReadIndex")).toEqual([index(0)]);
});

test("while the members may be changing, two acceptors confirm nothing", () => {
  const reads = new PendingReads([firstMemberships(three).latest.membership]);
  reads.add(learner(2), { kind: "Read", sequence, learner: 2, query }, 0);
  reads.isHeld = true;
  expect(reads.confirmedOnTheWay(1)).toEqual([]);
  reads.isHeld = false;
  expect(reads.confirmedOnTheWay(1)).toHaveLength(1);
});

test.each([questions.clientsWait, questions.nobodyWaits])("a question for no index gets none: %i", (waits) => {
  const { role } = leadingProposer(three, 1);
  step(role, learner(2), { kind: "Read", sequence: waits, learner: 2, query: value("the mark") });
  expect(sentKind(flush(role), "ReadIndex")).toEqual([]);
});

test("the leader's acceptor passes the index on, and the other one tells its learner the chosen values first", () => {
  expect(step(new Acceptor(three, 1), proposer(1), index(1)).send).toEqual([{ to: acceptor(2), message: index(1) }]);
  const other = new Acceptor(three, 2);
  step(other, proposer(1), accept(1, 1, "a"));
  expect(step(other, acceptor(1), index(1)).send).toEqual([
    { to: learner(2), message: { kind: "Learned", slot: 1, value: value("a") }, mayWait: true },
    { to: learner(2), message: { kind: "ReadAt", slot: 1, client: learner(2), query } },
  ]);
});

test.each([1, 2])("acceptor %i does not pass it on once it has promised a higher ballot", (node) => {
  const role = new Acceptor(three, node);
  step(role, proposer(3), prepare(3, 1));
  expect(step(role, node === 1 ? proposer(1) : acceptor(1), index(0)).send).toEqual([]);
});

test("a repeated question does without the node's acceptor, which may have stopped", () => {
  let now = 0;
  const role = new Learner(three, 2, { clock: () => (now += 0.01), random: Math.random });
  step(role, proposer(1), heartbeat(1, 0));
  step(role, client(1), { kind: "StaleRead", sequence: 1, staleMs: 0, query });
  const turns = [flush(role), ...Array.from({ length: three.timing.retryTicks }, () => tick(role))];
  const asked = turns.flatMap((did) => sentKind(did, "Read"));
  expect(asked.map(takesIndex)).toEqual([true, false]);
  expect(asked.map(clientsWait)).toEqual([false, true]);
});
