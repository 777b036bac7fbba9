/**
 * Measures nodes that serve etcd's protocol with a million keys, and then a put beside 10,000 watches and 10,000 leases,
 * and beside a watch whose client does not read.
 * Writes the figures to docs/benchmarks.md, as a part of `npm run benchmarks:etcd`. It takes about three minutes on an
 * idle machine. `node --conditions=@synod/source tools/etcd-store-benchmark.ts 50000 500` prints the figures of a
 * smaller store with fewer watches and leases instead.
 */
import { connect, type KeyValueClient } from "@synod/client";
import { loadClientConfigPromise } from "@synod/node";
import { initCluster } from "@synod/node/init";
import { freePorts } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { request, type IncomingMessage } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { serverSeconds } from "../packages/test-tools/src/bench/networked/contender.ts";
import { Server } from "../packages/test-tools/src/bench/networked/processes.ts";
import { grouped, writeFigures } from "./figures.ts";
import { root } from "./workspace.ts";

const [, , ...given] = process.argv;
const [keys = 1_000_000, others = 10_000] = given.map(Number);
const nodes = 3;
const value = Buffer.alloc(100, "v");
const ofTransaction = 128;
const measuredPuts = Math.min(10_000, keys);
/** How many calls are under way at the same time. */
const atOnce = 64;
const patient = { deadlineMs: 300_000 };

const folder = mkdtempSync(join(tmpdir(), "synod-etcd-store-"));
const ports = await freePorts(2 * nodes);
const hosts = new Map(ports.slice(0, nodes).map((port, index) => [index + 1, `127.0.0.1:${port}`]));
const made = await Effect.runPromise(Effect.scoped(initCluster({ dir: join(folder, "nodes"), hosts })));
const places = ports.slice(nodes).map((port) => `127.0.0.1:${port}`);
const servers = made.nodes.map(({ folder: own }, index) => {
  const words = ["--config", join(own, "node.yaml"), "--observe", "127.0.0.1:0"];
  const etcd = ["--etcd", places[index] ?? "", "--etcd-tls", "plain"];
  return new Server(process.execPath, [join(root, "apps/synod/bin/synod.js"), "node", ...words, ...etcd]);
});

/** Makes numbered calls, so many at once. */
async function eachOf(count: number, call: (index: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < count) await call(next++);
  };
  await Promise.all(Array.from({ length: atOnce }, work));
}

/** The first call that needs revisions also needs all nodes, and some may still start. */
async function untilAllAnswer(client: KeyValueClient): Promise<void> {
  const until = performance.now() + patient.deadlineMs;
  for (;;) {
    try {
      await client.range({ key: Buffer.from("/"), countOnly: true }, patient);
      return;
    } catch (failure) {
      if (performance.now() > until) throw failure;
      await setTimeout(500);
    }
  }
}

/** The largest memory of a node in megabytes: `VmRSS` now, `VmHWM` at any time. */
function megabytes(field: "VmRSS" | "VmHWM"): number {
  const each = servers.map(({ pid }) => {
    const [, kibibytes = "0"] =
      new RegExp(`^${field}:\\s+(\\d+)`, "m").exec(readFileSync(`/proc/${pid}/status`, "utf8")) ?? [];
    return (Number(kibibytes) * 1024) / 1e6;
  });
  return Math.round(Math.max(...each));
}

/** The processor time of all nodes for one put, in microseconds. */
async function costOfPut(client: KeyValueClient): Promise<number> {
  const before = serverSeconds({ servers }) ?? 0;
  await eachOf(measuredPuts, (index) => client.put(`others/${index % 1000}`, value, patient));
  return Math.round((1e6 * ((serverSeconds({ servers }) ?? 0) - before)) / measuredPuts);
}

interface WatchedKeys {
  readonly key: string;
  readonly end?: string;
}

/** Creates watches at a node, all in one stream. Resolves with the answers when the server begins to send them. */
async function watch(place: string, watches: readonly WatchedKeys[]): Promise<IncomingMessage> {
  const creating = watches.map(({ key, end = "" }) => {
    const [from, to] = [key, end].map((text) => Buffer.from(text).toString("base64"));
    return JSON.stringify({ create_request: { key: from, range_end: to } });
  });
  const asked = request(`http://${place}/v3/watch`, { method: "POST" }).end(creating.join(""));
  const [answers] = (await once(asked, "response")) as [IncomingMessage];
  // At the end, the nodes are killed while the watches are open.
  for (const end of [asked, answers]) end.on("error", () => undefined);
  return answers;
}

/** Creates watches of single keys at all nodes. The keys are before and after those that are put. */
async function watchOthers(count: number, name: string): Promise<void> {
  const all = Array.from({ length: count }, (_, index) => ({
    key: `${index % 2 === 0 ? "before" : "past"}/${name}${index}`,
  }));
  await Promise.all(
    places.map(async (place, node) => {
      const own = all.filter((_, index) => Math.floor(index / 2) % nodes === node);
      const answers = await watch(place, own);
      let created = 0;
      await new Promise<void>((resolve) => {
        answers.on("data", (bytes: Buffer) => {
          // There is one answer for each watch, each on its own line.
          created += bytes.toString("latin1").split("\n").length - 1;
          if (created === own.length) resolve();
        });
      });
    }),
  );
}

const rows: string[] = [];
const note = (what: string, figure: string): void => {
  process.stderr.write(`${what}: ${figure}\n`);
  rows.push(`| ${what} | ${figure} |`);
};

try {
  await Promise.all(servers.map((server) => server.start()));
  const settings = await loadClientConfigPromise({ file: join(made.client, "synod.yaml") });
  await using cluster = await connect({ ...settings, ...patient });
  const client = cluster.client();
  await untilAllAnswer(client);
  note("memory of a node without data", `${megabytes("VmRSS")} MB`);

  await eachOf(Math.ceil(keys / ofTransaction), async (index) => {
    const first = index * ofTransaction;
    const numbers = Array.from({ length: Math.min(ofTransaction, keys - first) }, (_, offset) => first + offset);
    const put = (number: number) => ({ kind: "put", key: Buffer.from(`objects/${number}`), value }) as const;
    await client.transact({ compare: [], success: numbers.map(put), failure: [] }, patient);
  });
  note(`with ${grouped(keys)} keys`, `${megabytes("VmRSS")} MB`);
  note("the most that a node took meanwhile", `${megabytes("VmHWM")} MB`);

  await costOfPut(client);
  note("processor time of a put", `${await costOfPut(client)} µs`);
  await watchOthers(2 * nodes, "few/");
  note("with two watches of other keys at each node", `${await costOfPut(client)} µs`);
  await watchOthers(others, "many/");
  await eachOf(others, async (index) => {
    const { id } = await client.grantLease({ ttlSeconds: 3600 }, patient);
    const put = { kind: "put", key: Buffer.from(`leased/${index}`), value, lease: id } as const;
    await client.transact({ compare: [], success: [put], failure: [] }, patient);
  });
  note(`with ${grouped(others)} watches and ${grouped(others)} leases of other keys`, `${await costOfPut(client)} µs`);
  for (const place of places) await watch(place, [{ key: "others/", end: "others0" }]);
  await costOfPut(client);
  note("and with a watch of the put keys at each node, whose client does not read", `${await costOfPut(client)} µs`);
} finally {
  await Promise.all(servers.map((server) => server.end("SIGKILL")));
  rmSync(folder, { recursive: true });
}

if (given.length === 0) writeFigures("etcd-store-benchmark.ts", ["| measured | figure |", "| --- | ---: |", ...rows]);
process.exit();
