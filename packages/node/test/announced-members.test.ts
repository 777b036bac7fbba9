import { ChangeRefused, Overloaded, type RemoteCluster } from "@synod/client";
import type { MemberView } from "@synod/etcd";
import { peerNames, type SectionCall } from "@synod/node-state/internal";
import { expect, test } from "vitest";
import { AnnouncedMembers } from "../src/etcd/announced-members.ts";

const nodes = [1, 2, 3];
const urlsOf = (node: number) => [`http://10.0.0.${node}:2380`];
const memberOf = (node: number) => ({ key: String(node), node }) as MemberView;

/** The members of a running cluster, the third of which began as a learner. `remove` is the leader's answer to the removal of a node. */
function membersWith(
  remove?: (node: number) => Promise<unknown>,
  voters = nodes,
  storeAddresses = async () => undefined,
  add?: (node: number) => Promise<unknown>,
  failingCalls: object = {},
): AnnouncedMembers {
  const state = peerNames.initial();
  const calls = { ...peerNames.commands, ...peerNames.queries };
  const call = async ({ name, input }: SectionCall) =>
    (Reflect.get(failingCalls, name) ?? Reflect.get(calls, name).bind(undefined, state))(input);
  const cluster = { machineClient: () => ({ command: call, query: call }), add, remove } as unknown as RemoteCluster;
  const first = nodes.map((id) => ({ id, nodes: [id], peerUrls: urlsOf(id), needsPromotion: id === 3 }));
  const report = () => ({ status: { membership: 0, members: voters.join(), delivered: 1 } });
  const status = async () => ({ roles: nodes.map((node) => ({ node, running: true, report: report() })) });
  return new AnnouncedMembers(cluster, { cluster: "one", first, id: 1 } as never, status as never, storeAddresses);
}

const keysOf = async (members: AnnouncedMembers) => (await members.members(true)).map(({ key }) => key);

test("a member stays listed if the leader refuses to remove its node", async () => {
  const members = membersWith(async (node) => {
    if (node === 3) throw new Error("too few of the new members answer");
  });
  await expect(members.remove(memberOf(3))).rejects.toThrow("too few");
  await members.remove(memberOf(2));
  expect(await keysOf(members)).toEqual(["1", "3"]);
});

test("a promoted member does not become a learner again if its removal is interrupted", async () => {
  const voters = [...nodes];
  const members = membersWith(() => Promise.reject(new Error(`node ${voters.pop()} is removed`)), voters);
  await expect(members.remove(memberOf(3))).rejects.toThrow("node 3 is removed");
  expect(await members.members(true)).toMatchObject(nodes.map(() => ({ isLearner: false })));
});

test("the node of a member that does not vote yet is removed, too, because it may be joining", async () => {
  const removed: number[] = [];
  const members = membersWith(async (node) => removed.push(node), [1, 2]);
  await members.remove(memberOf(3));
  expect([removed, await keysOf(members)]).toEqual([[3], ["1", "2"]]);
});

test("a learner that is removed during its promotion does not keep its vote", async () => {
  const voters = new Set([1, 2]);
  const add = (node: number) => members.remove(memberOf(node)).then(() => voters.add(node));
  const members: AnnouncedMembers = membersWith(async (node) => voters.delete(node), [1, 2], undefined, add);
  await expect(members.promote(memberOf(3))).rejects.toThrow("member not found");
  expect([...voters]).toEqual([1, 2]);
});

test("of learners that are added at the same time, only the first one stays", async () => {
  const members = membersWith();
  const adding = [4, 5, 6].map((node) => members.add(urlsOf(node), true).catch(({ message }) => message));
  const refusal = "etcdserver: too many learner members in cluster";
  expect(await Promise.all(adding)).toEqual(["4", refusal, refusal]);
  expect(await keysOf(members)).toEqual(["1", "2", "3", "4"]);
});

test("each change stores the addresses before its answer, unless a member removes itself", async () => {
  const members = membersWith(
    async () => undefined,
    nodes,
    () => Promise.reject(new Error("it has stored them")),
  );
  await members.remove(memberOf(1));
  await expect(members.update(memberOf(2), urlsOf(5))).rejects.toThrow("it has stored them");
  await expect(members.add(urlsOf(4), false)).rejects.toThrow("it has stored them");
  await expect(members.remove(memberOf(2))).rejects.toThrow("it has stored them");
});

test("a removal is not reported as refused after the member has left the list", async () => {
  const members = membersWith(
    () => Promise.reject(new ChangeRefused({ reason: "another change is under way" })),
    [1, 2],
  );
  await expect(members.remove(memberOf(3))).rejects.toThrow("etcdserver: request timed out");
  expect(await keysOf(members)).toEqual(["1", "2"]);
});

test("a promotion is not reported as refused after the learner has got its vote", async () => {
  const refuse = () => Promise.reject(new ChangeRefused({ reason: "another change is under way" }));
  const add = (node: number) => members.remove(memberOf(node)).catch(() => undefined);
  const members: AnnouncedMembers = membersWith(refuse, [1, 2], undefined, add);
  await expect(members.promote(memberOf(3))).rejects.toThrow("etcdserver: request timed out");
});

test.each<[string, string, (members: AnnouncedMembers) => Promise<unknown>]>([
  ["promote", "announced", (members) => members.promote(memberOf(3))],
  ["remove", "withdraw", (members) => members.remove(memberOf(2))],
  ["add", "withdraw", (members) => Promise.all([4, 5].map((node) => members.add(urlsOf(node), true)))],
])("%s reports an unknown outcome if its later call %s is not sent", async (_, call, change) => {
  const done = async () => undefined;
  const overloaded = () => Promise.reject(new Overloaded({ message: "overloaded", mayTakeEffect: false }));
  const members = membersWith(done, nodes, done, done, { [call]: overloaded });
  await expect(change(members)).rejects.toThrow("etcdserver: request timed out");
});

test("the removal of a learner reports that nothing has changed if its first call is not sent", async () => {
  const overloaded = new Overloaded({ message: "overloaded", mayTakeEffect: false });
  const members = membersWith(undefined, [1, 2], undefined, undefined, { withdraw: () => Promise.reject(overloaded) });
  await expect(members.remove(memberOf(3))).rejects.toBe(overloaded);
});

test("a late answer to an earlier read does not bring a removed member back", async () => {
  const listOf = (ids: number[]) => ids.map((id) => ({ id, nodes: [id] }));
  const late = Promise.withResolvers<unknown>();
  const answers = [late.promise, Promise.resolve(listOf([1, 3]))];
  const announced = () => answers.shift() ?? Promise.reject(new Error("no node answers"));
  const members = membersWith(undefined, nodes, undefined, undefined, { announced });
  const earlier = keysOf(members);
  expect(await keysOf(members)).toEqual(["1", "3"]);
  late.resolve(listOf(nodes));
  await earlier;
  expect(await keysOf(members)).toEqual(["1", "3"]);
});
