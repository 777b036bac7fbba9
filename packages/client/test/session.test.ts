import { Closed, CommandRefused, SessionExpired, UnreadableReply } from "@synod/calls/internal";
import { leaderAccess, limits } from "@synod/protocol";
import { LimitError } from "@synod/replica";
import { encodeGet, encodePut, readInteger, readOk, readValue } from "@synod/store";
import { expect, test } from "vitest";
import { leader, nodesOf, requests, ScriptedCluster } from "./scripted-cluster.ts";

/** The result of a promise, or "pending". */
async function outcome(promise: Promise<unknown>): Promise<unknown> {
  return Promise.race([
    promise.catch((failure: unknown) => failure),
    new Promise((resolve) => setImmediate(() => resolve("pending"))),
  ]);
}

test("calls made while the session opens are sent as one request when it is open", async () => {
  const cluster = new ScriptedCluster();
  const puts = [cluster.put("a", "1"), cluster.put("b", "2"), cluster.put("c", "3")];
  expect(cluster.wakes).toBe(1);
  const opening = cluster.turn();
  expect(opening).toHaveLength(1);
  puts.push(cluster.put("d", "4"));
  expect(cluster.turn()).toEqual([]);
  const sent = cluster.answer(...cluster.choose(...opening));
  expect(requests(sent)).toEqual([{ session: 1, sequence: 1, acknowledged: 1, count: 4, replyTo: 1 }]);
  cluster.answer(...cluster.choose(...sent));
  await Promise.all(puts);
  expect(cluster.session.outstanding).toBe(0);
});

test("an answer settles its call before the next turn, which sends the calls that follow it", async () => {
  const cluster = new ScriptedCluster();
  cluster.open();
  const first = cluster.put("a", "1");
  for (const answer of cluster.choose(...cluster.turn())) cluster.session.post(leader, answer);
  await first;
  void cluster.put("b", "2");
  expect(requests(cluster.turn()).map(({ sequence }) => sequence)).toEqual([3]);
});

test("calls made before the paths are open are sent when they are", async () => {
  const cluster = new ScriptedCluster({ started: false });
  const put = cluster.put("a", "1");
  expect(cluster.turn()).toEqual([]);
  cluster.session.start();
  expect(cluster.wakes).toBe(1);
  const opening = cluster.turn();
  const sent = cluster.answer(...cluster.choose(...opening));
  cluster.answer(...cluster.choose(...sent));
  await put;
});

test("a repeated request is a copy, because roles may still refer to the bytes that were sent first", async () => {
  const cluster = new ScriptedCluster({ access: { ...leaderAccess([1, 2, 3]), reads: "logged" } });
  cluster.open();
  const value = "x".repeat(5000);
  const puts = [cluster.put("a", value)];
  const first = cluster.turn();
  puts.push(cluster.put("b", value));
  const [sent] = cluster.turn();
  if (sent?.message.kind !== "Request") throw new Error("no request was sent");
  const { command } = sent.message;
  const before = command.slice();
  cluster.answer(...cluster.choose(...first));
  const again = cluster.wait(1000);
  // The second request acknowledges the answer to the first one.
  expect(requests([sent, ...again]).map(({ acknowledged }) => acknowledged)).toEqual([2, 3]);
  expect(command).toEqual(before);
  cluster.answer(...cluster.choose(...again));
  await Promise.all(puts);
});

test("a large request waits longer before it is repeated, and each time longer", () => {
  const cluster = new ScriptedCluster({ access: { ...leaderAccess([1, 2, 3]), reads: "logged" } });
  cluster.open();
  void cluster.put("a", "x".repeat(64 * 1024));
  expect(cluster.turn()).toHaveLength(1);
  expect([300, 100, 400, 400].map((ms) => requests(cluster.wait(ms)).length)).toEqual([0, 1, 0, 1]);
});

