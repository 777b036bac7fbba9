/** Tests sessions of protocols without a leader that takes all requests, or whose learners may lie. */
import { addressOf, leaderAccess, roleOf, showAddress, type Access, type ServiceMessage } from "@synod/protocol";
import { describe, expect, test } from "vitest";
import { nodesOf, requests, ScriptedCluster, ticketOf, type Sent } from "./scripted-cluster.ts";

const toAcceptors: Access = {
  nodes: [1, 2],
  requests: "acceptors",
  acceptors: [1, 2, 3],
  reads: "logged",
  answers: 1,
  requestsUnderWay: 1,
};
const unbelieving: Access = { ...toAcceptors, requests: "proposers", answers: 2 };

function open(access: Access): ScriptedCluster {
  const cluster = new ScriptedCluster({ access });
  cluster.open();
  return cluster;
}

/** One copy of a message that was sent to several nodes. */
const once = ([first]: readonly Sent[]): readonly Sent[] => (first === undefined ? [] : [first]);

function says(cluster: ScriptedCluster, node: number, messages: readonly ServiceMessage[]): readonly Sent[] {
  for (const message of messages) cluster.session.post(addressOf("learner", node), message);
  return cluster.turn();
}

test("a request goes to every acceptor, and a late one also to a proposer", async () => {
  const cluster = open(toAcceptors);
  const put = cluster.put("a", "1");
  const sent = cluster.turn();
  expect(sent.map(({ to }) => showAddress(to))).toEqual(["acceptor 1", "acceptor 2", "acceptor 3"]);
  const again = cluster.wait(300);
  expect(again.map(({ to }) => roleOf(to))).toEqual(["acceptor", "acceptor", "acceptor", "proposer"]);
  cluster.answer(...cluster.choose(...once(again)));
  await put;
});

test("no more requests are under way than the protocol allows", async () => {
  const cluster = open(toAcceptors);
  const first = cluster.put("a", "1");
  const sent = cluster.turn();
  const second = cluster.put("a", "2");
  expect(cluster.turn()).toEqual([]);
  const next = cluster.answer(...cluster.choose(...once(sent)));
  expect(requests(once(next))).toMatchObject([{ sequence: 3 }]);
  cluster.answer(...cluster.choose(...once(next)));
  await Promise.all([first, second]);
});

test("a read goes through the log, like a request", async () => {
  const cluster = open(toAcceptors);
  const get = cluster.get("opening");
  const sent = cluster.turn();
  expect(sent.map(({ message }) => message.kind)).toEqual(["Request", "Request", "Request"]);
  cluster.answer(...cluster.choose(...once(sent)));
  expect(await get).toBe("x");
});

test("an answer is accepted when enough learners give the same one", async () => {
  const cluster = new ScriptedCluster({ access: unbelieving });
  const put = cluster.put("a", "1");
  const opening = cluster.turn();
  expect(nodesOf(opening)).toEqual([1, 2]);
  const opened = cluster.choose(...once(opening));
  expect(says(cluster, 1, opened)).toEqual([]);
  // The same learner counts only once.
  expect(says(cluster, 1, opened)).toEqual([]);
  const sent = says(cluster, 2, opened);
  expect(requests(sent)).toMatchObject([{ replyTo: 0 }, { replyTo: 0 }]);
  const done = cluster.choose(...once(sent));
  says(cluster, 1, done);
  expect(cluster.session.outstanding).toBe(1);
  // Answers of another client or an unknown node do not count.
  for (const from of [addressOf("client", 2), addressOf("proposer", 2), addressOf("learner", 9)]) {
    for (const message of done) cluster.session.post(from, message);
    cluster.turn();
  }
  expect(cluster.session.outstanding).toBe(1);
  says(cluster, 2, done);
  await put;
});

test("if a learner changes its answer, only its last answer counts", () => {
  const lied = new ScriptedCluster({ access: unbelieving });
  void lied.put("a", "1").catch(() => undefined);
  const [first] = lied.turn();
  const right = lied.choose(...(first === undefined ? [] : [first]));
  const other = lied.choose(...(first === undefined ? [] : [first]));
  expect(right).not.toEqual(other);
  says(lied, 1, right);
  says(lied, 1, other);
  expect(says(lied, 2, right)).toEqual([]);
  expect(requests(says(lied, 2, other))).toMatchObject([{ sequence: 1 }, { sequence: 1 }]);
  lied.session.close();
});

