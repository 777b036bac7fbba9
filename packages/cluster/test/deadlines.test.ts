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
