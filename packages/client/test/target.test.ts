import { addressOf, leaderAccess, nodeOf } from "@synod/protocol";
import { expect, test } from "vitest";
import { Target } from "../src/session/target.ts";
import { nodesOf, ScriptedCluster, ticketOf } from "./scripted-cluster.ts";

/** Numbers in [0, 1), the same in each run. */
function newRandom(): () => number {
  let state = 1;
  return () => (state = (state * 16_807) % 2_147_483_647) / 2_147_483_647;
}

test.each([
  { nodes: 3, leader: 3, up: [2, 3] },
  { nodes: 3, leader: 1, up: [1, 2] },
  { nodes: 5, leader: 2, up: [2, 3, 5] },
  { nodes: 5, leader: 1, up: [1] },
])("a client of $nodes nodes finds leader $leader with a learner beside it, of nodes $up", ({ nodes, leader, up }) => {
  const all = Array.from({ length: nodes }, (_, index) => index + 1);
  const target = new Target(leaderAccess(all), newRandom());
  let now = 0;
  let tries = 0;
  for (; tries < 200; tries++) {
    const asked = nodeOf(target.proposer);
    if (asked === leader && up.includes(target.learner)) break;
    // A running node that does not lead redirects at once.
    if (up.includes(asked) && asked !== leader) target.follow(leader, now);
    else target.unanswered(now);
    now += 250;
  }
  expect(tries).toBeLessThan(100);
});

test.each([2, 3, 5])(
  "while %i nodes name a silent leader, a client asks the next one together with its learner",
  (nodes) => {
    const target = new Target(leaderAccess([1, 2, 3, 4, 5].slice(0, nodes)), newRandom());
    for (let times = 1; times <= 12; times++) {
      target.follow(1, 1000 * times);
      target.unanswered(1000 * times, target.learner, times);
      expect([nodeOf(target.proposer), target.learner]).toEqual([2, 2]);
    }
  },
);

test("after a redirect, a client that has waited long soon mixes the roles of two nodes", () => {
  const target = new Target(leaderAccess([1, 2]), newRandom());
  target.follow(1, 0);
  for (const times of [3, 4]) target.unanswered(1000 * times, target.learner, times);
  expect(target.learner).not.toBe(nodeOf(target.proposer));
});

test("a client of two nodes finds the one that is left, even if that one redirects it to the dead node", () => {
  const target = new Target(leaderAccess([1, 2]), newRandom());
  let now = 0;
  const wait = (): void => target.unanswered((now += 250));
  target.follow(2, now);
  wait();
  // Node 1 does not know yet that node 2 is down.
  target.follow(2, now);
  wait();
  expect([nodeOf(target.proposer), target.learner]).toEqual([1, 1]);
});

test("a client of two nodes tries each pair of a proposer and a learner within six attempts", () => {
  const target = new Target(leaderAccess([1, 2]), newRandom());
  const pairs = [1, 2, 3, 4, 5, 6].map((times) => {
    target.unanswered(250 * times, target.learner, times);
    return `${nodeOf(target.proposer)}${target.learner}`;
  });
  expect(new Set(pairs)).toEqual(new Set(["11", "12", "21", "22"]));
});

test("after a request without an answer, the learner beside the leader is asked again, and less often if it stays silent", () => {
  const target = new Target(leaderAccess([1, 2, 3]), newRandom());
  target.follow(2, 0);
  let now = 0;
  /** How long the client takes its answers from another learner after the one of node 2 was silent. */
  const awayMs = (): number => {
    const since = now;
    target.unanswered(now);
    target.follow(2, now);
    expect(target.learner).not.toBe(2);
    while (target.learner !== 2) target.tick((now += 100));
    return now - since;
  };
  expect([awayMs(), awayMs(), awayMs()]).toEqual([1000, 2000, 4000]);
  now += 60_000;
  expect(awayMs()).toBe(1000);
});

test("a learner that refuses several requests at once is asked less and less often", () => {
  const target = new Target(leaderAccess([1, 2, 3]), newRandom());
  const away: number[] = [];
  for (let now = 0; away.length < 3;) {
    const since = now;
    for (let request = 0; request < 4; request++) target.avoid(1, (now += 1));
    while (target.learner !== 1) target.tick((now += 1));
    away.push(now - since);
  }
  expect(away).toEqual([1001, 2001, 4001]);
});

test("only reachable nodes are asked, even if most nodes have left", () => {
  const access = { ...leaderAccess([2, 6, 1, 3, 4, 5, 7, 8, 9]), reachable: [2, 6] };
  const target = new Target(access, newRandom());
  for (let now = 0; now < 5000; now += 250) {
    target.unanswered(now);
    expect(access.reachable).toContain(nodeOf(target.proposer));
    expect(access.reachable).toContain(target.learner);
  }
});

