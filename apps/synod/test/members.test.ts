import type { RemoteCluster } from "@synod/client";
import { expect, test } from "vitest";
import { clusterVerbs } from "../src/remote/verbs.ts";

test("members tells a node with a failed role from one that follows or is down", async () => {
  const stopped = ["1 learner", "2 acceptor", "4 proposer", "4 acceptor", "4 learner"];
  const roles = [1, 2, 3, 4].flatMap((node) =>
    ["proposer", "acceptor", "learner"].map((role) => {
      const running = !stopped.includes(`${node} ${role}`);
      return { node, role, running, report: running ? { status: { membership: 0, members: "1,2,3,4" } } : undefined };
    }),
  );
  const nodes = new Map([1, 2, 3, 4].map((node) => [node, `host${node}`]));
  const cluster = { nodes, status: async () => ({ leader: 1, roles }) } as unknown as RemoteCluster;
  expect(await clusterVerbs["members"]?.run(cluster, [], {})).toMatchObject({
    text: "1  host1  leads, but has a failed role\n2  host2  has a failed role\n3  host3  follows\n4  host4  is down",
  });
});
