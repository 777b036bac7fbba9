/** What is special when all nodes share a thread. `cluster.test.ts` has the tests that it shares with other placements. */
import { Closed, jsonCodec } from "@synod/client";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { Cluster } from "../src/index.ts";
import { newFolder } from "./folders.ts";
import { changed, leaderOf, load, patient, soon, untilNodes } from "./load.ts";
import type { CounterQuery } from "./machines.ts";

const placement = "cluster";
const machine = { url: new URL("./machines.ts", import.meta.url).href, factory: "newCounter" };

async function threadsOf(cluster: Cluster): Promise<readonly number[]> {
  return [...new Set((await cluster.status()).roles.flatMap(({ report }) => report?.thread ?? []))];
}

test("a node is replaced under load, in the same thread, and a thread for each node opens the folder", async () => {
  const data = newFolder();
  let appends: number;
  {
    await using cluster = await Cluster.start({ placement, data });
    const stop = load(cluster.client());
    const before = await threadsOf(cluster);
    const leader = await leaderOf(cluster);
    await changed(() => cluster.replace(leader, 4, patient));
    await untilNodes(
      cluster,
      [1, 2, 3, 4].filter((node) => node !== leader),
    );
    expect(await threadsOf(cluster)).toEqual(before);
    appends = await stop();
  }
  await using cluster = await Cluster.start({ placement: "node", data });
  expect(await cluster.client().get("log", patient)).toHaveLength(appends);
});

test("of overlapping kills and restarts the last one counts, and a closed cluster leaves its folder alone", async () => {
  const data = newFolder();
  await using cluster = await Cluster.start({ placement, data });
  for (const calls of [
    ["kill", "kill", "restart"],
    ["kill", "restart", "kill"],
    ["restart", "kill", "restart"],
  ] as const) {
    await Promise.all(calls.map((call) => cluster[call](1)));
    const { roles } = await cluster.status();
    expect(roles.some(({ node, running }) => node === 1 && running)).toBe(calls.at(-1) === "restart");
  }
  await cluster.close();
  expect((await cluster.status()).roles.filter(({ running }) => running)).toEqual([]);
  const before = readFileSync(join(data, "cluster.json"), "utf8");
  await expect(cluster.add(4)).rejects.toThrow(Closed);
  expect(readFileSync(join(data, "cluster.json"), "utf8")).toBe(before);
});

test("when the thread ends unexpectedly, all nodes start again in a new one, and have lost nothing", async () => {
  const notices: string[] = [];
  await using cluster = await Cluster.start({ placement, machine, onNotice: (notice) => notices.push(notice) });
  const client = cluster.machineClient(jsonCodec<number, number, CounterQuery, number>());
  expect(await client.command(5, patient)).toBe(5);
  const [before] = await threadsOf(cluster);
  const exit = new AbortController();
  // The query would be repeated, so it is cancelled once the thread has ended.
  const exited = client.query("exit", { ...patient, signal: exit.signal }).catch((failure: unknown) => failure);
  await vi.waitFor(() => expect(notices).not.toEqual([]), soon);
  exit.abort();
  await exited;
  expect(await client.command(1, patient)).toBe(6);
  await vi.waitFor(async () => expect((await cluster.status()).roles.every(({ running }) => running)).toBe(true), soon);
  const after = await threadsOf(cluster);
  expect(after).toHaveLength(1);
  expect(after).not.toContain(before);
  for (const node of [1, 2, 3]) expect(notices).toContainEqual(expect.stringMatching(`^node ${node} .* unexpectedly`));
});

test("if a state machine hangs, killing one node ends the thread, and the other nodes start again", async () => {
  const notices: string[] = [];
  await using cluster = await Cluster.start({ placement, machine, onNotice: (notice) => notices.push(notice) });
  const client = cluster.machineClient(jsonCodec<number, number, CounterQuery, number>());
  expect(await client.command(5, patient)).toBe(5);
  const sign = join(newFolder(), "hangs");
  const giveUp = new AbortController();
  const hanging = client.query({ hangsAfterWriting: sign }, { ...patient, signal: giveUp.signal });
  await vi.waitUntil(() => existsSync(sign), soon);
  giveUp.abort();
  await expect(hanging).rejects.toHaveProperty("_tag", "Cancelled");
  await cluster.kill(1);
  expect(await client.command(1, patient)).toBe(6);
  expect(notices).toContainEqual(expect.stringMatching(/^node 2 .*: node 1 did not stop in time; starting it again$/));
  const { roles } = await cluster.status();
  expect(roles.filter(({ running }) => !running).map(({ node }) => node)).toEqual([1, 1, 1]);
});

test.each(["cheap", "fast", "generalized", "derecho", "byzantine"])("%s serves a store", async (protocol) => {
  await using cluster = await Cluster.start({ placement, protocol });
  const client = cluster.client();
  await client.put("a", "1", patient);
  expect(await client.append("a", "2", patient)).toBe(2);
  expect(await client.get("a", patient)).toBe("12");
  expect(await threadsOf(cluster)).toHaveLength(1);
});