test("a read is not repeated while a large answer arrives slowly", () => {
  let isReceiving = true;
  const asked: unknown[] = [];
  const access = { ...leaderAccess([1, 2, 3]), isReceiving: () => isReceiving };
  const cluster = new ScriptedCluster({ access, askReplica: (_, message) => void asked.push(message) });
  void cluster.get("a");
  void cluster.session.query((writer) => encodeGet(writer, "a"), readValue, { staleMs: 500 });
  expect([cluster.turn().length, cluster.wait(2000).length, asked.length]).toEqual([1, 0, 1]);
  isReceiving = false;
  expect(cluster.wait(10)).toHaveLength(2);
});

test("the connection learns how late a read is, so that it can limit the time for which it delays the repetition", () => {
  const access = { ...leaderAccess([1, 2, 3]), isReceiving: (lateMs = 0) => lateMs < 200 };
  const cluster = new ScriptedCluster({ access });
  void cluster.get("a");
  expect([cluster.turn(), cluster.wait(400), cluster.wait(100)].map(({ length }) => length)).toEqual([1, 0, 1]);
});

test("an unanswered request is repeated less and less often, because the cluster may only be slow", () => {
  const cluster = new ScriptedCluster();
  cluster.open();
  void cluster.put("a", "1");
  cluster.turn();
  const repeatedAfter: number[] = [];
  for (let ms = 50; ms <= 4000; ms += 50) if (cluster.wait(50).length > 0) repeatedAfter.push(ms);
  expect(repeatedAfter).toEqual([250, 750, 1750, 2750, 3750]);
});

test("each turn sends one batch, a limited number is under way, and they stay in order", async () => {
  const cluster = new ScriptedCluster();
  cluster.open();
  const puts: Promise<void>[] = [];
  for (let i = 1; i <= 6; i++) {
    puts.push(cluster.put("k", String(i)));
    cluster.turn();
  }
  expect(requests(cluster.sent).map(({ sequence }) => sequence)).toEqual([2, 3, 4, 5]);
  const rest = cluster.answer(...cluster.choose(...cluster.sent.slice(0, 1)));
  // Calls that had to wait are sent together.
  expect(requests(rest)).toEqual([{ session: 1, sequence: 6, acknowledged: 3, count: 2, replyTo: 1 }]);
  cluster.answer(...cluster.choose(...cluster.sent.slice(1)));
  await Promise.all(puts);
  const get = cluster.get("k");
  cluster.answer(...cluster.choose(...cluster.turn()));
  expect(await get).toBe("6");
});

test("queries need no session, and are answered separately from commands", async () => {
  const cluster = new ScriptedCluster();
  const gets = [cluster.get("a"), cluster.get("b")];
  const sent = cluster.turn();
  expect(sent.map(({ message }) => message.kind)).toEqual(["Read"]);
  cluster.answer(...cluster.choose(...sent));
  expect(await Promise.all(gets)).toEqual([undefined, undefined]);
});

test("unanswered requests are repeated in order, at the next proposer and another learner", () => {
  const cluster = new ScriptedCluster({ random: () => 0 });
  cluster.open();
  void cluster.put("a", "1");
  cluster.turn();
  void cluster.put("b", "2");
  void cluster.get("a");
  cluster.turn();
  expect(nodesOf(cluster.sent)).toEqual([1, 1, 1]);
  expect(cluster.wait(240)).toEqual([]);
  const again = cluster.wait(20);
  expect(requests(again).map(({ sequence, replyTo }) => [sequence, replyTo])).toEqual([
    [2, 2],
    [3, 2],
  ]);
  expect(nodesOf(again)).toEqual([2, 2, 2]);
});

test("a request that arrives twice runs once, and the replica repeats its answer", async () => {
  const cluster = new ScriptedCluster();
  cluster.open();
  const append = cluster.session.command((writer) => encodePut(writer, "a", "1"), readOk);
  const first = cluster.turn();
  cluster.choose(...first);
  const second = cluster.wait(300);
  const answers = cluster.choose(...second);
  expect(answers).toHaveLength(1);
  cluster.answer(...answers, ...answers);
  await append;
  expect(cluster.session.outstanding).toBe(0);
});

