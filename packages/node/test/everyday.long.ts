/** Keys that expire, updates and collections while nodes fail: in one process, and over the network. */
import { NoQuorum, Timeout, type KeyValueClient } from "@synod/client";
import { Cluster } from "@synod/cluster";
import { newClusterName } from "@synod/cluster/internal";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { z } from "zod";
import { patient, soon } from "./patience.ts";
import { newThreeNodes, startAll } from "./three-nodes.ts";

interface Nodes {
  readonly cluster: Pick<Cluster, "client" | "status">;
  stop(node: number): Promise<void>;
  start(node: number): Promise<void>;
  close(): Promise<void>;
}

async function inOneProcess(): Promise<Nodes> {
  const folder = await mkdtemp(join(tmpdir(), "synod-everyday-"));
  const cluster = await Cluster.start({ nodes: 3, placement: "node", data: join(folder, "data") });
  return {
    cluster,
    stop: (node) => cluster.kill(node),
    start: (node) => cluster.restart(node),
    close: () => cluster.close().then(() => rm(folder, { recursive: true })),
  };
}

async function overTheNetwork(): Promise<Nodes> {
  const world = await newThreeNodes({ cluster: newClusterName() });
  const running = [...(await startAll(world))];
  const cluster = await world.connect();
  return {
    cluster,
    stop: async (node) => running[node - 1]?.close(),
    start: async (node) => void (running[node - 1] = await world.start(node)),
    close: () => cluster.close().then(() => world[Symbol.asyncDispose]()),
  };
}

const increment = (count = "0"): string => String(Number(count) + 1);
const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);
const sorted = (numbers: readonly (string | number)[]): number[] => numbers.map(Number).toSorted((a, b) => a - b);

describe.each([inOneProcess, overTheNetwork].map((open) => [open.name, open] as const))("%s", (_, open) => {
  let nodes: Nodes;
  let client: KeyValueClient;
  beforeAll(async () => {
    nodes = await open();
    client = nodes.cluster.client();
  });
  afterAll(() => nodes.close());
  const leader = (): Promise<number> => vi.waitUntil(async () => (await nodes.cluster.status()).leader, soon);

  test("300 updates of twenty clients each count once while the leader fails, and a watch sees them all", async () => {
    const counters = () => nodes.cluster.client().collection("counters/", z.number());
    await client.put("counters/a", "0", { ttlMs: 3_600_000, ...patient });
    await using watch = counters().watch();
    await watch.next();
    const updates = upTo(20)
      .map(counters)
      .flatMap((each) => upTo(15).map(() => each.update("a", (count = 0) => count + 1, patient)));
    const first = await leader();
    for (const count of upTo(300)) {
      expect((await watch.next()).value?.value).toBe(count);
      if (count === 30) await nodes.stop(first);
      if (count === 150) await nodes.start(first);
    }
    expect(sorted(await Promise.all(updates))).toEqual(upTo(300));
    const { records } = await client.range({ prefix: "counters/" }, patient);
    expect((await client.lease(records[0]?.lease ?? 0n, patient)).remainingSeconds).toBeGreaterThan(3000);
  });

  test("without a majority all waiting updates fail, and at most the one under way takes effect", async () => {
    await client.put("stalled", "0", patient);
    const stopped = Promise.withResolvers<void>();
    const first = client.update("stalled", (count) => stopped.promise.then(() => increment(count)), {
      deadlineMs: 2000,
    });
    await client.get("stalled", patient);
    await Promise.all([nodes.stop(1), nodes.stop(2)]);
    stopped.resolve();
    const others = upTo(1000).map(() => client.update("stalled", increment, { deadlineMs: 500 }));
    const expiring = client.put("late", "1", { ttlMs: 1000, deadlineMs: 500 });
    for (const outcome of await Promise.allSettled([first, ...others, expiring])) {
      const failure: unknown = outcome.status === "rejected" && outcome.reason;
      expect(failure instanceof Timeout || failure instanceof NoQuorum).toBe(true);
    }
    await Promise.all([nodes.start(1), nodes.start(2)]);
    expect(await client.update("stalled", increment, patient)).toMatch(/^[12]$/);
    await expect.poll(() => client.get("late", patient), soon).toBeUndefined();
  });

  test("a key expires after a restart of all nodes, and not before the time of its last put", async () => {
    const ttlMs = 3000;
    await client.put("session", "1", { ttlMs, ...patient });
    await Promise.all(upTo(3).map(nodes.stop));
    await Promise.all(upTo(3).map(nodes.start));
    await client.put("other session", "1", { ttlMs, ...patient });
    await expect.poll(() => client.get("session", patient), soon).toBeUndefined();
    const since = performance.now();
    await Promise.all(upTo(1000).map((count) => client.put("other session", `${count}`, { ttlMs, ...patient })));
    await expect.poll(() => client.get("other session", patient), soon).toBeUndefined();
    expect(performance.now() - since).toBeGreaterThanOrEqual(ttlMs);
  });

  test.each([
    ["all nodes", [1, 2, 3]],
    ["the majority", [1, 2]],
  ])("the first calls after an outage of %s find no key whose deadline has passed meanwhile", async (_, down) => {
    await client.put("login", "1", { ttlMs: 1000, ...patient });
    const overMs = Date.now() + 2000;
    await Promise.all(down.map(nodes.stop));
    await vi.waitUntil(() => Date.now() > overMs, soon);
    const calls = Promise.all([client.get("login", patient), client.cas("login", "1", "2", patient)]);
    await Promise.all(down.map(nodes.start));
    expect(await calls).toEqual([undefined, false]);
  });

  test("the largest value is put with a time to live, updated and listed while a node is down", async () => {
    await nodes.stop(3);
    const texts = client.collection("large/", z.string());
    const largest = "a".repeat(1536 * 1024 - 2);
    await Promise.all(["a", "b"].map((key) => texts.put(key, largest, { ttlMs: 3_600_000, ...patient })));
    await texts.update("b", (text = "") => text.toUpperCase(), patient);
    await expect(texts.update("b", (text = "") => `${text}!`, patient)).rejects.toMatchObject({ name: "LimitError" });
    const listed: string[] = [];
    for await (const { key, value } of texts.list(patient)) listed.push(`${key} ${value[0]} ${value.length}`);
    expect(listed).toEqual([`a a ${largest.length}`, `b A ${largest.length}`]);
    expect(JSON.parse(JSON.stringify(await nodes.cluster.status()))).toHaveProperty("roles");
  });
});

test("a protocol without revisions has updates, and says that it has no leases", async () => {
  await using cluster = await Cluster.start({ nodes: 3, placement: "cluster", protocol: "generalized" });
  const updates = upTo(3)
    .map(() => cluster.client())
    .flatMap((each) => upTo(5).map(() => each.update("a", increment, patient)));
  expect(sorted(await Promise.all(updates))).toEqual(upTo(15));
  await expect(cluster.client().put("a", "1", { ttlMs: 1000 })).rejects.toThrow("this protocol has no leases");
});
