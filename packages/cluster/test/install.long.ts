/** A node that installs a snapshot goes on voting, although its learner and its acceptor share a thread. */
import { jsonCodec } from "@synod/client";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { Cluster } from "../src/index.ts";
import { newFolder } from "./folders.ts";
import { patient, soon } from "./load.ts";

const machine = { url: new URL("./machines.ts", import.meta.url).href, factory: "newCounterThatInstallsSlowly" };

test("writes continue while the majority needs a node that installs a snapshot", async () => {
  const folder = newFolder();
  vi.stubEnv("INSTALL_FOLDER", folder);
  onTestFinished(() => void vi.unstubAllEnvs());
  await using cluster = await Cluster.start({ machine, placement: "node", snapshotBytes: 200, onNotice: () => {} });
  const statusOf = async (node: number, role: string) =>
    (await cluster.status()).roles.find((each) => each.node === node && each.role === role)?.report?.status;
  // A transfer is refused until the successor has caught up.
  const transferTo = (node: number) => vi.waitFor(() => cluster.transferLeadership(node, patient), soon);
  const client = cluster.machineClient(jsonCodec());
  await transferTo(1);
  await cluster.kill(3);
  for (let count = 0; count < 50; count++) await client.command(1, patient);
  for (const node of [1, 2]) {
    await expect.poll(async () => (await statusOf(node, "acceptor"))?.["trimmedThrough"], soon).toBeGreaterThan(20);
  }

  await cluster.restart(3);
  await vi.waitUntil(() => existsSync(join(folder, "begun")), soon);
  await cluster.kill(2);
  expect(await client.command(1, patient)).toBe(51);
  expect((await statusOf(3, "learner"))?.["delivered"]).toBeLessThan(20);

  writeFileSync(join(folder, "may-end"), "");
  await transferTo(3);
  expect(await client.command(1, patient)).toBe(52);
});