test("the opening of a session is also repeated, and its second answer is ignored", async () => {
  const cluster = new ScriptedCluster();
  const put = cluster.put("a", "1");
  const first = cluster.turn();
  const second = cluster.wait(300);
  expect(nodesOf(second)).toEqual([2]);
  const answers = cluster.choose(...first, ...second);
  expect(answers).toHaveLength(2);
  const sent = cluster.answer(...answers);
  expect(requests(sent).map(({ session }) => session)).toEqual([1]);
  cluster.answer(...cluster.choose(...sent));
  await put;
});

test("requests that arrived out of order are repeated together with the earlier ones", async () => {
  const cluster = new ScriptedCluster();
  cluster.open();
  const puts = [cluster.put("a", "1")];
  const first = cluster.turn();
  puts.push(cluster.put("a", "2"));
  const second = cluster.turn();
  const [outOfOrder] = cluster.choose(...second);
  expect(outOfOrder).toBeDefined();
  cluster.answer(...(outOfOrder === undefined ? [] : [outOfOrder]));
  // This is earlier than the repetition of unanswered requests.
  const again = cluster.wait(50);
  expect(requests(again).map(({ sequence }) => sequence)).toEqual([2, 3]);
  cluster.answer(...cluster.choose(...first, ...again));
  await Promise.all(puts);
});

test("when a session expires, its requests fail, and waiting calls use a new session", async () => {
  const cluster = new ScriptedCluster();
  cluster.open();
  cluster.crowd(limits.sessions);
  const lost = cluster.put("a", "1");
  const sent = cluster.turn();
  const kept: Promise<void>[] = [];
  for (let i = 0; i < 3; i++) {
    kept.push(cluster.put("b", String(i)));
    cluster.turn();
  }
  const waiting = cluster.put("c", "1");
  cluster.turn();
  const opening = cluster.answer(...cluster.choose(...sent));
  expect(await outcome(lost)).toBeInstanceOf(SessionExpired);
  for (const one of kept) expect(await outcome(one)).toBeInstanceOf(SessionExpired);
  const again = cluster.answer(...cluster.choose(...opening));
  expect(requests(again)).toMatchObject([{ sequence: 1, acknowledged: 1, count: 1 }]);
  expect(requests(again)[0]?.session).toBeGreaterThan(1);
  cluster.answer(...cluster.choose(...again));
  await waiting;
});

test("a late answer to the old session does not end the new one", async () => {
  const cluster = new ScriptedCluster();
  cluster.open();
  cluster.crowd(limits.sessions);
  const lost = cluster.put("a", "1");
  const sent = cluster.turn();
  const waiting = cluster.put("c", "1");
  const answers = cluster.choose(...sent);
  const opening = cluster.answer(...answers);
  expect(await outcome(lost)).toBeInstanceOf(SessionExpired);
  const again = cluster.answer(...cluster.choose(...opening), ...answers);
  cluster.answer(...answers, ...cluster.choose(...again));
  await waiting;
});

test("a client that was idle for a minute can write, although the replicas have forgotten its session", async () => {
  const cluster = new ScriptedCluster();
  cluster.open();
  cluster.crowd(limits.sessions);
  cluster.wait(60_000);
  const put = cluster.put("a", "1");
  for (let sent = cluster.turn(); sent.length > 0;) sent = cluster.answer(...cluster.choose(...sent));
  await put;
});