test("if the leader is gone, the client asks the others at once, even while these still name that leader", async () => {
  const access = { ...leaderAccess([1, 2, 3]), reachable: [1, 2, 3] };
  const cluster = new ScriptedCluster({ access });
  cluster.open();
  const put = cluster.put("a", "1");
  expect(nodesOf(cluster.turn())).toEqual([1]);
  access.reachable = [2, 3];
  cluster.wait(10);
  const [asked] = cluster.wait(40);
  expect(access.reachable).toContain(nodeOf(asked?.to ?? 0));
  expect(cluster.answer({ kind: "Redirect", sequence: ticketOf(asked), leader: 1 })).toEqual([]);
  const again = cluster.wait(40);
  expect(nodesOf(again)).not.toEqual([nodeOf(asked?.to ?? 0)]);
  cluster.answer(...cluster.choose(...again));
  await put;
});

test("silence counts against the learner that was asked, even if the client has just returned to the leader's learner", () => {
  const target = new Target(leaderAccess([1, 2, 3]), newRandom());
  target.unanswered(0);
  target.follow(1, 0);
  const asked = target.learner;
  target.tick(1000);
  target.unanswered(1010, asked);
  target.follow(1, 1011);
  expect([asked === 1, target.learner]).toEqual([false, 1]);
});

test.for([2, 3])("after the leader's node has failed, the third attempt reaches the new leader %d", (leader) => {
  for (const draw of [0, 0.99]) {
    const target = new Target(leaderAccess([1, 2, 3]), () => draw);
    target.unanswered(250, 1, 1);
    // The election is not over yet.
    target.follow(1, 250);
    target.unanswered(750, target.learner, 2);
    if (target.proposer !== addressOf("proposer", leader)) target.follow(leader, 750);
    expect([target.proposer, target.learner]).toEqual([addressOf("proposer", leader), leader]);
  }
});

test("a client finds the only learner that works, even if each attempt is redirected to the leader", () => {
  const target = new Target(leaderAccess([1, 2, 3]), newRandom());
  for (let times = 1; times <= 20 && target.learner !== 3; times++) {
    target.unanswered(500 * times, target.learner, times);
    target.follow(1, 500 * times);
  }
  expect(target.learner).toBe(3);
});

test("reads of any age leave a named replica that has halted", () => {
  const target = new Target(leaderAccess([1, 2, 3]), newRandom(), undefined, 2);
  target.avoid(2, 0);
  expect([target.anyAgeReplica(1) === 2, target.anyAgeReplica(10_000)]).toEqual([false, 2]);
});

test.for([1, 2, 3])("after late answers of learner %d and of another, the leader's one is asked again", (first) => {
  const target = new Target(leaderAccess([1, 2, 3]), newRandom());
  target.unanswered(0, 1, 1);
  target.unanswered(250, first, 2);
  for (const node of [first, 2]) target.answeredLate(addressOf("proposer", 1), node);
  expect(target.learner).toBe(2);
  target.tick(5000);
  expect(target.learner).toBe(1);
});

test("a client stays for a while with the learner that has answered in place of the leader's one", () => {
  const target = new Target(leaderAccess([1, 2, 3]), newRandom());
  target.unanswered(0, 1, 1);
  target.unanswered(250, 2, 2);
  target.answeredLate(addressOf("proposer", 1), 2);
  target.tick(1000);
  expect(target.learner).toBe(2);
});

test("a redirect leads to the leader's learner again once that one has answered late", () => {
  const target = new Target(leaderAccess([1, 2, 3]), newRandom());
  target.follow(1, 0);
  target.unanswered(250);
  target.answeredLate(addressOf("proposer", 1), 1);
  target.follow(1, 300);
  expect(target.learner).toBe(1);
});

test.each([
  ["a node names itself", () => 2],
  ["two nodes name each other", (node: number) => (node === 1 ? 2 : 1)],
])("reads do not multiply while %s as leader", async (_, leaderAt) => {
  const cluster = new ScriptedCluster();
  const reads = ["a", "b", "c", "d"].map((key) => {
    const read = cluster.get(key);
    cluster.turn();
    return read;
  });
  // Each message is redirected, and no time passes.
  for (let index = 0; index < Math.min(cluster.sent.length, 1000); index++) {
    const { to = 0, message } = cluster.sent[index] ?? {};
    if (message?.kind !== "Read") continue;
    cluster.session.post(to, { kind: "Redirect", sequence: message.sequence, leader: leaderAt(nodeOf(to)) });
    cluster.turn();
  }
  expect(cluster.sent.length).toBeLessThanOrEqual(5 * reads.length);
  cluster.answer(...cluster.choose(...cluster.wait(250)));
  expect(await Promise.all(reads)).toEqual(reads.map(() => undefined));
});
