/** The cases of "Replicas that differ" in docs/machines.md, on three processes. */
import type { RemoteCluster } from "@synod/client";
import { afterEach, expect, test, vi } from "vitest";
import { all, Drill, patiently } from "./drill.ts";
import { tillFlags, tillOf } from "./till-client.ts";

afterEach(() => void vi.unstubAllEnvs());

async function started(...flags: readonly string[]): Promise<Drill> {
  const drill = await Drill.of("init", tillFlags);
  drill.flags = flags;
  await drill.startAll();
  return drill;
}

/** Resolves when all replicas have agreed on the state after this slot or a later one. */
async function compared(cluster: RemoteCluster, since: number): Promise<void> {
  await vi.waitUntil(async () => Math.min(...(await ofLearners(cluster, "agreedSlot"))) >= since, patiently);
}

async function ofLearners(cluster: RemoteCluster, field: string): Promise<readonly number[]> {
  const { roles } = await cluster.status();
  return roles.filter(({ role }) => role === "learner").map(({ report }) => Number(report?.status[field] ?? 0));
}

test("edited code is noticed, although the first comparisons in the log do not show it", async () => {
  const drill = await started();
  await using cluster = await drill.connect();
  for (const amount of [0, 0, 1]) {
    const before = Math.max(...(await ofLearners(cluster, "delivered")));
    await tillOf(cluster).command(amount);
    await tillOf(cluster).command(amount);
    await compared(cluster, before + 2);
  }
  await drill.stop(all, "SIGTERM");
  vi.stubEnv("TILL_FACTOR", "2");
  for (const index of all) drill.start(index);
  for (const index of all) await drill.logged(index, "has another state than");

  await drill.stop(all, "SIGTERM");
  vi.unstubAllEnvs();
  await drill.startAll();
  expect(await tillOf(cluster).query(null)).toBe(2);
});

test("the backup has the state of the trusted node", async () => {
  const drill = await started("--backup", "backup");
  await using cluster = await drill.connect();
  const machine = tillOf(cluster);
  await machine.command(1);
  await vi.waitUntil(() => drill.logs.join().includes("has backed up"), patiently);
  await machine.command("random");
  for (const index of all) await drill.logged(index, "no majority is equal");

  await drill.stop(all, "SIGTERM");
  drill.logs.fill("");
  vi.stubEnv("SYNOD_TRUST_NODE", "2");
  await drill.startAll();
  await vi.waitUntil(() => drill.logs.join().includes("has backed up a snapshot"), patiently);
  const sum = await machine.query(null);
  await drill.stop(all, "SIGTERM");

  vi.unstubAllEnvs();
  await drill.lose(all);
  await drill.run(`synod backup restore --backup backup --dir D ${tillFlags.join(" ")}`);
  await drill.startAll();
  await using restored = await drill.connect();
  expect(await tillOf(restored).query(null)).toBe(sum);
});

test("a leader whose replica has halted hands over", async () => {
  const drill = await Drill.of("init", tillFlags);
  vi.stubEnv("TILL_EXTRA_DEPTH", "Infinity");
  drill.start(0);
  vi.unstubAllEnvs();
  await drill.startAll();
  await using cluster = await drill.connect();
  await vi.waitFor(() => cluster.transferLeadership(1), patiently);
  await tillOf(cluster).command({ depth: 1 });
  await drill.logged(0, "this replica has halted");

  await vi.waitUntil(async () => (await cluster.status()).leader > 1, patiently);
  expect(await tillOf(cluster).command(1, { deadlineMs: patiently.timeout })).toBe(1);
});
