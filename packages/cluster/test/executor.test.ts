import { expect, test } from "vitest";
import { Cluster } from "../src/index.ts";
import { shop } from "./shop-machine.ts";
test("smoke", async () => {
  await using cluster = await Cluster.start({ machines: [shop], onNotice: console.log });
  const c = cluster.clientOf(shop);
  expect(await c.add(2)).toBe(2);
  expect(await c.count()).toBe(2);
  const q = cluster.queue("a");
  await q.add(1);
  await new Promise((r) => q.work(r));
});
