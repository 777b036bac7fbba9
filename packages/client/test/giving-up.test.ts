import { Cancelled, NoQuorum, Overloaded, Timeout } from "@synod/calls/internal";
import { leaderAccess, limits } from "@synod/protocol";
import { encodePut, readOk } from "@synod/store";
import { expect, test } from "vitest";
import { countedSignal } from "./counted-signal.ts";
import { nodesOf, requests, ScriptedCluster, ticketOf } from "./scripted-cluster.ts";

function opened(): ScriptedCluster {
  const cluster = new ScriptedCluster();
  cluster.open();
  return cluster;
}

const failureOf = (promise: Promise<unknown>): Promise<unknown> => promise.catch((failure: unknown) => failure);

test("a redirect is followed at once, and later requests to the wrong node are sent again, too", () => {
  const cluster = opened();
  void cluster.put("a", "1");
  const [first] = cluster.turn();
  void cluster.put("b", "2");
  const [second] = cluster.turn();
  const again = cluster.answer({ kind: "Redirect", sequence: ticketOf(first), leader: 3 });
  expect(nodesOf(again)).toEqual([3, 3]);
  expect(requests(again).map(({ sequence, replyTo }) => [sequence, replyTo])).toEqual([
    [2, 3],
    [3, 3],
  ]);
  // The second redirect concerns an earlier attempt.
  expect(cluster.answer({ kind: "Redirect", sequence: ticketOf(second), leader: 3 })).toEqual([]);
});

test("after a redirect without a leader, the next proposer is asked soon", () => {
  const cluster = opened();
  void cluster.put("a", "1");
  const [first] = cluster.turn();
  expect(cluster.answer({ kind: "Redirect", sequence: ticketOf(first), leader: 0 })).toEqual([]);
  expect(nodesOf(cluster.wait(50))).toEqual([2]);
});

test("a redirected opening of a session goes to the leader", () => {
  const cluster = new ScriptedCluster();
  void cluster.put("a", "1");
  const [opening] = cluster.turn();
  expect(nodesOf(cluster.answer({ kind: "Redirect", sequence: ticketOf(opening), leader: 2 }))).toEqual([2]);
});

test("a redirected query goes to the leader", () => {
  const cluster = new ScriptedCluster();
  void cluster.get("a");
  const [read] = cluster.turn();
  expect(nodesOf(cluster.answer({ kind: "Redirect", sequence: ticketOf(read), leader: 2 }))).toEqual([2]);
});

test("a call has its full time, even if the process was paused after the previous one", () => {
  const cluster = opened();
  void failureOf(cluster.put("a", "1"));
  cluster.turn();
  void failureOf(cluster.put("b", "2"));
  cluster.now += 10_000;
  void failureOf(cluster.put("c", "3", { deadlineMs: 1000 }));
  cluster.turn();
  cluster.wait(999);
  expect(cluster.session.outstanding).toBe(2);
});

test.each([0, 50])("a caller may repeat a failed call at once, with a deadline of %s ms", (deadlineMs) => {
  const cluster = opened();
  let failures = 0;
  const call = (): void => {
    const again = (): void => {
      failures += 1;
      call();
    };
    cluster.session.submitCommand(
      (writer) => encodePut(writer, "a", "1"),
      readOk,
      () => undefined,
      again,
      { deadlineMs },
    );
  };
  call();
  cluster.turn();
  cluster.wait(60);
  expect(failures).toBe(1);
  cluster.turn();
  cluster.wait(60);
  expect(failures).toBe(2);
});

test("a call without an answer fails with Timeout at its deadline, and the others continue", async () => {
  const cluster = opened();
  const short = failureOf(cluster.put("a", "1", { deadlineMs: 100 }));
  let settled = false;
  void cluster.put("b", "2").finally(() => (settled = true));
  cluster.turn();
  cluster.wait(99);
  expect(cluster.session.outstanding).toBe(2);
  cluster.wait(2);
  expect(await short).toEqual(new Timeout({ afterMs: 101 }));
  expect(settled).toBe(false);
  expect(cluster.session.outstanding).toBe(1);
});

test("the default deadline is 5 s, also for queries", async () => {
  const cluster = new ScriptedCluster();
  const get = failureOf(cluster.get("a"));
  cluster.turn();
  cluster.wait(4999);
  expect(cluster.session.outstanding).toBe(1);
  cluster.wait(2);
  expect(await get).toBeInstanceOf(Timeout);
});

test.each([Number.NaN, -1])("a deadline of %d ms is refused", async (deadlineMs) => {
  const cluster = opened();
  await expect(cluster.put("a", "1", { deadlineMs })).rejects.toThrow(RangeError);
  expect(cluster.session.outstanding).toBe(0);
});

test("a call that waits for its session also fails at its deadline, and the opening is given up", async () => {
  const cluster = new ScriptedCluster();
  const put = failureOf(cluster.put("a", "1", { deadlineMs: 100 }));
  cluster.turn();
  cluster.wait(101);
  expect(await put).toBeInstanceOf(Timeout);
  expect(cluster.wait(300)).toEqual([]);
  void cluster.put("b", "2");
  expect(cluster.turn()).toHaveLength(1);
});

