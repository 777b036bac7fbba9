/** Synod, etcd and Redis as processes, with a client for each interface. */
import { connect } from "@synod/client";
import { KeyValue } from "@synod/client/effect";
import { loadClientConfigPromise } from "@synod/node";
import { freePorts } from "@synod/transports/network";
import { Etcd3 } from "etcd3";
import { execFile } from "node:child_process";
import { mkdtempSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { promisify } from "node:util";
import { Server } from "../../../packages/test-tools/src/bench/networked/processes.ts";
import { synod } from "../programs.ts";
import { scratch } from "../scratch.ts";
import { withServers, type Servers } from "../servers.ts";
import { Meter } from "./meter.ts";

export type Synod = Awaited<ReturnType<typeof clientsOf>>;
export type EtcdClient = ReturnType<typeof etcdClientOf>;
export type BullMq = Awaited<ReturnType<typeof startBullMq>>;

export interface Contenders {
  readonly synod: Synod;
  /** Synod through etcd's protocol. */
  readonly asEtcd: EtcdClient;
  readonly etcd: EtcdClient;
}

export const bullMqVersion = "6.9.14";
const run = promisify(execFile);

export function withContenders<Result>(use: (contenders: Contenders) => Promise<Result>): Promise<Result> {
  const flags = ["--machines", join(import.meta.dirname, "counters.ts")];
  const measure = async (nodes: Servers, members: Servers): Promise<Result> => {
    await using clients = await clientsOf(nodes);
    using asEtcd = etcdClientOf(nodes);
    using etcd = etcdClientOf(members);
    return await use({ synod: clients, asEtcd, etcd });
  };
  return withServers("etcd", (members) => withServers("Synod", (nodes) => measure(nodes, members), flags));
}

async function clientsOf({ client: folder, pids }: Servers) {
  const file = join(folder, "synod.yaml");
  const cluster = await connect({ ...(await loadClientConfigPromise({ file })), deadlineMs: 60_000 });
  const client = cluster.client();
  const meter = new Meter(pids);
  /** A program starts for each command, so it needs no warm-up. */
  const command = (items: number, words: readonly string[], input = "") =>
    meter.once(async () => {
      const options = { cwd: folder, env: { ...process.env, SYNOD_CONFIG: file }, maxBuffer: 2 ** 26 };
      const running = run(process.execPath, [synod, ...words], options);
      running.child.stdin?.end(input);
      return running.then(() => items);
    });
  const effects = KeyValue.over(client);
  return { cluster, client, effects, command, meter, [Symbol.asyncDispose]: () => cluster.close() };
}

function etcdClientOf({ endpoints, pids }: Servers) {
  const grpcOptions = { "grpc.max_receive_message_length": -1 };
  const client = new Etcd3({ hosts: endpoints.map((endpoint) => `http://${endpoint}`), grpcOptions });
  return { client, endpoints, meter: new Meter(pids), [Symbol.dispose]: () => client.close() };
}

/** One Redis, which syncs each write. */
export async function startBullMq() {
  const folder = mkdtempSync(join(scratch, "bullmq-"));
  await run("npm", [
    "install",
    "--prefix",
    folder,
    "--ignore-scripts",
    "--no-audit",
    `bullmq@${bullMqVersion}`,
    "ioredis@5",
  ]);
  const { Queue, Worker } = createRequire(join(folder, "package.json"))("bullmq");
  const [port] = await freePorts(1);
  const connection = { host: "127.0.0.1", port };
  const durable = ["--dir", folder, "--appendonly", "yes", "--appendfsync", "always", "--save", ""];
  const redis = new Server("redis-server", ["--bind", connection.host, "--port", String(port), ...durable]);
  await redis.start();
  return {
    meter: new Meter([redis.pid ?? NaN]),
    queue: (name: string) => new Queue(name, { connection, defaultJobOptions: { removeOnComplete: true } }),
    worker: (name: string, concurrency: number) => new Worker(name, async () => undefined, { connection, concurrency }),
    [Symbol.asyncDispose]: () => redis.end("SIGKILL"),
  };
}
