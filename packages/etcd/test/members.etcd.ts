/**
 * Tests how clients of etcd change members and the leader. The cluster only records the requests.
 */
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { clusterSource, EtcdServer, type SeenMember } from "../src/index.ts";
import { etcdctl } from "./transcript.ts";
import { newNode } from "./beside-replica.ts";

const seen = (node: number): SeenMember => ({
  node,
  name: `node${node}`,
  peerUrls: [`https://10.0.0.${node}:4400`],
  clientUrls: [`http://10.0.0.${node}:2379`],
});
const asked: string[] = [];
const note = (what: string) => async (node: number) => void asked.push(`${what} ${node}`);

let server: EtcdServer;
let endpoint = "";
let ids: readonly string[] = [];
beforeAll(async () => {
  server = await EtcdServer.startOn(newNode().ownStore, {
    cluster: clusterSource({
      name: "test",
      node: 1,
      members: () => [seen(1), seen(2)],
      others: async () => [seen(3)],
      status: async () => ({
        leader: 1,
        roles: [
          { node: 2, role: "acceptor", running: false, failure: "log: ENOSPC: no space left", report: undefined },
        ],
        sentMessages: 0,
      }),
      administration: { add: note("add"), remove: note("remove"), transferLeadership: note("transfer") },
    }),
    host: "127.0.0.1",
    port: 0,
  });
  endpoint = `127.0.0.1:${server.port}`;
  ids = (await etcdctl(endpoint, "member list")).split("\n").map((line) => line.split(",")[0] ?? "");
});
afterAll(() => server.close());
beforeEach(() => void asked.splice(0));

test("each member is listed with its own addresses", async () => {
  const lines = (await etcdctl(endpoint, "member list")).split("\n");
  expect(lines.map((line) => line.replace(/^\w+/, "ID"))).toEqual([
    "ID, started, node1, https://10.0.0.1:4400, http://10.0.0.1:2379, false",
    "ID, started, node2, https://10.0.0.2:4400, http://10.0.0.2:2379, false",
  ]);
});

test("a running node is added, one that does not run is refused, and a member is removed", async () => {
  expect(await etcdctl(endpoint, "member add node3 --peer-urls=http://10.0.0.3:4400")).toContain("added to cluster");
  expect(await etcdctl(endpoint, "member add x --peer-urls=http://10.0.0.9:4400")).toContain(
    "no new node is running at",
  );
  expect(await etcdctl(endpoint, "member add x --peer-urls=http://10.0.0.2:4400")).toContain("already exist");
  expect(await etcdctl(endpoint, `member remove ${ids[1]}`)).toContain("removed from cluster");
  expect(asked).toEqual(["add 3", "remove 2"]);
});

test("leadership is transferred", async () => {
  expect(await etcdctl(endpoint, `move-leader ${ids[1]}`)).toContain("Leadership transferred");
  expect(asked).toEqual(["transfer 2"]);
});

test("a full disk raises an alarm", async () => {
  expect(await etcdctl(endpoint, "alarm list")).toMatch(/^memberID:\d+ alarm:NOSPACE/);
  expect(await etcdctl(endpoint, "endpoint status")).toContain("alarm:NOSPACE");
});
