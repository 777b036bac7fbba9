import type { RemoteCluster } from "@synod/client";
import { limits } from "@synod/protocol";
import { expect, test, vi } from "vitest";
import { patient } from "./patience.ts";
import { newThreeNodes, startAll } from "./three-nodes.ts";

const patiently = { timeout: 120_000, interval: 100 };
const mebibyte = 1024 * 1024;

test("a node with the oldest snapshot of a large store has all of it on its own disk", async () => {
  // The nodes write snapshots only for backups.
  await using world = await newThreeNodes({ snapshotBytes: 1024 * mebibyte });
  const nodes = await startAll(world);
  await using cluster = await world.connect();
  let count = 0;
  const client = cluster.client();
  const write = async (sizeBytes: number): Promise<void> => {
    for (const end = count + sizeBytes / mebibyte; count < end; count++)
      await client.put(`key ${count}`, new Uint8Array(mebibyte).fill(count), patient);
  };
  const hasAllKeys = (asked: RemoteCluster, replica: number): Promise<void> => {
    const own = asked.client({ replica });
    return vi.waitFor(async () => expect(await own.count("key ", { staleMs: Infinity })).toBe(count), patiently);
  };
  const snapshotAt = async (node: number): Promise<void> => {
    await hasAllKeys(cluster, node);
    await vi.waitFor(() => cluster.ask(node, "backup"), patiently);
  };
  await write(0.75 * limits.logBytes);
  await snapshotAt(3);
  await write(limits.logBytes + mebibyte);
  // A log records that a slot is chosen only with a later one.
  await client.put("last", "", patient);
  await hasAllKeys(cluster, 3);
  await Promise.all([1, 2].map(snapshotAt));
  await Promise.all(nodes.map((node) => node.close()));

  await world.start(3);
  await using alone = await world.connect(world.endpoints.slice(2));
  await hasAllKeys(alone, 3);
}, 300_000);
