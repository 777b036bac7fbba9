/** All members must arrive at the same term, whichever candidates they have seen. */
import { clusterStatusOf, type RoleState } from "@synod/client/internal";
import type { RoleStatus } from "@synod/protocol";
import { expect, test } from "vitest";
import { clusterSource } from "../src/index.ts";

function roleOf(node: number, role: RoleState["role"], status: RoleStatus): RoleState {
  return { node, role, running: true, failure: undefined, report: { node, role, thread: 1, status } };
}

async function termOf(...roles: readonly RoleState[]): Promise<number> {
  const status = async () => clusterStatusOf(roles);
  return (await clusterSource({ name: "test", node: 1, members: () => [], status }).view()).term;
}

const candidate = [
  roleOf(3, "proposer", { state: "preparing", ballot: 100_003 }),
  roleOf(3, "acceptor", { ballot: 100_003 }),
];

test("the ballot of a candidate that does not lead is not the term", async () => {
  const leader = roleOf(1, "proposer", { state: "leading", ballot: 100_001 });
  const follower = roleOf(2, "proposer", { state: "following", ballot: 100_003 });
  expect(await termOf(leader, follower, ...candidate)).toBe(100_001);
});

test("during an election, the term is that of the last leader", async () => {
  expect(await termOf(roleOf(1, "learner", { ballot: 2 }), ...candidate)).toBe(2);
});

test("the other nodes are asked for the term only until this node has heard of a leader", async () => {
  const termWith = (ballot: number) =>
    clusterSource({
      ...{ name: "test", node: 1, members: () => [] },
      status: async () => clusterStatusOf([roleOf(2, "learner", { ballot: 7 })]),
      ownRoles: async () => [roleOf(1, "learner", { ballot })],
    }).term?.();
  expect([await termWith(0), await termWith(5)]).toEqual([7, 5]);
});

test("a member that stands for all nodes of a process has no failed role if one of them fails", async () => {
  const failed = { ...roleOf(1, "acceptor", { ballot: 0 }), running: false, failure: "EIO" };
  const seen = { name: "test", node: 1, members: () => [], status: async () => clusterStatusOf([failed]) };
  const views = [seen, { ...seen, memberOf: () => 1 }].map((each) => clusterSource(each).view());
  expect((await Promise.all(views)).map(({ failedRole }) => failedRole)).toEqual(["acceptor", undefined]);
});

test("a working view of derecho has a leader for clients of etcd, and a frozen one has none", async () => {
  const leaderWith = async (...states: readonly string[]): Promise<bigint> => {
    const status = async () =>
      clusterStatusOf(states.map((state, at) => roleOf(at + 1, "learner", { state, ballot: 0 })));
    return (await clusterSource({ name: "test", node: 1, members: () => [], status }).view()).leader;
  };
  const { memberId } = clusterSource({ name: "test", node: 2, members: () => [], status: () => expect.unreachable() });
  expect(await leaderWith("joining", "member", "member")).toBe(memberId);
  expect(await leaderWith("frozen", "frozen")).toBe(0n);
});

test("the applied index is never above the index, even if the leader's report is older", async () => {
  const roles = [roleOf(1, "learner", { delivered: 9 }), roleOf(2, "proposer", { state: "leading", commitPoint: 7 })];
  const seen = { name: "test", node: 1, members: () => [], status: async () => clusterStatusOf(roles) };
  expect(await clusterSource(seen).view()).toMatchObject({ index: 9, appliedIndex: 9 });
});
