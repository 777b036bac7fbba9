import type { Run } from "@synod/client";
import { testCluster } from "@synod/client/testing";
import { expect, test, vi } from "vitest";
import { Cluster } from "../src/index.ts";
import { newFolder } from "./folders.ts";

test("a thousand runs survive a failover and a restart, and no stored step runs again", async () => {
  const options = { data: newFolder(), placement: "cluster" } as const;
  const ids = Array.from({ length: 1000 }, (_, index) => index);
  const charged = new Set<string>();
  const halfway = Promise.withResolvers<void>();
  const shipped = [] as string[];
  const perform = async (run: Run, order: number): Promise<number> => {
    const price = await run.step("charge", ({ key }) => {
      if (charged.add(key).size === 500) halfway.resolve();
      return 2 * order;
    });
    await run.waitFor("packed");
    await run.step("ship", ({ key }) => shipped.push(key));
    return price;
  };
  {
    await using cluster = await Cluster.start(options);
    // On a busy machine, the failover may outlast a lease.
    const orders = cluster.workflow("orders", perform, { onError: () => undefined });
    const started = Promise.all(ids.map((id) => orders.start(id, { id: String(id), deadlineMs: 60_000 })));
    await halfway.promise;
    await cluster.kill((await cluster.status()).leader || 1);
    await started;
    await expect.poll(() => orders.counts(), { timeout: 60_000 }).toMatchObject({ waiting: 1000 });
    expect(charged.size).toBe(1000);
  }
  charged.clear();
  await using cluster = await Cluster.start(options);
  const orders = cluster.workflow("orders", perform);
  await Promise.all(ids.map((id) => orders.signal(String(id), "packed", true, { deadlineMs: 60_000 })));
  expect(await Promise.all(ids.map((id) => orders.result(String(id))))).toEqual(ids.map((id) => 2 * id));
  expect([charged.size, new Set(shipped).size]).toEqual([0, 1000]);
});

test("a cluster that closes waits for the step under way, and gives its run back", async () => {
  const options = { data: newFolder(), nodes: 1, placement: "cluster" } as const;
  const mailed = Promise.withResolvers<string>();
  const mail = vi.fn(() => mailed.promise);
  const ship = vi.fn(() => "shipped");
  const perform = async (run: Run) => [await run.step("mail", mail), await run.step("ship", ship)];
  {
    await using cluster = await Cluster.start(options);
    await cluster.workflow("flow", perform).start(undefined, { id: "ada" });
    await vi.waitUntil(() => mail.mock.calls.length > 0, { timeout: 30_000 });
    const closed = cluster.close();
    setImmediate(() => mailed.resolve("mailed"));
    await closed;
  }
  expect(ship).not.toHaveBeenCalled();
  await using cluster = await Cluster.start(options);
  expect(await cluster.inspect().workflows()).toMatchObject([{ ready: 1, active: 0 }]);
  expect(await cluster.workflow("flow", perform).result("ada")).toEqual(["mailed", "shipped"]);
  expect(mail).toHaveBeenCalledOnce();
});

test("a run fails at the limits of its steps and bytes", async () => {
  await using cluster = testCluster();
  const large = cluster.workflow("large", async (run) => {
    for (;;) await run.step("part", () => "x".repeat(250_000));
  });
  await expect((await large.start()).result()).rejects.toThrow("more than 16777216 bytes");
  const long = cluster.workflow("long", (run) => Promise.all(Array.from({ length: 10_001 }, () => run.waitFor("go"))));
  await expect((await long.start()).result()).rejects.toThrow("more than 10000 steps");
});