test("if all proposers receive requests, a redirect from one of them has no immediate effect", () => {
  const cluster = open({ ...unbelieving, answers: 1 });
  void cluster.put("a", "1").catch(() => undefined);
  const sent = cluster.turn();
  const redirect: ServiceMessage = { kind: "Redirect", sequence: ticketOf(sent[0]), leader: 2 };
  expect(cluster.answer(redirect, redirect, redirect)).toEqual([]);
  expect(nodesOf(cluster.wait(50))).toEqual([1, 2]);
  cluster.session.close();
});

test("a late answer to the first attempt also answers a repeated read", async () => {
  const cluster = open(toAcceptors);
  const get = cluster.get("opening");
  const first = cluster.turn();
  const again = cluster.wait(300);
  expect(ticketOf(again[0])).not.toBe(ticketOf(first[0]));
  cluster.answer(...cluster.choose(...once(first)));
  expect(await get).toBe("x");
  expect(cluster.session.outstanding).toBe(0);
});

test.each([
  [{}, 4],
  [{ readsUnderWay: 2 }, 2],
])("with %j, a session has %d reads under way, and the next ones wait", async (more, most) => {
  const cluster = open({ ...leaderAccess([1]), ...more });
  const reads = Array.from({ length: 6 }, (_, index) => {
    const answer = cluster.get(`key-${index}`);
    return { answer, sent: cluster.turn() };
  });
  expect(reads.map(({ sent }) => sent.length)).toEqual(reads.map((_, index) => (index < most ? 1 : 0)));
  const waiting = cluster.answer(...cluster.choose(...reads.flatMap(({ sent }) => sent)));
  cluster.answer(...cluster.choose(...waiting));
  await Promise.all(reads.map(({ answer }) => answer));
});

describe("a session whose answers take 5 ms", () => {
  /** How many of ten calls in separate turns are sent without an answer in between. */
  async function sentAtOnce(isPipelined: boolean, call: (cluster: ScriptedCluster) => Promise<unknown>) {
    const access = { ...leaderAccess([1]), requestsUnderWay: 2, readsUnderWay: 2, isPipelined };
    const cluster = new ScriptedCluster({ access });
    const answerAll = (sent: readonly Sent[]): void => {
      for (; sent.length > 0; sent = cluster.answer(...cluster.choose(...sent))) cluster.now += 5;
    };
    const calls: Promise<unknown>[] = [];
    const send = () => (calls.push(call(cluster)), cluster.turn());
    while (calls.length < 10) answerAll(send());
    const sent = Array.from({ length: 10 }, send).flat();
    answerAll(sent);
    await Promise.all(calls);
    return sent.length;
  }

  test.for([
    [5, "puts", true, (cluster: ScriptedCluster) => cluster.put("a", "1")],
    [5, "reads", true, (cluster: ScriptedCluster) => cluster.get("a")],
    [3, "puts of 12 KB", true, (cluster: ScriptedCluster) => cluster.put("a", "1".repeat(12_000))],
    [2, "stale reads", true, (cluster: ScriptedCluster) => cluster.get("a", Object({ staleMs: 100 }))],
    [2, "puts", false, (cluster: ScriptedCluster) => cluster.put("a", "1")],
    [2, "reads", false, (cluster: ScriptedCluster) => cluster.get("a")],
  ] as const)("has %i %s under way with isPipelined: %s", async ([count, , isPipelined, call]) => {
    expect(await sentAtOnce(isPipelined, call)).toBe(count);
  });
});

test("a full queue at one proposer causes no early copies for all proposers", async () => {
  const cluster = open({ ...unbelieving, answers: 1 });
  const put = cluster.put("a", "1");
  const [first] = cluster.turn();
  cluster.session.post(addressOf("proposer", 1), { kind: "Overloaded", sequence: ticketOf(first) });
  expect(cluster.wait(100)).toEqual([]);
  const again = cluster.wait(200);
  expect(nodesOf(again)).toEqual([1, 2]);
  cluster.answer(...cluster.choose(...once(again)));
  await put;
});

test("a request that all proposers refuse fails as overloaded", async () => {
  const cluster = open({ ...unbelieving, answers: 1 });
  const put = cluster.put("a", "1", { deadlineMs: 50 });
  for (const sent of cluster.turn()) cluster.session.post(sent.to, { kind: "Overloaded", sequence: ticketOf(sent) });
  cluster.wait(100);
  await expect(put).rejects.toMatchObject({ _tag: "Overloaded", mayTakeEffect: true });
});
