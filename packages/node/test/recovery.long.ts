import { jsonCodec } from "@synod/client";
import { freePorts, showPlace } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import fs, { cpSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { createConnection, createServer } from "node:net";
import { pipeline } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { makeNodeFolder, Node, planRecovery, writeNewCluster, type NodeConfig, type Target } from "../src/internal.ts";
import { PeerFolder } from "../src/peers/peer-folder.ts";
import { PeerHost } from "../src/peers/peer-host.ts";
import { PeerKeys } from "../src/peers/peer-keys.ts";
import { nodeAt } from "../src/data-folder/former-nodes.ts";
import { readGeneration } from "../src/network/generation.ts";
import { newFolder } from "./folders.ts";
import { runInTest } from "./run-in-test.ts";
import { changed, patient, soon } from "./patience.ts";
import { newThreeNodes, startAll } from "./three-nodes.ts";

async function recover(target: Target, from: readonly string[] = [], mayReplaceRunning = false) {
  const { backup, former, findings } = await runInTest(planRecovery(target, { from }));
  await Effect.runPromise(writeNewCluster(backup, target, { former, mayReplaceRunning }));
  return findings;
}

const readinessOf = (node: Node) => fetch(`http://127.0.0.1:${node.observedAt?.port}/readyz`);

/** A main that starts late is removed for a while, and the cluster cannot rely on it until it is ready. */
async function untilReady(nodes: readonly Node[]): Promise<void> {
  const statusOf = async (node: Node) => (await readinessOf(node)).status;
  await expect.poll(() => Promise.all(nodes.map(statusOf)), soon).toEqual([200, 200, 200]);
}

const machine = { url: new URL("../../cluster/test/machines.ts", import.meta.url).href, factory: "newCounter" };
const quiet = { onNotice: () => undefined };

test("a single survivor serves at once and grows, and a node that joined later can be the next survivor", async () => {
  await using world = await newThreeNodes({ snapshotBytes: 2 ** 20 });
  const nodes = await startAll(world);
  await using cluster = await world.connect();
  const largest = "x".repeat(1.5 * 2 ** 20);
  await cluster.client().put("large", largest, patient);
  await nodes[0]?.close();
  await cluster.client().append("order", "1", patient);

  const [first, , third] = world.configs as [NodeConfig, NodeConfig, NodeConfig];
  await expect(recover({ nodes: [third] })).rejects.toThrow("in use by");
  await nodes[2]?.close();
  await expect(recover({ nodes: [third] })).rejects.toThrow("the old cluster still runs node 2");
  await nodes[1]?.close();
  await recover({ nodes: [third] });
  const alone = await world.start(3);
  await cluster.client().append("order", "2", patient);
  const lost = await world.start(1);
  await vi.waitFor(() => expect(world.notices.join()).toContain("recovered without this node"), soon);
  await lost.close();
  await expect(Node.start(first, quiet)).rejects.toThrow("recovered without this node");
  const place = { host: "127.0.0.1", port: (await freePorts(1))[0] ?? 0 };
  const fourth = { ...third, node: 4, joining: true, data: `${third.data}-4`, listen: place, advertise: place };
  await Effect.runPromise(makeNodeFolder(fourth));
  await using joined = await Node.start(fourth, quiet);
  await changed(() => cluster.replace(0, 4));
  await changed(() => cluster.replace(3, 0));
  await cluster.client().append("order", "3", patient);
  await Promise.all([alone.close(), joined.close()]);

  cpSync(fourth.data, `${fourth.data}-copy`, { recursive: true });
  expect(await recover({ nodes: [fourth] })).toMatchObject({ isComplete: true, lostNodes: [] });
  await using _again = await Node.start(fourth, quiet);
  expect(await cluster.client().get("order", patient)).toBe("123");
  expect((await cluster.client().get("large", patient)) === largest).toBe(true);

  const elsewhere = { host: "127.0.0.1", port: (await freePorts(1))[0] ?? 0 };
  const copy = { ...fourth, data: `${fourth.data}-copy`, listen: elsewhere, advertise: elsewhere };
  const forced = recover({ nodes: [{ ...copy, joined: { 4: place } }] }, [], true);
  await expect(forced).rejects.toThrow("already recovered without this folder, and runs node 4");
});

test("a rehearsal at the address of a dead node gives way to the working cluster, whenever they meet", async () => {
  await using world = await newThreeNodes();
  const nodes = await startAll(world);
  await using cluster = await world.connect();
  await cluster.client().put("orders", "1", patient);
  await expect.poll(async () => (await readinessOf(nodes[2] as Node)).status, soon).toBe(200);
  await nodes[2]?.close();
  const third = world.configs[2] as NodeConfig;
  const { backup } = await runInTest(planRecovery({ nodes: [third] }));
  await cluster.client().put("orders", "2", patient);
  const caller = { cluster: third.cluster, tls: undefined };
  await expect.poll(() => nodeAt(world.endpoints[0] ?? "", caller), soon).toMatchObject({ majority: "working" });

  // The rehearsal reaches the other nodes only through these gates.
  const gates = (await freePorts(2)).map((port) => ({ host: "127.0.0.1", port }));
  const rehearsalIn = async (data: string): Promise<NodeConfig> => {
    const config = {
      ...third,
      data,
      nodes: { ...third.nodes, ...Object.fromEntries(gates.map((gate, index) => [index + 1, gate])) },
    };
    await Effect.runPromise(writeNewCluster(backup, { nodes: [config] }));
    return config;
  };
  const early = await rehearsalIn(newFolder());
  const late = await rehearsalIn(newFolder());
  const givenUp = Promise.withResolvers<string>();
  const rehearsal = await Node.start(early, { ...quiet, onGivenUp: givenUp.resolve });
  onTestFinished(() => rehearsal.close());
  await expect.poll(async () => (await readinessOf(rehearsal)).status, soon).toBe(200);
  expect(await cluster.client().get("orders", patient)).toBe("2");

  for (const [index, { port }] of gates.entries()) {
    const gate = createServer((socket) => {
      pipeline(socket, createConnection(world.configs[index]?.listen ?? third.listen), socket, () => undefined);
    }).listen(port, "127.0.0.1");
    onTestFinished(() => void gate.close());
  }
  expect(await givenUp.promise).toContain("was found with a majority");
  await rehearsal.close();
  await expect(Node.start(late, quiet)).rejects.toThrow("was found with a majority");
  await cluster.client().append("orders", "3", patient);
  expect(await cluster.client().get("orders", patient)).toBe("23");

  await expect(recover({ nodes: [third] }, [], true)).rejects.toThrow("the old cluster still runs node");

  await nodes[1]?.close();
  for (const config of [early, late]) await expect(Node.start(config, quiet)).rejects.toThrow("found with a majority");
});

test("the joining node of a peer has the generation of its cluster before it meets any node", async () => {
  const [port = 0] = await freePorts(1);
  const address = { host: "127.0.0.1", port };
  const config = {
    ...{ data: newFolder(), peers: [address], listen: address, observe: { ...address, port: 0 } },
    ...({ protocol: "multi", tls: "plain", clients: { tokens: [] } } as const),
  };
  const host = new PeerHost({
    ...{ config, folder: new PeerFolder(config.data), keys: new PeerKeys(config), options: {}, ...quiet },
    ...{ answer: vi.fn(), whyNotReady: () => "", about: vi.fn(), onGivenUp: vi.fn(), onLost: () => undefined },
  });
  onTestFinished(() => host.releasePort());
  const recovered = { cluster: "6f1c1d4e-0b1a-8c8e-9a53-0a4f1e0f7b11", generation: 306 };
  await host.create({ name: "b", address }, [{ name: "a", token: "t", recovered }], 2);
  const found = () => nodeAt(showPlace(address), { cluster: recovered.cluster, tls: undefined });
  await expect.poll(found).toMatchObject({ node: 2, generation: 306 });
});

test("a cluster with a witness and a state machine of its own is recovered from one of its two machines", async () => {
  await using world = await newThreeNodes({ protocol: "cheap", machine });
  const nodes = await startAll(world);
  await using cluster = await world.connect();
  const add = (count: number) => cluster.machineClient(jsonCodec<number, number>()).command(count, patient);
  await add(5);
  await untilReady(nodes);
  // Without the witness, no main is removed when the other one stops.
  for (const node of nodes.toReversed()) await node.close();
  const [first, second, witness] = world.configs as [NodeConfig, NodeConfig, NodeConfig];
  cpSync(second.data, `${second.data}-copy`, { recursive: true });
  await expect(recover({ nodes: [first] })).rejects.toThrow("needs 3 nodes, among them the witness 3");
  await expect(recover({ nodes: [first, second, witness] }, [witness.data])).rejects.toThrow("has no state");
  // The disk of a main fails. If the witness had its new folder by then, the old ones would be left out from now on.
  const { renameSync } = fs;
  const rename = vi.spyOn(fs, "renameSync").mockImplementation((from, to) => {
    if (String(to) === `${first.data}/recovery.ready`) throw new Error("EIO");
    renameSync(from, to);
  });
  syncBuiltinESMExports();
  const failed = recover({ nodes: [witness, first, second] }).finally(() => {
    rename.mockRestore();
    syncBuiltinESMExports();
  });
  await expect(failed).rejects.toThrow("run the command again");
  expect(Number(readGeneration(witness.data)?.generation ?? 0)).toBe(0);
  await recover({ nodes: [first, second, witness] }, [`${second.data}-copy`]);
  const lone = await world.start(3);
  await expect.poll(async () => (await readinessOf(lone)).text(), soon).toContain("a witness, and reaches no main");
  const recovered = await Promise.all([1, 2].map((node) => world.start(node)));
  expect(await add(2)).toBe(7);
  await untilReady([...recovered, lone]);
  await recovered[0]?.close();
  expect(await add(1)).toBe(8);
});