test("a client with a cancelled request keeps its session, so that the request never runs after a later one", async () => {
  const cluster = new ScriptedCluster();
  cluster.open();
  const lost = cluster.put("a", "lost", { deadlineMs: 100 });
  const late = cluster.turn();
  const failed = outcome(lost);
  cluster.wait(60_000);
  expect(await failed).toHaveProperty("_tag", "Timeout");
  const kept = cluster.put("a", "kept");
  const sent = cluster.turn();
  expect(requests(sent)).toMatchObject([{ session: 1, sequence: 3, acknowledged: 3 }]);
  cluster.answer(...cluster.choose(...sent));
  await kept;
  expect(cluster.choose(...late)).toEqual([]);
});

test("a client keeps its session while a request is under way, so the request runs once", async () => {
  const cluster = new ScriptedCluster();
  cluster.open();
  const first = cluster.put("a", "1", { deadlineMs: Infinity });
  cluster.choose(...cluster.turn());
  const second = cluster.put("b", "2");
  cluster.answer(...cluster.choose(...cluster.turn()));
  await second;
  const again = cluster.wait(60_000);
  const third = cluster.put("c", "3");
  const sent = cluster.turn();
  expect(requests([...again, ...sent])).toMatchObject([
    { session: 1, sequence: 2 },
    { session: 1, sequence: 4, acknowledged: 2 },
  ]);
  cluster.answer(...cluster.choose(...again, ...sent));
  await Promise.all([first, third]);
});

test("a later request acknowledges past a cancelled one, which then never runs", async () => {
  const cluster = new ScriptedCluster();
  cluster.open();
  const lost = cluster.put("a", "lost", { deadlineMs: 100 });
  const late = cluster.turn();
  const kept = cluster.put("a", "kept");
  cluster.turn();
  const failed = outcome(lost);
  cluster.wait(120);
  expect(await failed).toHaveProperty("_tag", "Timeout");
  const again = cluster.wait(200);
  expect(requests(again)).toMatchObject([{ sequence: 3, acknowledged: 3 }]);
  cluster.answer(...cluster.choose(...again));
  await kept;
  // The lost request arrives at last.
  expect(cluster.choose(...late)).toEqual([]);
  const get = cluster.get("a");
  cluster.answer(...cluster.choose(...cluster.turn()));
  expect(await get).toBe("kept");
});

test.each([
  ["no bytes", new Uint8Array(0)],
  ["an unknown kind", Uint8Array.of(200, 1, 2, 3)],
  ["a reply cut short", Uint8Array.of(1, 0, 0, 0)],
])("a reply of %s is counted and taken for lost", async (_name, reply) => {
  const cluster = new ScriptedCluster();
  cluster.open();
  const put = cluster.put("a", "1");
  const sent = cluster.turn();
  expect(() => cluster.answer({ kind: "Response", reply })).not.toThrow();
  expect(cluster.session.counters.malformedReplies).toBe(1);
  expect(await outcome(put)).toBe("pending");
  cluster.answer(...cluster.choose(...sent));
  await put;
});

test("a reply that the codec cannot read fails only its own call", async () => {
  const cluster = new ScriptedCluster();
  cluster.open();
  const wrong = cluster.session.command((writer) => encodePut(writer, "a", "1"), readInteger);
  const right = cluster.put("b", "2");
  cluster.answer(...cluster.choose(...cluster.turn()));
  await right;
  expect(await outcome(wrong)).toBeInstanceOf(UnreadableReply);
});

test("a command that the state machine refuses fails with the reason", async () => {
  const cluster = new ScriptedCluster();
  cluster.open();
  const unknown = cluster.session.command((writer) => writer.u8(250), readOk);
  cluster.answer(...cluster.choose(...cluster.turn()));
  const failure = await outcome(unknown);
  expect(failure).toBeInstanceOf(CommandRefused);
  expect(failure).toHaveProperty("message", expect.stringContaining("kind"));
});

