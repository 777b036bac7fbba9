/** A thrifty leader delays messages, but never for longer than a tick. */
import { expect, test } from "vitest";
import { clientOfNode, nodeOf } from "../../src/internal.ts";
import { Acceptor, configurationOf, type Proposer } from "../../src/multi/index.ts";
import { questions } from "../../src/multi/stale-reads.ts";
import { leadingProposer } from "./leading.ts";
import { acknowledge, reconfigure } from "./reconfiguring.ts";
import {
  accept,
  acceptor,
  client,
  flush,
  heartbeat,
  learner,
  proposer,
  sentKind,
  step,
  text,
  tick,
  turn,
  value,
} from "./stage.ts";

const newLeader = (): Proposer => leadingProposer(configurationOf(3, { isThrifty: true }), 1).role;

function request(role: Proposer, what: string) {
  step(role, client(1), { kind: "Request", sequence: 1, command: value(what) });
  return flush(role);
}

function choose(role: Proposer, slot: number, ...nodes: readonly number[]): void {
  for (const node of nodes) step(role, acceptor(node), { kind: "Accepted", ballot: 1, slot });
}

const proposed = (did: ReturnType<typeof flush>) => [
  ...new Set(sentKind(did, "Accept").map((each) => text(each.value))),
];
const mayWait = ({ send }: ReturnType<typeof flush>) =>
  send.filter((each) => each.message.kind === "Accept" && each.mayWait === true).map(({ to }) => nodeOf(to));

test("small requests wait for the slot in flight, and share the next one", () => {
  const role = newLeader();
  expect(["a", "b", "c"].map((what) => proposed(request(role, what)))).toEqual([["a"], [], []]);
  choose(role, 1, 1, 2);
  expect(proposed(flush(role))).toEqual(["bc"]);
});

test("they wait no longer than the next tick", () => {
  const role = newLeader();
  request(role, "a");
  request(role, "b");
  tick(role);
  expect(proposed(flush(role))).toEqual(["b"]);
});

test("a large request does not wait", () => {
  const role = newLeader();
  request(role, "a");
  expect(sentKind(request(role, "b".repeat(256 * 1024)), "Accept")).toHaveLength(3);
});

test.each(["isThrifty", "wakesFew"])(
  "with %s, only the Accept for a node whose vote was not needed may wait, unless it has a commit point that its clients wait for",
  (setting) => {
    const { role } = leadingProposer(configurationOf(3, { [setting]: true }), 1);
    expect(mayWait(request(role, "a"))).toEqual([]);
    choose(role, 1, 1, 2, 3);
    expect(mayWait(request(role, "b"))).toEqual([3]);
    choose(role, 2, 1, 3);
    expect(mayWait(request(role, "c"))).toEqual([2]);
    choose(role, 3, 1, 3);
    step(role, learner(2), { kind: "Read", sequence: questions.clientsWait, learner: 2, query: value("mark") });
    expect(mayWait(request(role, "d"))).toEqual([]);
    choose(role, 4, 1, 3);
    expect(flush(role).send[0]).toMatchObject({ to: acceptor(2), message: { kind: "Heartbeat", commitPoint: 4 } });
    expect(mayWait(request(role, "e"))).toEqual([2]);
  },
);

test("all acceptors of a process wake if each learner counts votes", () => {
  const { role } = leadingProposer(configurationOf(3, { wakesFew: true, learning: "every" }), 1);
  request(role, "a");
  choose(role, 1, 2, 3);
  const did = request(role, "b");
  expect([proposed(did), mayWait(did)]).toEqual([["b"], []]);
});

test("neither a change of members nor the no-ops behind it wait", () => {
  const { role } = leadingProposer(configurationOf(3, { wakesFew: true, identities: 9 }), 1);
  request(role, "a");
  choose(role, 1, 1, 2);
  const [beat] = sentKind(reconfigure(role, 0, 2), "Heartbeat");
  for (const node of [1, 2, 3]) acknowledge(role, node, 1, beat?.round);
  const change = flush(role);
  expect(proposed(change)).toHaveLength(2);
  expect(mayWait(change)).toEqual([]);
});

test("an acceptor stores a value that arrives with its commit point, but does not vote for it", () => {
  const role = new Acceptor(configurationOf(3, { isThrifty: true }), 2);
  const did = turn((out) => {
    for (const message of [accept(1, 1, "a"), accept(1, 2, "b", 1)]) role.step(proposer(1), message, out);
    role.flush(out);
  });
  expect(did.persist).toHaveLength(2);
  expect(sentKind(did, "Accepted")).toEqual([{ kind: "Accepted", ballot: 1, slot: 2 }]);
});

test.each([
  ["its own leader times its disk by its votes", 1, "distinguished", 1],
  ["each learner counts votes", 2, "every", 1],
  ["the commit point is that of another ballot", 2, "distinguished", 4],
] as const)("it does vote if %s", (_, node, learning, ballot) => {
  const role = new Acceptor(configurationOf(3, { isThrifty: true, learning }), node);
  const { sendAfterPersist } = turn((out) => {
    for (const message of [accept(1, 1, "a"), heartbeat(ballot, 1, 0)]) role.step(proposer(1), message, out);
    role.flush(out);
  });
  expect(sendAfterPersist).toContainEqual(
    expect.objectContaining({ to: proposer(1), message: { kind: "Accepted", ballot: 1, slot: 1 } }),
  );
});

test("a node that answers a request itself gets the commit point at once, and no other node does", () => {
  const role = newLeader();
  step(role, client(clientOfNode(3, 1)), { kind: "Request", sequence: 1, command: value("a") });
  flush(role);
  choose(role, 1, 1, 2);
  expect(flush(role).send).toMatchObject([{ to: acceptor(3), message: { kind: "Heartbeat", commitPoint: 1 } }]);
  request(role, "b");
  choose(role, 2, 1, 2);
  expect(flush(role).send).toEqual([]);
});
