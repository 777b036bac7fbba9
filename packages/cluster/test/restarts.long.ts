import type { KeyValueClient } from "@synod/client";
import { expect, test } from "vitest";
import { Cluster } from "../src/index.ts";
import { newFolder } from "./folders.ts";
import { patient } from "./load.ts";

/** Adds to a number by cas until stopped. Returns how many additions happened, and how many others may have. */
async function addUp(client: KeyValueClient, stopped: () => boolean): Promise<{ known: number; possible: number }> {
  let known = 0;
  let possible = 0;
  while (!stopped()) {
    try {
      const now = await client.get("sum", patient);
      possible += 1;
      if (await client.cas("sum", now, String(Number(now ?? 0) + 1), patient)) known += 1;
      else possible -= 1;
    } catch (failure) {
      // The outcome is unknown.
      if (!(failure instanceof Error) || !("_tag" in failure)) throw failure;
    }
  }
  return { known, possible };
}

test.each([
  { placement: "role" as const, durable: true },
  { placement: "node" as const, durable: false },
  { placement: "cluster" as const, durable: true },
])("restarting everything one by one under load loses nothing: %j", async ({ placement, durable }) => {
  await using cluster = await Cluster.start({
    nodes: 3,
    placement,
    // Small sizes, so that restarts also use snapshots and trimmed logs.
    snapshotBytes: 20_000,
    segmentBytes: 10_000,
    ...(durable ? { data: newFolder() } : {}),
  });
  let stopped = false;
  const adding = [cluster.client(), cluster.client()].map((client) => addUp(client, () => stopped));
  const appended = cluster.client();
  let appends = 0;
  for (const node of [1, 2, 3, 1]) {
    await cluster.kill(node);
    for (let i = 0; i < 10; i++) expect(await appended.append("log", "x", patient)).toBe(++appends);
    // Large values take other paths between threads and into files.
    await appended.put("large", String(node).repeat(100_000), patient);
    await cluster.restart(node);
    expect(await appended.get("large", patient)).toBe(String(node).repeat(100_000));
    for (let i = 0; i < 10; i++) expect(await appended.append("log", "x", patient)).toBe(++appends);
  }
  stopped = true;
  const counts = await Promise.all(adding);
  const sum = Number(await appended.get("sum", patient));
  const known = counts.reduce((total, count) => total + count.known, 0);
  const possible = counts.reduce((total, count) => total + count.possible, 0);
  expect(known).toBeGreaterThan(0);
  expect(sum).toBeGreaterThanOrEqual(known);
  expect(sum).toBeLessThanOrEqual(possible);
  expect((await appended.get("log", patient))?.length).toBe(appends);
});