test("a command that is too large is rejected, and does not affect its batch", async () => {
  const cluster = new ScriptedCluster();
  cluster.open();
  const before = cluster.put("a", "1");
  const largeKey = cluster.put("k".repeat(limits.largeStoredBytes + 1), "v");
  const largeValue = cluster.put("k", "v".repeat(limits.largeStoredBytes + 1));
  const after = cluster.put("b", "2");
  expect(cluster.session.outstanding).toBe(2);
  for (const one of [largeKey, largeValue]) expect(await outcome(one)).toBeInstanceOf(LimitError);
  const sent = cluster.turn();
  expect(requests(sent)).toMatchObject([{ count: 2 }]);
  cluster.answer(...cluster.choose(...sent));
  await Promise.all([before, after]);
  expect(cluster.ticking).toBe(false);
});

test("if the first call is too large, nothing is sent", async () => {
  const cluster = new ScriptedCluster();
  expect(await outcome(cluster.put("k".repeat(limits.largeStoredBytes + 1), "v"))).toBeInstanceOf(LimitError);
  expect(cluster.ticking).toBe(false);
  expect(cluster.turn()).toEqual([]);
  expect(await outcome(cluster.get("k".repeat(limits.largeStoredBytes + 1)))).toBeInstanceOf(LimitError);
  expect(cluster.turn()).toEqual([]);
});

test("a command that is too large for any request is refused at once", async () => {
  const cluster = new ScriptedCluster();
  cluster.open();
  const bytes = new Uint8Array(limits.valueBytes);
  const large = cluster.session.command((writer) => writer.raw(bytes), readOk);
  expect(await outcome(large)).toMatchObject({ name: "LimitError", limit: "valueBytes" });
  expect(cluster.turn()).toEqual([]);
});

test("a command that does not fit into the present request begins another one", () => {
  const cluster = new ScriptedCluster();
  cluster.open();
  void cluster.put("small", "v".repeat(1000));
  const bytes = new Uint8Array(limits.valueBytes - 100);
  void cluster.session.command((writer) => writer.raw(bytes), readOk);
  void cluster.put("small", "2");
  const sent = cluster.turn();
  expect(requests(sent).map(({ count }) => count)).toEqual([1, 2]);
  for (const { message } of sent) {
    if (message.kind === "Request") expect(message.command.length).toBeLessThanOrEqual(limits.valueBytes);
  }
});

test("commands with long values travel together, because each request costs the nodes as much as many of them", async () => {
  const cluster = new ScriptedCluster();
  cluster.open();
  const values = Array.from({ length: 20 }, (_, index) => String(index % 10).repeat(64 * 1024));
  const puts = values.map((value, index) => cluster.put(`key-${index}`, value));
  const sent = cluster.turn();
  // A request has at most 1 MiB.
  expect(requests(sent).map(({ count }) => count)).toEqual([15, 5]);
  cluster.answer(...cluster.choose(...sent));
  await Promise.all(puts);
});

test("closing the session fails all waiting calls once, and all later ones", async () => {
  const cluster = new ScriptedCluster();
  cluster.open();
  const sent = cluster.put("a", "1");
  cluster.turn();
  const get = cluster.get("a");
  cluster.turn();
  const waiting = cluster.put("b", "2");
  cluster.session.close();
  cluster.session.close();
  for (const one of [sent, get, waiting, cluster.put("c", "3"), cluster.get("c")]) {
    expect(await outcome(one)).toBeInstanceOf(Closed);
  }
});

test("ticks are requested only while a call waits", async () => {
  const cluster = new ScriptedCluster();
  expect(cluster.ticking).toBe(false);
  const put = cluster.put("a", "1");
  const get = cluster.get("a");
  const [open, read] = cluster.turn();
  expect(cluster.ticking).toBe(true);
  cluster.answer(
    ...cluster.choose(...(read === undefined ? [] : [read])),
    ...cluster.choose(...(open === undefined ? [] : [open])),
  );
  expect(cluster.ticking).toBe(true);
  cluster.answer(...cluster.choose(...cluster.sent.slice(2)));
  await Promise.all([put, get]);
  expect(cluster.ticking).toBe(false);
});
