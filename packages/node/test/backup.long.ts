import { ChangesMissed, connect, jsonCodec, NotPermitted, type RemoteCluster } from "@synod/client";
import { loadClientConfigPromise, loadNodeConfigPromise, Node } from "@synod/node";
import { addClient, addNode, initCluster, type InitOptions, type NewCluster } from "@synod/node/init";
import { freePorts } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { newFolder } from "./folders.ts";
import { changed, patient, soon } from "./patience.ts";

/** A new cluster on this machine, not started. */
async function init({ nodes = 3, ...options }: Partial<InitOptions> = {}): Promise<NewCluster> {
  const ports = await freePorts(nodes);
  const hosts = new Map(ports.map((port, index) => [index + 1, `127.0.0.1:${port}`]));
  return Effect.runPromise(Effect.scoped(initCluster({ dir: join(newFolder(), "nodes"), hosts, ...options })));
}

async function start(folder: string): Promise<Node> {
  const flags = { observe: "127.0.0.1:0" };
  const config = await loadNodeConfigPromise({ file: join(folder, "node.yaml"), environment: {}, flags });
  const node = await Node.start(config, { onNotice: () => undefined });
  onTestFinished(() => node.close());
  return node;
}

const startAll = ({ nodes }: NewCluster): Promise<readonly Node[]> =>
  Promise.all(nodes.map(({ folder }) => start(folder)));

async function reach(client: string): Promise<RemoteCluster> {
  const settings = await loadClientConfigPromise({ file: join(client, "synod.yaml"), environment: {} });
  const cluster = await connect({ ...settings, deadlineMs: soon.timeout });
  onTestFinished(() => cluster.close());
  return cluster;
}

/** Takes a backup into a file. */
async function save(cluster: RemoteCluster): Promise<string> {
  const path = join(newFolder(), "backup");
  await writeFile(path, cluster.snapshot());
  return path;
}

test("a backup taken during writes contains all acknowledged ones, and a new cluster continues with it", async () => {
  const old = await init();
  const oldNodes = await startAll(old);
  const before = await reach(old.client);
  const writer = before.client();
  // More than one part of the file.
  const large = "x".repeat(500_000);
  for (const key of ["a", "b", "c"]) await writer.put(key, large, patient);
  const held = await writer.lock("jobs", { ttlMs: 1000 });
  let acknowledged = 0;
  const write = async (): Promise<void> => {
    await writer.put(`key${acknowledged + 1}`, "value", patient);
    acknowledged += 1;
  };
  while (acknowledged < 20) await write();
  const atLeast = acknowledged;
  let isSaving = true;
  const saving = save(before).finally(() => (isSaving = false));
  while (isSaving) await write();
  const snapshot = await saving;
  expect(acknowledged).toBeGreaterThan(atLeast);
  // Writes after the backup are lost, but their revisions are not used again.
  await held.release();
  const last = await writer.lock("jobs", { ttlMs: 1000 });
  const revision = await writer.revision(patient);
  await Promise.all(oldNodes.map((node) => node.close()));

  const young = await init({ snapshot });
  expect(young.cluster).not.toBe(old.cluster);
  const nodes = await startAll(young);
  const cluster = await reach(young.client);
  const client = cluster.client();
  for (let key = 1; key <= atLeast; key++) expect(await client.get(`key${key}`, patient)).toBe("value");
  for (const key of ["a", "b", "c"]) expect(await client.get(key, patient)).toBe(large);
  await client.put("young", "yes", patient);
  expect(await client.revision(patient)).toBeGreaterThan(1e9 + revision);
  await expect(client.watch("", { from: revision }).next()).rejects.toThrow(ChangesMissed);
  const lock = await client.lock("jobs", { ttlMs: 1000 });
  expect(lock.token).toBeGreaterThan(1e9 + last.token);
  await lock.release();

  await Promise.all(nodes.map((node) => node.close()));
  await startAll(young);
  expect(await client.get("young", patient)).toBe("yes");

  const [port] = await freePorts(1);
  const dir = join(young.client, "..");
  const { folder } = await Effect.runPromise(addNode(dir, 4, `127.0.0.1:${port}`));
  await start(folder);
  await changed(() => cluster.add(4, patient));
  for (const node of [1, 2, 3]) await changed(() => cluster.remove(node, patient));
  expect(await client.get("key1", patient)).toBe("value");
  expect(await client.get("young", patient)).toBe("yes");
});

test("a backup contains jobs, and a protocol without queues takes it only if there are none", async () => {
  const old = await init({ nodes: 1 });
  await startAll(old);
  const before = await reach(old.client);
  await before.client().put("key", "value", patient);
  const queue = before.queue("mails");
  await queue.add("data", { id: "one", ...patient });
  const withJob = await save(before);
  await queue.remove("one", patient);
  const withoutJob = await save(before);

  await expect(init({ protocol: "derecho", snapshot: withJob })).rejects.toThrow("the state of synod/queues");
  const same = await init({ nodes: 1, snapshot: withJob });
  const other = await init({ protocol: "derecho", snapshot: withoutJob });
  await Promise.all([startAll(same), startAll(other)]);
  expect(await (await reach(same.client)).queue("mails").counts(patient)).toMatchObject({ waiting: 1 });
  expect(await (await reach(other.client)).client().get("key", patient)).toBe("value");
});

test("a cluster of any protocol can start with the state of another state machine", async () => {
  const module = fileURLToPath(new URL("../../cluster/test/machines.ts", import.meta.url));
  let snapshot: string | undefined;
  let sum = 0;
  for (const [protocol, nodes] of [
    ["multi", 1],
    ["cheap", 3],
    ["fast", 4],
    ["generalized", 4],
    ["derecho", 3],
  ] as const) {
    const made = await init({ protocol, nodes, snapshot, machine: { module, factory: "newCounter" } });
    const running = await startAll(made);
    const cluster = await reach(made.client);
    const client = cluster.machineClient(jsonCodec<number, number>());
    sum += 1;
    expect(await client.command(1, patient)).toBe(sum);
    snapshot = await save(cluster);
    await cluster.close();
    await Promise.all(running.map((node) => node.close()));
  }
});

test("only a client with the permission administer gets a backup", async () => {
  const made = await init({ nodes: 1 });
  await startAll(made);
  const writer = await reach(await Effect.runPromise(addClient(join(made.client, ".."), "writer", "write")));
  await expect(save(writer)).rejects.toThrow(NotPermitted);
});
