/** A client sends reads without queries in place of copies of a large request. */
import { leaderAccess, limits } from "@synod/protocol";
import { expect, test } from "vitest";
import { nodesOf, requests, ScriptedCluster, ticketOf, type Sent } from "./scripted-cluster.ts";

const large = "x".repeat(256);
const named = (sent: readonly Sent[]) => sent.map(({ message }, at) => `${message.kind} to ${nodesOf(sent)[at]}`);

/** A cluster whose leader, node 1, has got a large request and has not answered it. */
function withRequest() {
  const cluster = new ScriptedCluster();
  cluster.open();
  const put = cluster.put("a", large);
  const sent = cluster.turn();
  const serve = (asked: readonly Sent[]) => cluster.answer(...cluster.choose(...asked));
  const redirect = ([asked]: readonly Sent[], leader: number) =>
    cluster.answer({ kind: "Redirect", sequence: ticketOf(asked), leader });
  return { cluster, put, sent, serve, redirect };
}

test.each([
  { leader: 1, next: "Read to 1" },
  { leader: 3, next: "Request to 3" },
])(
  "the empty read of a late request looks for the leader; if it is node $leader, a $next follows",
  ({ leader, next }) => {
    const { cluster, redirect } = withRequest();
    const read = cluster.wait(300);
    expect(named(read)).toEqual(["Read to 2"]);
    expect(named(redirect(read, leader))).toEqual([next]);
  },
);

test("a lost request is sent again after two empty reads were answered, one after the other", async () => {
  const { cluster, put, serve, redirect } = withRequest();
  const first = [...redirect(cluster.wait(300), 1), ...cluster.wait(1000)];
  const second = serve(first);
  expect([named(first), named(second)]).toEqual([["Read to 1", "Read to 2"], ["Read to 2"]]);
  const again = serve(second);
  expect(requests(again)).toMatchObject([{ sequence: 2, count: 1 }]);
  // These answers say nothing about the new attempt.
  expect(serve([...first, ...second])).toEqual([]);
  serve(again);
  await put;
});

test("a slow request is sent once, and its leader and learner get the next one", async () => {
  const { cluster, put, sent, serve } = withRequest();
  const read = cluster.wait(300);
  expect(serve([...sent, ...read])).toEqual([]);
  await put;
  void cluster.put("b", "2");
  const next = cluster.turn();
  expect([named(next), requests(next)]).toMatchObject([["Request to 1"], [{ sequence: 3, replyTo: 1 }]]);
});

test("a redirect that arrives after the client has returned to the leader causes no further attempt", () => {
  const { cluster, sent, serve, redirect } = withRequest();
  void cluster.put("b", large);
  cluster.turn();
  const reads = cluster.wait(300);
  serve(sent);
  expect([...redirect(reads.slice(1), 1), ...cluster.wait(100)]).toEqual([]);
});

test("during an election only empty reads are sent, and the first answer brings the request", () => {
  const { cluster, sent, serve, redirect } = withRequest();
  redirect(sent, 0);
  const first = cluster.wait(50);
  redirect(first, 0);
  const second = cluster.wait(50);
  expect(named([...first, ...second, ...serve(second)])).toEqual(["Read to 2", "Read to 3", "Request to 3"]);
});

test("a leader with a full queue gets the request again without an empty read, so the error names the overload", async () => {
  const { cluster, put, sent } = withRequest();
  const failure = put.catch((error: unknown) => error);
  for (let last = sent; last.length > 0; last = cluster.wait(200)) {
    expect(named(last)).toEqual(["Request to 1"]);
    cluster.answer({ kind: "Overloaded", sequence: ticketOf(last[0]) });
  }
  expect(await failure).toHaveProperty("_tag", "Overloaded");
});

test("the refusal of a request counts even if it arrives after an empty read was sent", () => {
  const { cluster, sent } = withRequest();
  cluster.wait(300);
  cluster.answer({ kind: "Overloaded", sequence: ticketOf(sent[0]) });
  expect(requests(cluster.wait(50))).toHaveLength(1);
});

test("the first empty read for the largest value is sent as early as any other", () => {
  const cluster = new ScriptedCluster({ access: { ...leaderAccess([1, 2, 3]), requestBytes: limits.largeValueBytes } });
  cluster.open();
  void cluster.session.command(
    (writer) => writer.raw(new Uint8Array(limits.largeStoredBytes)),
    () => undefined,
  );
  expect(named(cluster.turn())).toEqual(["Request to 1"]);
  expect([named(cluster.wait(240)), named(cluster.wait(10))]).toEqual([[], ["Read to 2"]]);
});

test.each([
  { leader: 1, next: ["Read to 1"] },
  { leader: 3, next: ["Request to 3", "Read to 3"] },
])("a late read looks for the leader without a large request; node $leader then gets $next", ({ leader, next }) => {
  const cluster = new ScriptedCluster();
  cluster.open();
  void cluster.get("a");
  cluster.turn();
  cluster.wait(100);
  void cluster.put("a", large);
  cluster.turn();
  const asked = cluster.wait(200);
  expect(named(asked)).toEqual(["Read to 2"]);
  expect(named(cluster.answer({ kind: "Redirect", sequence: ticketOf(asked[0]), leader }))).toEqual(next);
});

test("requests that arrived too early are sent again without an empty read", () => {
  const { cluster, serve } = withRequest();
  void cluster.put("b", large);
  serve(cluster.turn());
  expect(requests(cluster.wait(50))).toMatchObject([{ sequence: 2 }, { sequence: 3 }]);
});

test("a learner that has answered a late request is trusted again", async () => {
  const { cluster, put, sent, serve, redirect } = withRequest();
  cluster.wait(300);
  serve(sent);
  await put;
  void cluster.put("b", "2");
  expect(requests(redirect(redirect(cluster.turn(), 2), 1))).toMatchObject([{ replyTo: 1 }]);
});

test("a refused read is repeated without the request that is on its way", () => {
  const { cluster } = withRequest();
  void cluster.get("a");
  cluster.answer({ kind: "Overloaded", sequence: ticketOf(cluster.turn()[0]) });
  expect(named(cluster.wait(50))).toEqual(["Read to 1"]);
});