test("if proposers reach no quorum until the deadline, the error says how many acceptors answered", async () => {
  const cluster = opened();
  const put = failureOf(cluster.put("a", "1", { deadlineMs: 1000 }));
  let [sent] = cluster.turn();
  const asked: number[] = [];
  while (sent !== undefined && cluster.session.outstanding > 0) {
    asked.push(...nodesOf([sent]));
    cluster.answer({ kind: "NoQuorum", sequence: ticketOf(sent), reachable: 1, needed: 2 });
    const again = cluster.wait(50);
    [sent] = again;
  }
  // Each proposer is asked in turn, not the same one again and again.
  expect(asked.slice(0, 4)).toEqual([1, 2, 3, 1]);
  const failure = await put;
  expect(failure).toBeInstanceOf(NoQuorum);
  expect(failure).toMatchObject({ reachable: 1, needed: 2 });
  expect(failure).toHaveProperty(
    "message",
    expect.stringMatching(/^no quorum: 1 of 2 needed acceptors answer, .*10\d\d ms/),
  );
});

test.each([
  { kind: "NoQuorum", reachable: 1, needed: 2 },
  { kind: "Redirect", leader: 0 },
] as const)("if a node refuses three requests with $kind, all of them go to the next node", (refusal) => {
  const cluster = opened();
  const sent = ["a", "b", "c"].flatMap((key) => {
    void failureOf(cluster.get(key));
    return cluster.turn();
  });
  expect(nodesOf(sent)).toEqual([1, 1, 1]);
  cluster.answer(...sent.map((each) => ({ ...refusal, sequence: ticketOf(each) })));
  expect(nodesOf(cluster.wait(100))).toEqual([2, 2, 2]);
});

test.each([
  { leaders: [3], message: /ms: node 3 was named as the leader, but this client has no connection to it/ },
  { leaders: [3, 0], message: /ms; the command may/ },
  { leaders: [3, 2], message: /ms; the command may/ },
])("without a connection to node 3, redirects to $leaders end with $message", async ({ leaders, message }) => {
  const cluster = new ScriptedCluster({ access: { ...leaderAccess([1, 2, 3]), reachable: [1, 2] } });
  const put = failureOf(cluster.put("a", "1", { deadlineMs: 1000 }));
  cluster.turn();
  for (const leader of leaders) {
    cluster.answer({ kind: "Redirect", sequence: ticketOf(cluster.sent.at(-1)), leader });
    cluster.wait(100);
  }
  cluster.wait(1000);
  await expect(put).resolves.toBeInstanceOf(Timeout);
  expect(await put).toHaveProperty("message", expect.stringMatching(message));
});

test("a NoQuorum during the opening of a session is reported to the calls that wait for it", async () => {
  const cluster = new ScriptedCluster();
  const put = failureOf(cluster.put("a", "1", { deadlineMs: 100 }));
  const [opening] = cluster.turn();
  cluster.answer({ kind: "NoQuorum", sequence: ticketOf(opening), reachable: 1, needed: 2 });
  cluster.wait(101);
  expect(await put).toBeInstanceOf(NoQuorum);
});

test("after an answer, an earlier NoQuorum is forgotten: later calls fail with Timeout", async () => {
  const cluster = opened();
  const answered = cluster.put("a", "1");
  const [first] = cluster.turn();
  cluster.answer({ kind: "NoQuorum", sequence: ticketOf(first), reachable: 1, needed: 2 });
  cluster.answer(...cluster.choose(...cluster.wait(50)));
  await answered;
  const put = failureOf(cluster.put("b", "2", { deadlineMs: 100 }));
  cluster.turn();
  cluster.wait(101);
  expect(await put).toBeInstanceOf(Timeout);
});

test.each([
  { pauseMs: 500, error: NoQuorum },
  { pauseMs: 60_000, error: Timeout },
])("an unanswered call $pauseMs ms after a NoQuorum fails with $error.name", async ({ pauseMs, error }) => {
  const cluster = opened();
  const refused = failureOf(cluster.get("a", { deadlineMs: 20 }));
  cluster.answer({ kind: "NoQuorum", sequence: ticketOf(cluster.turn()[0]), reachable: 1, needed: 2 });
  cluster.wait(pauseMs);
  expect(await refused).toBeInstanceOf(NoQuorum);
  const unanswered = failureOf(cluster.get("a", { deadlineMs: 3000 }));
  cluster.turn();
  cluster.wait(3001);
  expect(await unanswered).toBeInstanceOf(error);
});

