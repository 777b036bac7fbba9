/** Atomic multicast between nodes of their own: its rows and messages go by the network. */
import type { MulticastClient } from "@synod/client";
import { WrongService } from "@synod/client";
import { Node } from "@synod/node";
import { subscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import type { Socket } from "node:net";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { metrics } from "../src/observe/metrics.ts";
import { patient, soon } from "./patience.ts";
import { newThreeNodes, startAll } from "./three-nodes.ts";

/** Those on which this process has called others; the nodes are threads. */
const sockets = new Set<Socket>();
subscribe("net.client.socket", (message) => void sockets.add(Object(message).socket));

async function breakConnections(): Promise<void> {
  const open = [...sockets].filter(({ destroyed }) => !destroyed);
  expect(open).not.toEqual([]);
  await Promise.all(open.map((socket) => once(socket.destroy(), "close")));
}

async function sizesOf(count: number, member: MulticastClient): Promise<readonly number[]> {
  const sizes: number[] = [];
  for await (const { length } of member.messageBytes()) if (sizes.push(length) === count) break;
  return sizes;
}

async function firstOf(count: number, member: MulticastClient): Promise<readonly string[]> {
  const seen: string[] = [];
  for await (const message of member.messages()) if (seen.push(message) === count) break;
  return seen;
}

test("members on separate nodes see the same messages in the same order, even after one was away", async () => {
  await using world = await newThreeNodes({ protocol: "derecho" });
  const nodes = await startAll(world);
  await using cluster = await world.connect();
  const client = cluster.client();
  await client.put("city", "Vienna", patient);

  const port = (await vi.waitUntil(() => nodes[0]?.observedAt, soon))?.port;
  const told = await vi.waitUntil(async () => {
    const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
    // A thread that was held up has said nothing yet.
    return /^synod_view [1-9]/m.test(text) && /^synod_chosen_slot [1-9]/m.test(text) ? text : undefined;
  }, soon);
  const page = readFileSync(join(import.meta.dirname, "../../../docs/observability.md"), "utf8");
  const [, missing = ""] = /these metrics are missing:\n\n(.*?)\n\n/s.exec(page) ?? [];
  const absent = ["certificate_end", "authority_end", "snapshot"].map((what) => `synod_${what}_timestamp_seconds`);
  const expected = metrics.filter(({ name }) => !name.startsWith("synod_backup_"));
  const untold = expected.filter(({ name }) => !told.includes(`\n${name}`)).map(({ name }) => name);
  const listed = [...missing.matchAll(/`(synod_\w+)`/g)].map(([, name]) => name);
  expect(new Set(untold)).toEqual(new Set([...listed, ...absent]));

  const members = [1, 2, 3].map((node) => cluster.multicast(node));
  const seen = Promise.all(members.map((member) => firstOf(5, member)));
  await Promise.all(members.map((member, index) => member.send(`from ${index + 1}`, patient)));
  await nodes[1]?.close();
  await members[0]?.send("2 is away", patient);
  expect(await client.get("city", patient)).toBe("Vienna");
  // What is sent while its member is away waits for it.
  const late = members[1]?.send("2 is back", patient);
  await world.start(2);
  await late;

  await expect(cluster.remove(3)).rejects.toThrow("refused: the protocol derecho cannot change its members");

  const [first = [], ...others] = await seen;
  expect([...first].sort()).toEqual(["2 is away", "2 is back", "from 1", "from 2", "from 3"]);
  expect(others).toEqual([first, first]);

  const sizes = sizesOf(9, cluster.multicast(1));
  const sender = cluster.multicast(2);
  const largest = new Uint8Array(1_048_568);
  await Promise.all([largest, largest, largest].map((message) => sender.send(message, patient)));
  await breakConnections();
  await sender.send("on", patient);
  expect((await sizes).slice(first.length)).toEqual([largest.length, largest.length, largest.length, 2]);
});

test("a node that lost its data folder returns as a new member if its operator says so", async () => {
  await using world = await newThreeNodes({ protocol: "derecho" });
  const nodes = await startAll(world);
  await using cluster = await world.connect();
  const client = cluster.client();
  await client.put("city", "Vienna", patient);
  await nodes[1]?.close();
  const [, config] = world.configs;
  if (config === undefined) throw new Error("there are three");
  await rm(config.data, { recursive: true });
  await expect(world.start(2)).rejects.toThrow(
    "node 2 has lost its promises; if the folder is in another place, mount it here; if it is lost, start the node with --joining true",
  );
  await using _back = await Node.start({ ...config, joining: true }, { onNotice: () => undefined });
  const states = async (): Promise<readonly unknown[]> =>
    (await cluster.status()).roles.map(({ report }) => report?.status.state);
  await expect.poll(states, soon).toEqual(["member", "member", "member"]);
  await nodes[0]?.close();
  expect(await client.get("city", patient)).toBe("Vienna");
});

test("other protocols refuse plain messages", async () => {
  await using world = await newThreeNodes();
  await startAll(world);
  await using cluster = await world.connect();
  expect(() => cluster.multicast(1)).toThrow(WrongService);
});
