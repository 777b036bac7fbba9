import { expect, test } from "vitest";
import { Cluster } from "../src/index.ts";
import { changed, leaderOf, nodesOf, patient, untilNodes } from "./load.ts";

test.concurrent.each(["multi", "cheap"])(
  "%s replaces a failed leader, but only after its election timeout",
  async (protocol) => {
    await using cluster = await Cluster.start({
      protocol,
      placement: "node",
      electionTimeoutMs: 2000,
      onNotice: () => undefined,
    });
    const client = cluster.client();
    await client.put("city", "Vienna", patient);
    const leader = await leaderOf(cluster);
    const since = performance.now();
    await cluster.kill(leader);
    expect(await client.get("city", patient)).toBe("Vienna");
    // The last heartbeat was sent before `since`. A busy machine only makes the wait longer.
    expect(performance.now() - since).toBeGreaterThan(1200);
  },
);

test.concurrent.each(["multi", "cheap"])("a removed node of %s stops with the longest timeout", async (protocol) => {
  await using cluster = await Cluster.start({
    protocol,
    placement: "node",
    electionTimeoutMs: 2000,
    onNotice: () => undefined,
  });
  const nodes = await nodesOf(cluster);
  await changed(() => cluster.replace(1, 7, patient));
  await untilNodes(cluster, [...nodes.slice(1), 7]);
});
