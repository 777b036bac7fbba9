import type { Run } from "@synod/client";
import { testCluster } from "@synod/client/testing";
import { hash, randomBytes } from "node:crypto";
import { expect, test, vi } from "vitest";
import { z } from "zod";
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

test("the largest jobs, values and histories of random bytes survive a restart", async () => {
  const options = { data: newFolder(), placement: "cluster" } as const;
  // The encoding of a value takes a few bytes.
  const bytesOf = (kibibytes: number): Uint8Array => new Uint8Array(randomBytes(kibibytes * 1024 - 8));
  const hashOf = (...values: Uint8Array[]): string => hash("sha256", Buffer.concat(values));
  const reversed = z.instanceof(Uint8Array).transform((bytes) => bytes.toReversed());
  const job = bytesOf(512);
  const input = bytesOf(256);
  const signal = bytesOf(256);
  const parts = Array.from({ length: 62 }, () => bytesOf(256));
  const part = vi.fn((index: number) => parts[index]);
  const schemas = { input: reversed, signals: { go: reversed } };
  const perform = async (run: Run, given: Uint8Array): Promise<Uint8Array> => {
    const stored = await Promise.all(parts.map((_, index) => run.step("part", () => part(index))));
    const sent = await run.waitFor("go");
    const isWhole = hashOf(given, sent, ...stored) === hashOf(input.toReversed(), signal.toReversed(), ...parts);
    return run.step("last", () => (isWhole ? undefined : Promise.reject(new Error("other bytes")))).then(() => sent);
  };
  {
    await using cluster = await Cluster.start(options);
    await cluster.queue("videos", { schema: reversed }).add(job);
    await cluster.queue("videos").add(job);
    const flow = cluster.workflow("flow", perform, schemas);
    await flow.start(input, { id: "a" });
    await expect.poll(() => flow.counts()).toMatchObject({ waiting: 1 });
    await flow.close();
    await flow.signal("a", "go", signal);
  }
  await using cluster = await Cluster.start(options);
  const got: string[] = [];
  cluster.queue("videos", { schema: reversed }).work(({ data }) => got.push(hashOf(data)), { concurrency: 2 });
  await expect.poll(() => got).toEqual([hashOf(job.toReversed()), hashOf(job.toReversed())]);
  const flow = cluster.workflow("flow", perform, schemas);
  expect(hashOf(await flow.result("a"))).toBe(hashOf(signal.toReversed()));
  expect(hashOf(Object(await flow.get("a")).input)).toBe(hashOf(input));
  expect(part).toHaveBeenCalledTimes(parts.length);
});
