/** Nodes on the network whose clocks are wrong, and keys that are read just after their deadline. */
import { newClusterName } from "@synod/cluster/internal";
import { freePorts } from "@synod/transports/network";
import { syncBuiltinESMExports } from "node:module";
import workerThreads from "node:worker_threads";
import { expect, onTestFinished, test, vi } from "vitest";
import { patient, soon } from "./patience.ts";
import { makeFolders, newThreeNodes } from "./three-nodes.ts";

const hourMs = 3_600_000;

/** Threads that start from now on have the clock of their node. */
function shiftClocks(): Int32Array {
  const shiftsMs = new Int32Array(new SharedArrayBuffer(16));
  workerThreads.setEnvironmentData("shifts of clocks", shiftsMs);
  const { Worker } = workerThreads;
  const execArgv = ["--conditions=@synod/source", `--import=${new URL("./shifted-clock.ts", import.meta.url).href}`];
  workerThreads.Worker = class extends Worker {
    constructor(script, options) {
      super(script, { ...options, execArgv });
    }
  };
  syncBuiltinESMExports();
  onTestFinished(() => {
    workerThreads.Worker = Worker;
    syncBuiltinESMExports();
  });
  return shiftsMs;
}

async function startNodes(numbers: number[], firstShiftsMs: number[]) {
  const shiftsMs = shiftClocks();
  shiftsMs.set(firstShiftsMs, 1);
  const world = await newThreeNodes({ cluster: newClusterName() });
  onTestFinished(() => world[Symbol.asyncDispose]());
  const ports = await freePorts(3);
  world.configs.forEach((config, at) => Object.assign(config, { etcd: { host: "127.0.0.1", port: ports[at] } }));
  await makeFolders(world);
  await Promise.all(numbers.map((node) => world.start(node)));
  const cluster = await world.connect();
  onTestFinished(() => cluster.close());
  const logs = (text: string) => expect.poll(() => world.notices.join("\n"), soon).toContain(text);
  const leader = () => vi.waitUntil(async () => (await cluster.status()).leader, soon);
  const etcd = async (node: number, route: string, body: object) =>
    (
      await fetch(`http://127.0.0.1:${ports[node - 1]}/v3/${route}`, { method: "POST", body: JSON.stringify(body) })
    ).json();
  return { world, shiftsMs, cluster, client: cluster.client(), logs, leader, etcd };
}

test("a leader whose clock jumps never uses it, says so, and leads no more", async () => {
  const { shiftsMs, cluster, client, logs, leader, etcd } = await startNodes([1, 2, 3], [0, 0, 0]);
  const queue = cluster.queue("later");
  await client.put("session", "1", { ttlMs: 600_000, ...patient });
  await queue.add(1, { delayMs: 600_000, ...patient });
  const wrong = await leader();
  shiftsMs[wrong] = hourMs;
  await client.put("other", "1", { ttlMs: 600_000, ...patient });
  await queue.add(2, { delayMs: 600_000, ...patient });
  await logs(`the clock of node ${wrong} is 3600 s ahead`);
  await expect.poll(leader, soon).not.toBe(wrong);
  await expect(cluster.transferLeadership(wrong)).rejects.toThrow("has not begun to lead");
  expect(JSON.stringify(await cluster.ask(wrong, "status"))).toContain("clockAheadMs");
  expect(await client.count("", patient)).toBe(2);
  expect(await queue.counts(patient)).toMatchObject({ delayed: 2, waiting: 0 });

  // Nor does any node serve etcd's clients a key after its deadline, which is rounded up to 100 ms.
  const range = { key: btoa("code") };
  for (const node of [1, 2, 3, 1, 2, 3]) {
    await client.put("code", "1", { ttlMs: 50, ...patient });
    const overMs = Math.ceil((Date.now() + 55) / 100) * 100 + 5;
    await vi.waitUntil(() => Date.now() > overMs, { ...soon, interval: 1 });
    expect((await etcd(node, "kv/range", range)).kvs).toBeUndefined();
  }

  // When all clocks have jumped, that is the time.
  shiftsMs.fill(hourMs);
  await logs(`the clock of node ${wrong} agrees`);
  await expect.poll(() => client.count("", patient), soon).toBe(0);
  await expect.poll(() => queue.counts(patient), soon).toMatchObject({ waiting: 2 });
});

test("two nodes that start an hour apart serve plain calls, and deadlines once a third clock decides", async () => {
  const { world, client, logs, leader } = await startNodes([1, 2], [-hourMs, 0, 0]);
  await client.put("plain", "1", patient);
  await expect(client.put("session", "1", { ttlMs: 600_000 })).rejects.toThrow("needs the leader's time");
  await logs("node 1 cannot tell the time");
  await world.start(3);
  await logs("the clock of node 1 is 3600 s behind");
  await client.put("session", "1", { ttlMs: 600_000, ...patient });
  await expect.poll(leader, soon).not.toBe(1);
  await client.put("other", "1", { ttlMs: 600_000, ...patient });
  expect(await client.count("", patient)).toBe(3);
});
