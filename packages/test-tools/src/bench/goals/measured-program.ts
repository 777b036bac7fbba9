/**
 * The process in which `synod bench --goals` measures a cluster. It loads no more than a program with a cluster does, because
 * the figures are those of a whole process.
 */
import type { KeyValueClient } from "@synod/client";
import { Cluster } from "@synod/cluster";
import { performance } from "node:perf_hooks";
import { setTimeout } from "node:timers/promises";
import { patient } from "../asking.ts";
import { newClusterLoad, type ClusterLoad } from "../load.ts";
import { Meter, rounded, type Connect, type Load } from "../measure.ts";
import type { Figures } from "./goals.ts";

/** What a process measures. */
export interface Trial {
  readonly name: keyof typeof measurements;
  readonly placement: "node" | "cluster";
  /** The data folder; undefined for a cluster in memory. */
  readonly data: string | undefined;
  /** The duration of each measurement. */
  readonly seconds: number;
}

const measurements = {
  "low load": measureLowLoad,
  "1 client": async (cluster: Cluster, seconds: number): Promise<Figures> => {
    const { first, later } = await putsPerCoreSecond(cluster, { clients: 1, payloadBytes: 16, seconds });
    return { firstToLater: rounded(later / first, 1) };
  },
  "1 KiB": async (cluster: Cluster, seconds: number): Promise<Figures> => {
    const { later } = await putsPerCoreSecond(cluster, { clients: 512, payloadBytes: 1024, seconds });
    return { kibibyte: later };
  },
  "64 KiB": async (cluster: Cluster, seconds: number): Promise<Figures> => {
    const { later } = await putsPerCoreSecond(cluster, { clients: 64, payloadBytes: 64 * 1024, seconds });
    return { sixtyFourKibibytes: later };
  },
};

const putsPerSecond = 100;
const firstPuts = 1000;
/** The nodes elect a leader in this time, and V8 finishes the work of the start. */
const settlingMs = 2000;

async function measureLowLoad(cluster: Cluster, seconds: number): Promise<Figures> {
  await setTimeout(settlingMs);
  const idlePercent = await percentOf(() => setTimeout(1000 * seconds));
  const idleMegabytes = Math.round(process.memoryUsage.rss() / 1e6);
  const client = cluster.client();
  // The first put opens the client's session.
  await client.put("key-0", "", patient);
  const firstPercent = await percentOf(() => putAtRate(client, seconds));
  // Puts at full speed make V8 optimise the code.
  const load = { clients: 1, payloadBytes: 16, seconds };
  const clients = connectTo(cluster, load);
  await new Meter(load).round(seconds, (failed) => clients.connect(failed));
  const laterPercent = await percentOf(() => putAtRate(client, seconds));
  return { idlePercent, idleMegabytes, firstPercent, laterPercent };
}

/** Measures the first thousand puts, and those after a warm-up. */
async function putsPerCoreSecond(
  cluster: Cluster,
  load: Load,
): Promise<{ readonly first: number; readonly later: number }> {
  const clients = connectTo(cluster, load);
  await clients.ready();
  const connect = (failed: (reason: unknown) => void): Connect => clients.connect(failed);
  const first = new Meter(load);
  const warmUp = new Meter(load);
  const later = new Meter(load);
  await first.first(firstPuts, load.seconds, connect);
  await warmUp.round(load.seconds, connect);
  await later.round(load.seconds, connect);
  return { first: first.report().opsPerCoreSecond, later: later.report().opsPerCoreSecond };
}

function connectTo(cluster: Cluster, load: Load): ClusterLoad {
  return newClusterLoad({ ...load, operation: "put", keys: undefined }, cluster);
}

/** Puts at a constant rate, and waits for the answers. */
async function putAtRate(client: KeyValueClient, seconds: number): Promise<void> {
  const from = performance.now();
  const puts: Promise<void>[] = [];
  for (let next = 1; next <= seconds * putsPerSecond; next++) {
    puts.push(client.put(`key-${next % 10}`, "0123456789abcdef", patient));
    await setTimeout(Math.max(0, from + (1000 * next) / putsPerSecond - performance.now()));
  }
  await Promise.all(puts);
}

/** The processor time of this process in percent of a core. */
async function percentOf(during: () => Promise<unknown>): Promise<number> {
  const from = performance.now();
  const cpuFrom = process.cpuUsage();
  await during();
  const { user, system } = process.cpuUsage(cpuFrom);
  return rounded((user + system) / (performance.now() - from) / 10, 1);
}

// If the command ends early, this process ends as well.
process.on("disconnect", () => process.exit());
const { name, placement, data, seconds }: Trial = JSON.parse(process.argv[2] ?? "");
const cluster = await Cluster.start({ nodes: 3, placement, ...(data === undefined ? {} : { data }) });
const figures = await measurements[name](cluster, seconds);
await cluster.close();
process.send?.(figures, () => process.exit());
