import { expect, test, vi } from "vitest";
import { Cluster } from "../src/index.ts";
import { newFolder } from "./folders.ts";
import { patient } from "./load.ts";

test("the first read after a start finds no key whose deadline has passed while the cluster was down", async () => {
  const options = { data: newFolder(), nodes: 1, placement: "cluster" } as const;
  const first = await Cluster.start(options);
  const client = first.client();
  await client.put("stays", "1", { ttlMs: 3_600_000, ...patient });
  await client.put("ends", "1", { ttlMs: 300, ...patient });
  const overMs = Date.now() + 400;
  await first.close();
  await vi.waitUntil(() => Date.now() > overMs, 10_000);
  await using cluster = await Cluster.start(options);
  expect((await cluster.client().keys("", patient)).keys).toEqual(["stays"]);
});

test("no call that begins after a key's deadline finds it", async () => {
  await using cluster = await Cluster.start({ data: newFolder(), placement: "node" });
  const client = cluster.client();
  const key = "codes/1";
  const compare = [{ key, target: "version", is: "greater", operand: 0 }] as const;
  const finders = {
    get: async () => (await client.get(key, patient)) !== undefined,
    keys: async () => (await client.keys("codes/", patient)).keys.length > 0,
    entries: async () => (await client.entries("", patient)).entries.length > 0,
    count: async () => (await client.count("codes/", patient)) > 0,
    transaction: async () => (await client.transact({ compare }, patient)).succeeded,
    write: async () =>
      (await client.transact({ compare, success: [{ kind: "put", key: "used", value: "1" }] }, patient)).succeeded,
    cas: () => client.cas(key, "1", "2", patient),
  };
  for (const [name, finds] of Object.entries(finders)) {
    await client.put(key, "1", { ttlMs: 20, ...patient });
    // Deadlines are rounded up to 100 ms.
    const overMs = Math.ceil((Date.now() + 20) / 100) * 100;
    await vi.waitUntil(() => Date.now() >= overMs, { timeout: 10_000, interval: 1 });
    expect(await finds(), name).toBe(false);
  }
});
