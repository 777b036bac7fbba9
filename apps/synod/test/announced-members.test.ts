import { peerNames } from "@synod/machines/internal";
import { expect, test } from "vitest";
import { AnnouncedMembers } from "../src/etcd/announced-members.ts";

const nodes = [1, 2, 3];
const urlsOf = (node) => [`http://10.0.0.${node}:2380`];

/** The servers of three running members, which share a log. `remove` is the leader's answer to the removal of a node. */
function serversOf(remove) {
  const state = peerNames.initial();
  const calls = Object.entries({ ...peerNames.commands, ...peerNames.queries });
  const log = Object.fromEntries(calls.map(([name, call]) => [name, async (input) => call(state, input)]));
  const first = nodes.map((id) => ({ id, nodes: [id], name: `m${id}`, peerUrls: urlsOf(id), needsPromotion: false }));
  const report = { status: { membership: 0, members: nodes.join() } };
  const roles = nodes.map((node) => ({ node, role: "proposer", running: true, report }));
  const cluster = { clientOf: () => log, remove };
  return nodes.map(() => new AnnouncedMembers(cluster, { cluster: "one", first }, async () => ({ roles })));
}

const keysAt = async (server) => (await server.members(true)).map(({ key }) => key);

test("a member stays listed if the leader refuses to remove its node", async () => {
  const [server] = serversOf(async (node) => {
    if (node === 3) throw new Error("too few of the new members answer");
  });
  await expect(server.remove({ key: "3", node: 3 })).rejects.toThrow("too few");
  await server.remove({ key: "2", node: 2 });
  expect(await keysAt(server)).toEqual(["1", "3"]);
});

test("of learners that are added at the same time, only the first one stays", async () => {
  const servers = serversOf();
  const added = await Promise.allSettled(servers.map((server, index) => server.add(urlsOf(4 + index), true)));
  const refusal = "etcdserver: too many learner members in cluster";
  expect(added.map(({ value, reason }) => value ?? reason.message)).toEqual(["4", refusal, refusal]);
  expect(await keysAt(servers[0])).toEqual(["1", "2", "3", "4"]);
});
