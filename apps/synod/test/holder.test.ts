import { NoQuorum, type RemoteCluster } from "@synod/client";
import { expect, test } from "vitest";
import { clusterVerbs } from "../src/remote/verbs.ts";

test("holder fails without a majority, and does not wait for one in silence", async () => {
  const failure = new NoQuorum({ reachable: 1, needed: 2, afterMs: 5000 });
  const client = { getBytes: () => Promise.reject(failure), holder: () => new Promise(() => undefined), close() {} };
  const cluster = { client: () => client } as unknown as RemoteCluster;
  await expect(clusterVerbs["holder"]?.run(cluster, ["jobs"], {})).rejects.toBe(failure);
});
