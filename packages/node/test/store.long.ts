/** The store of a new cluster on separate nodes. */
import { internalsOf } from "@synod/client/internal";
import { newClusterName } from "@synod/cluster/internal";
import { expect, test } from "vitest";
import { patient } from "./patience.ts";
import { makeFolders, newThreeNodes } from "./three-nodes.ts";

test("a new cluster serves every call while one node has never started, and takes the quota of the others", async () => {
  await using world = await newThreeNodes({ cluster: newClusterName(), quotaBytes: 2 ** 24 });
  await makeFolders(world);
  await Promise.all([1, 2].map((node) => world.start(node)));
  await using cluster = await world.connect(world.endpoints.slice(0, 2));
  const client = cluster.client();
  await client.put("large", new Uint8Array(1536 * 1024), patient);
  const { id, revision } = await client.grantLease({ ttlSeconds: 1 }, patient);
  expect(revision).toBe(2);
  await client.transact({ compare: [], success: [], failure: [] }, patient);
  await (await client.semaphore("uploads", { size: 1 })).release();
  await expect.poll(() => client.leases(patient)).not.toContain(id);
  await expect.poll(async () => (await internalsOf(client)?.status(patient))?.quotaBytes).toBe(2 ** 24);
});

test("closed clients do not count towards the 256 of a connection, and open ones do", async () => {
  await using world = await newThreeNodes({ cluster: newClusterName() });
  await makeFolders(world);
  await Promise.all([1, 2].map((node) => world.start(node)));
  await using cluster = await world.connect(world.endpoints.slice(0, 2));
  const request = async (): Promise<void> => {
    using client = cluster.client();
    await client.append("requests", "x", patient);
  };
  await Promise.all(Array.from({ length: 256 }, () => request().then(request).then(request)));
  const [first] = Array.from({ length: 256 }, () => cluster.client());
  expect(() => cluster.client()).toThrow("a process can have 256 clients");
  expect(await first?.get("requests", patient)).toBe("x".repeat(768));
});
