/** The two threads of a node under faults, as clients of both protocols see them. */
import { freePorts } from "@synod/transports/network";
import { once } from "node:events";
import { syncBuiltinESMExports } from "node:module";
import workerThreads, { BroadcastChannel } from "node:worker_threads";
import { expect, onTestFinished, test, vi } from "vitest";
import { NodeThreads } from "../src/threads/node-threads.ts";
import { patient } from "./patience.ts";
import { makeFolders, newThreeNodes } from "./three-nodes.ts";

/** Threads that start from now on load `thread-faults.ts` first. */
function allowFaults(): void {
  const { Worker } = workerThreads;
  const execArgv = ["--conditions=@synod/source", `--import=${new URL("./thread-faults.ts", import.meta.url).href}`];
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
}

async function cause(node: number, thread: "consensus" | "state", fault: string, argument?: unknown): Promise<void> {
  const channel = new BroadcastChannel(`faults of node ${node} ${thread}`);
  const begun = once(channel, "message");
  channel.postMessage([fault, argument]);
  await begun;
  channel.close();
}

async function startNodes(protocol = "multi") {
  allowFaults();
  const world = await newThreeNodes({ protocol });
  onTestFinished(() => world[Symbol.asyncDispose]());
  const ports = await freePorts(3);
  world.configs.forEach((config, at) => Object.assign(config, { etcd: { host: "127.0.0.1", port: ports[at] } }));
  await makeFolders(world);
  const nodes = await Promise.all([1, 2, 3].map((node) => world.start(node)));
  const logged = (text: string) => world.notices.filter((each) => each.includes(text));
  const served = (times: number) => expect.poll(() => logged("are served at")).toHaveLength(times);
  const post = (node: number, route: string, body: object) =>
    fetch(`http://127.0.0.1:${ports[node - 1]}/v3/${route}`, { method: "POST", body: JSON.stringify(body) });
  const call = async (node: number, route: string, body: object) => (await post(node, route, body)).json();
  const proposerOf = async (node: number) =>
    (await nodes[node - 1].status()).roles.find(({ role }) => role === "proposer").report?.status;
  await served(3);
  await expect.poll(() => call(1, "kv/put", { key: "YQ==", value: "MQ==" })).toHaveProperty("header");
  return { world, logged, served, post, call, proposerOf };
}

test("a leader whose state thread is blocked goes on leading, and hands over when that lasts", async () => {
  const { world, call, proposerOf } = await startNodes();
  const { leader, ballot } = await proposerOf(1);
  const other = (leader % 3) + 1;
  const released = new Int32Array(new SharedArrayBuffer(4));
  const release = () => (Atomics.store(released, 0, 1), Atomics.notify(released, 0));
  onTestFinished(() => void release());
  await using cluster = await world.connect();
  await cause(leader, "state", "block", released);
  // The other nodes answer from their own replicas, and a client of Synod's protocol finds one of them.
  expect(await call(other, "kv/put", { key: "Yg==", value: "Mg==" })).toHaveProperty("header");
  expect(await call(other, "kv/range", { key: "Yg==" })).toMatchObject({ kvs: [{ value: "Mg==" }] });
  await cluster.client().put("c", "3", patient);
  expect(await proposerOf(other)).toMatchObject({ leader, ballot });
  await expect.poll(async () => (await proposerOf(other)).leader).toSatisfy((now) => now !== leader && now !== 0);
  release();
  await expect.poll(() => call(leader, "kv/range", { key: "Yw==" })).toMatchObject({ kvs: [{ value: "Mw==" }] });
});

test("after either thread has ended, clients are served at the same address, and find their data", async () => {
  const { logged, served, call } = await startNodes();
  for (const [at, thread] of (["state", "consensus"] as const).entries()) {
    await cause(2, thread, "end");
    await served(4 + at);
    expect(logged("ended unexpectedly")).toHaveLength(1 + at);
    await expect.poll(() => call(2, "kv/range", { key: "YQ==" })).toMatchObject({ kvs: [{ value: "MQ==" }] });
  }
});

test("the server starts when files can be opened again, and a watch stays open while the disks are full", async () => {
  const failure = Object.assign(new Error("EMFILE: too many open files, open 'node-server.js'"), { code: "EMFILE" });
  const serveEtcd = vi.spyOn(NodeThreads.prototype, "serveEtcd").mockRejectedValueOnce(failure);
  onTestFinished(() => serveEtcd.mockRestore());
  const { logged, served, post, call } = await startNodes();
  expect(logged("EMFILE")).toHaveLength(1);

  const watch = (await post(1, "watch", { create_request: { key: "Yg==" } })).body.getReader();
  const next = async (): Promise<string> => new TextDecoder().decode((await watch.read()).value);
  expect(await next()).toContain('"created":true');
  for (const node of [1, 2, 3]) await cause(node, "consensus", "setDiskFull", true);
  const put = call(1, "kv/put", { key: "Yg==", value: "Mg==" });
  await expect.poll(() => logged("it is tried again until its disk works").join("\n")).toMatch(/^1: /m);
  for (const node of [1, 2, 3]) await cause(node, "consensus", "setDiskFull", false);
  await put;
  await expect.poll(() => call(1, "kv/put", { key: "Yg==", value: "Mg==" })).toHaveProperty("header");
  expect(await next()).toContain('"value":"Mg=="');
  await served(3);
  await watch.cancel();
});

test("a node of derecho, whose learner also votes, answers from its replica, too", async () => {
  const { call } = await startNodes("derecho");
  await expect.poll(() => call(3, "kv/range", { key: "YQ==" })).toMatchObject({ kvs: [{ value: "MQ==" }] });
});
