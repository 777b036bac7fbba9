/** Three durable nodes of Synod or members of etcd, as processes that serve etcd's protocol without TLS. */
import { freePorts } from "@synod/transports/network";
import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";
import { serverSeconds } from "../../packages/test-tools/src/bench/networked/contender.ts";
import { Server } from "../../packages/test-tools/src/bench/networked/processes.ts";
import { synod } from "./programs.ts";
import { scratch } from "./scratch.ts";

export const stores = ["Synod", "etcd"] as const;
export type Store = (typeof stores)[number];

export interface Servers {
  readonly endpoints: readonly string[];
  readonly pids: readonly number[];
  /** The folder with the settings of a client of Synod. */
  readonly client: string;
  /** The processor time of all three. */
  readonly seconds: () => number;
  /** The resident memory of the largest. */
  readonly megabytes: () => number;
  /** Runs etcd's program `benchmark`. Rejects if a call fails. */
  readonly load: (words: readonly string[]) => Promise<void>;
}

const run = promisify(execFile);
const startMs = 60_000;
const quotaBytes = 8 * 2 ** 30;

/** @param flags further ones for the nodes of Synod */
export async function withServers<Result>(
  store: Store,
  use: (servers: Servers) => Promise<Result>,
  flags: readonly string[] = [],
): Promise<Result> {
  const folder = mkdtempSync(join(scratch, "servers-"));
  const places = (await freePorts(6)).map((port) => `127.0.0.1:${port}`);
  const endpoints = places.slice(0, 3);
  const peers = places.slice(3);
  const servers =
    store === "etcd" ? etcdMembers(folder, endpoints, peers) : await synodNodes(folder, endpoints, peers, flags);
  try {
    await Promise.all(servers.map((server) => server.start()));
    for (const endpoint of endpoints) await untilHealthy(endpoint);
    return await use({
      endpoints,
      pids: servers.flatMap(({ pid }) => pid ?? []),
      client: join(folder, "nodes", "client"),
      seconds: () => serverSeconds({ servers }) ?? NaN,
      megabytes: () => Math.max(...servers.map(megabytesOf)),
      load: async (words) => {
        const { stdout } = await run("benchmark", [`--endpoints=${endpoints.join()}`, ...words], {
          maxBuffer: 2 ** 26,
        });
        const failed = /Error distribution[^]*/.exec(stdout)?.[0];
        if (failed !== undefined) throw new Error(`${store} has failed calls of ${words.join(" ")}:\n${failed}`);
      },
    });
  } finally {
    await Promise.all(servers.map((server) => server.end("SIGKILL")));
    rmSync(folder, { recursive: true });
  }
}

async function synodNodes(
  folder: string,
  endpoints: readonly string[],
  peers: readonly string[],
  flags: readonly string[],
): Promise<Server[]> {
  const hosts = peers.flatMap((peer, index) => ["--host", `${index + 1}=${peer}`]);
  await run(process.execPath, [synod, "init", "--dir", join(folder, "nodes"), ...hosts]);
  return endpoints.map(
    (endpoint, index) =>
      new Server(process.execPath, [
        ...[synod, "node", "--config", join(folder, "nodes", `node${index + 1}`, "node.yaml")],
        ...["--etcd", endpoint, "--etcd-tls", "plain", "--observe", "127.0.0.1:0", `--quota-bytes=${quotaBytes}`],
        ...flags,
      ]),
  );
}

function etcdMembers(folder: string, endpoints: readonly string[], peers: readonly string[]): Server[] {
  const initial = peers.map((peer, index) => `member${index}=http://${peer}`).join();
  return endpoints.map(
    (endpoint, index) =>
      new Server("etcd", [
        ...[`--name=member${index}`, `--data-dir=${join(folder, String(index))}`, `--initial-cluster=${initial}`],
        ...["listen-client-urls", "advertise-client-urls"].map((flag) => `--${flag}=http://${endpoint}`),
        ...["listen-peer-urls", "initial-advertise-peer-urls"].map((flag) => `--${flag}=http://${peers[index]}`),
        ...["--log-level=error", `--quota-backend-bytes=${quotaBytes}`],
      ]),
  );
}

async function untilHealthy(endpoint: string): Promise<void> {
  for (const until = Date.now() + startMs; ; await setTimeout(200)) {
    const health = await fetch(`http://${endpoint}/health`).then((answer) => answer.text(), String);
    if (health.includes("true")) return;
    if (Date.now() > until) throw new Error(`${endpoint} has not started: ${health}`);
  }
}

function megabytesOf({ pid }: Server): number {
  return (1024 * Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1])) / 1e6;
}
