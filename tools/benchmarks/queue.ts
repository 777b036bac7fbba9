/**
 * Compares the job queue with BullMQ, as docs/jobs.md describes: `npm run benchmarks:queue`. It needs
 * `redis-server` on the PATH, and installs BullMQ into a temporary folder. With a number, it runs that many rounds.
 */
import { connect } from "@synod/client";
import { newClusterName } from "@synod/cluster/internal";
import { makeNodeFolder, Node, type NodeConfig } from "@synod/node/internal";
import { freePorts } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import { fork, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { mustRun } from "../command.ts";
import { rounded } from "./series.ts";

/** The calls of a queue that are measured. `work` returns when this many jobs are completed and the server has confirmed it. */
interface Contender {
  add(data: object): Promise<unknown>;
  work(concurrency: number, jobs: number): Promise<void>;
  close(): Promise<unknown>;
}

const host = "127.0.0.1";
const concurrencies = [100, 10, 1];
const addingMs = 1500;
const data = { to: "ada@example.com", subject: "Your order has been shipped", order: 12_345 };
const children: ChildProcess[] = [];
/** Workers of BullMQ that are closing. */
const closing: Promise<unknown>[] = [];

async function startSynod(folder: string): Promise<Contender> {
  const ports = await freePorts(3);
  const nodes = Object.fromEntries(ports.map((port, index) => [index + 1, { host, port }]));
  const shared = { cluster: newClusterName(), joining: false, nodes, protocol: "multi", clients: { tokens: [] } };
  const starts = ports.map(async (port, index) => {
    const own = { node: index + 1, listen: { host, port }, advertise: { host, port }, observe: { host, port: 0 } };
    const config: NodeConfig = { ...shared, ...own, data: join(folder, `node${own.node}`), tls: "plain" };
    await Effect.runPromise(makeNodeFolder(config));
    const child = fork(import.meta.filename, ["--node", JSON.stringify(config)]);
    children.push(child);
    await once(child, "message", { signal: AbortSignal.timeout(120_000) });
  });
  await Promise.all(starts);
  const cluster = await connect({ endpoints: ports.map((port) => `${host}:${port}`), tls: "plain" });
  const queue = cluster.queue<object>("benchmark");
  return {
    add: (job) => queue.add(job, { deadlineMs: 60_000 }),
    async work(concurrency, jobs) {
      const done = Promise.withResolvers<void>();
      const worker = queue.work(async () => --jobs === 0 && done.resolve(), { concurrency, onError: done.reject });
      await done.promise;
      await worker.close();
    },
    close: () => cluster.close(),
  };
}

async function startBullMq(folder: string): Promise<Contender> {
  writeFileSync(join(folder, "package.json"), "{}");
  await mustRun("npm", ["install", "--ignore-scripts", "bullmq@6", "ioredis@5"], folder);
  const require = createRequire(join(folder, "package.json"));
  const { Queue, Worker } = require("bullmq");
  const [port] = await freePorts(1);
  const durable = ["--appendonly", "yes", "--appendfsync", "always", "--save", ""];
  const redis = spawn("redis-server", ["--bind", host, "--port", String(port), "--dir", folder, ...durable]);
  children.push(redis);
  await new Promise((resolve, reject) => {
    redis.on("error", reject).on("exit", () => reject(new Error("redis-server has ended")));
    redis.stdout.on("data", (line) => String(line).includes("Ready to accept") && resolve(undefined));
  });
  const version = (await mustRun("redis-server", ["--version"], folder)).match(/v=(\S+)/)?.[1];
  console.log(`BullMQ ${require("bullmq/package.json").version}, Redis ${version}, Node ${process.versions.node}\n`);
  const connection = { host, port };
  const queue = new Queue("benchmark", { connection, defaultJobOptions: { removeOnComplete: true } });
  return {
    add: (job) => queue.add("job", job),
    async work(concurrency, jobs) {
      const done = Promise.withResolvers<void>();
      const worker = new Worker("benchmark", async () => undefined, { connection, concurrency });
      worker.on("completed", () => --jobs === 0 && done.resolve()).on("error", done.reject);
      await done.promise;
      // Closing takes BullMQ a while, which must not count.
      closing.push(worker.close());
    },
    close: () => queue.close(),
  };
}

/** Adds jobs for a while, and then completes them. Returns the added and the completed jobs per second. */
async function measure(queue: Contender, concurrency: number): Promise<readonly number[]> {
  let jobs = 0;
  const start = performance.now();
  const caller = async (): Promise<void> => {
    for (; performance.now() < start + addingMs; jobs++) await queue.add(data);
  };
  await Promise.all(Array.from({ length: concurrency }, caller));
  const added = performance.now();
  await queue.work(concurrency, jobs);
  const completed = performance.now();
  await Promise.all(closing.splice(0));
  return [added - start, completed - added].map((milliseconds) => (1000 * jobs) / milliseconds);
}

async function compare(folder: string, rounds: number): Promise<void> {
  const contenders = [await startSynod(folder), await startBullMq(folder)];
  // These runs only warm up the code.
  for (const each of [...contenders, ...contenders]) await measure(each, 100);
  console.log(
    "| concurrency | completed: Synod | BullMQ | added: Synod | BullMQ |\n| ---: | ---: | ---: | ---: | ---: |",
  );
  for (const concurrency of concurrencies) {
    const runs = contenders.map((): (readonly number[])[] => []);
    for (let round = 0; round < rounds; round++) {
      for (const [index, each] of contenders.entries()) runs[index]?.push(await measure(each, concurrency));
    }
    const medians = [1, 0].flatMap((phase) =>
      runs.map((each) => each.map((run) => run[phase] ?? 0).toSorted((one, other) => one - other)[rounds >> 1] ?? 0),
    );
    console.log(`| ${[concurrency, ...medians.map((median) => rounded(Math.round(median)))].join(" | ")} |`);
  }
  for (const each of contenders) await each.close();
}

const [first = "5", config = ""] = process.argv.slice(2);
if (first === "--node") {
  await Node.start(JSON.parse(config), { onNotice: () => undefined });
  process.on("disconnect", () => process.exit()).send?.("started");
} else {
  const folder = mkdtempSync(join(tmpdir(), "synod-queue-"));
  try {
    await compare(folder, Number(first));
  } finally {
    for (const child of children) if (child.kill("SIGKILL")) await once(child, "exit");
    rmSync(folder, { recursive: true });
  }
}