test.each([undefined, { kind: "Overloaded" }, { kind: "Redirect", leader: 3 }] as const)(
  "after the refusal %o, only the error of a command says that it may take effect",
  async (refusal) => {
    const cluster = new ScriptedCluster({ access: { ...leaderAccess([1, 2, 3]), reachable: [1, 2] } });
    cluster.open();
    const failures = [cluster.put("a", "1", { deadlineMs: 10 }), cluster.get("a", { deadlineMs: 10 })].map(failureOf);
    for (const sent of cluster.turn()) if (refusal) cluster.answer({ ...refusal, sequence: ticketOf(sent) });
    cluster.wait(11);
    const messages = (await Promise.all(failures)).map(String);
    expect(messages.map((message) => message.includes("may still take effect"))).toEqual([true, false]);
  },
);

test("a call to a leader whose queue is full is repeated, and fails with Overloaded at its deadline", async () => {
  const cluster = opened();
  const put = failureOf(cluster.put("a", "1", { deadlineMs: 100 }));
  for (let [sent] = cluster.turn(); sent !== undefined; [sent] = cluster.wait(45)) {
    expect(nodesOf([sent])).toEqual([1]);
    cluster.answer({ kind: "Overloaded", sequence: ticketOf(sent) });
  }
  const error = await put;
  expect(error).toBeInstanceOf(Overloaded);
  // A second copy of an attempt may still arrive.
  expect(error).toMatchObject({ mayTakeEffect: true });
});

test("a call that was sent and not answered may have run, so it does not fail with Overloaded", async () => {
  const cluster = opened();
  const put = failureOf(cluster.put("a", "1", { deadlineMs: 400 }));
  cluster.turn();
  const [second] = cluster.wait(260);
  cluster.answer({ kind: "Overloaded", sequence: ticketOf(second) });
  cluster.answer({ kind: "Overloaded", sequence: ticketOf(second) });
  cluster.wait(20);
  cluster.wait(200);
  expect(await put).toBeInstanceOf(Timeout);
});

test("a leader that steps down also redirects proposed requests, so such a call does not fail with Overloaded", async () => {
  const cluster = opened();
  const put = failureOf(cluster.put("a", "1", { deadlineMs: 100 }));
  const [first] = cluster.turn();
  const [second] = cluster.answer({ kind: "Redirect", sequence: ticketOf(first), leader: 2 });
  cluster.answer({ kind: "Overloaded", sequence: ticketOf(second) });
  cluster.wait(101);
  expect(await put).toBeInstanceOf(Timeout);
});

test("above the limit of waiting calls, a call fails at once with Overloaded, and the others continue", async () => {
  const cluster = opened();
  const waiting = Array.from({ length: limits.clientCommands }, (_, index) => cluster.put(`k${index}`, "v"));
  await expect(cluster.put("one too many", "v")).rejects.toBeInstanceOf(Overloaded);
  for (let sent = cluster.turn(); sent.length > 0;) sent = cluster.answer(...cluster.choose(...sent));
  await Promise.all(waiting);
  const next = cluster.put("room again", "v");
  cluster.answer(...cluster.choose(...cluster.turn()));
  await next;
});

test("if the signal has fired before the call, nothing is sent", async () => {
  const cluster = opened();
  await expect(cluster.put("a", "1", { signal: AbortSignal.abort("why") })).rejects.toEqual(
    new Cancelled({ reason: "why", mayTakeEffect: false }),
  );
  expect(cluster.turn()).toEqual([]);
  expect(cluster.session.outstanding).toBe(0);
});

test("if all calls of a request are cancelled before the turn, the request is not sent", async () => {
  const cluster = opened();
  const controller = new AbortController();
  const put = failureOf(cluster.put("a", "1", { signal: controller.signal }));
  controller.abort();
  expect(await put).toBeInstanceOf(Cancelled);
  expect(cluster.turn()).toEqual([]);
  expect(cluster.ticking).toBe(false);
});

test("a signal that fires after sending cancels only its own call", async () => {
  const cluster = opened();
  const controller = new AbortController();
  const put = failureOf(cluster.put("a", "1", { signal: controller.signal }));
  const other = cluster.put("b", "2");
  const sent = cluster.turn();
  controller.abort();
  expect(await put).toBeInstanceOf(Cancelled);
  cluster.answer(...cluster.choose(...sent));
  await other;
});

test("a signal that fires after the answer has no effect and no listener", async () => {
  const cluster = opened();
  const { signal, listeners } = countedSignal();
  const put = cluster.put("a", "1", { signal });
  expect(listeners()).toBe(1);
  cluster.answer(...cluster.choose(...cluster.turn()));
  await put;
  expect(listeners()).toBe(0);
});

test("the signal of a call that fails for another reason has no listener any more", async () => {
  const cluster = opened();
  const { signal, listeners } = countedSignal();
  await failureOf(cluster.put("k".repeat(limits.largeStoredBytes + 1), "v", { signal }));
  expect(listeners()).toBe(0);
  const put = failureOf(cluster.put("a", "1", { signal, deadlineMs: 10 }));
  expect(listeners()).toBe(1);
  cluster.turn();
  cluster.wait(11);
  await put;
  expect(listeners()).toBe(0);
});
