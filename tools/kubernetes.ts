/**
 * Runs two API servers of Kubernetes on three nodes of Synod: `npm run kubernetes -- OBJECTS`. It kills the leading node
 * again and again while objects are created, listed, watched, updated and deleted. This needs Go, and the first build
 * takes a quarter of an hour.
 */
import { connect, type ClusterStatus } from "@synod/client";
import { loadClientConfigPromise } from "@synod/node";
import { initCluster } from "@synod/node/init";
import { freePorts } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { NodeProcess } from "../packages/test-tools/src/torture/node-process.ts";
import { killedWithParent } from "../packages/test-tools/src/torture/tools.ts";
import { ApiServer, buildApiServer } from "./kubernetes/api-server.ts";
import { Load } from "./kubernetes/load.ts";
import { root } from "./workspace.ts";

const [, , given = "10000"] = process.argv;
const objects = Number(given);
if (!Number.isInteger(objects) || objects < 1) {
  throw new Error(`"${given}" is no number of objects: npm run kubernetes -- 10000`);
}
/** The time between the restart of one node and the end of the next. */
const restMs = 5000;
/** How long an event is kept: until all of them are created and listed, with some reserve. */
const eventSeconds = 120 + Math.ceil(objects / 50);

const program = buildApiServer();
const folder = mkdtempSync(join(tmpdir(), "synod-kubernetes-"));
console.log(`All logs are in ${folder} until the run has passed.`);
const ports = await freePorts(8);
const hosts = new Map([1, 2, 3].map((number) => [number, `127.0.0.1:${ports[number - 1]}`]));
const made = await Effect.runPromise(Effect.scoped(initCluster({ dir: join(folder, "nodes"), hosts })));
const places = ports.slice(3, 6).map((port) => `127.0.0.1:${port}`);
const nodes = made.nodes.map(({ node, folder: own }, index) => {
  const words = ["--config", join(own, "node.yaml"), "--observe", "127.0.0.1:0", "--etcd", places[index] ?? ""];
  return new NodeProcess({
    command: killedWithParent([process.execPath, join(root, "apps/synod/bin/synod.js"), "node", ...words]),
    log: join(folder, `node${node}.log`),
    onEnded: (how) => console.error(`node ${node} ${how}`),
  });
});

try {
  await Promise.all(nodes.map((each) => each.start()));
  await using cluster = await connect(await loadClientConfigPromise({ file: join(made.client, "synod.yaml") }));
  // The first call that needs revisions also needs all nodes.
  await cluster.client().range({ key: Buffer.from("/"), countOnly: true }, { deadlineMs: 60_000 });
  const etcd = places.map((place) => `https://${place}`);
  const keys = { client: made.client, server: made.nodes[0]?.folder ?? "" };
  const starting = ports.slice(6).map((port) => ApiServer.start({ program, folder, port, etcd, keys, eventSeconds }));
  await using servers = new AsyncDisposableStack();
  const clients = (await Promise.all(starting)).map((server) => servers.use(server).client);
  using load = new Load(clients, { objects, eventSeconds });
  await load.watch();
  const over = new AbortController();
  const killing = killLeaders(over.signal, () => cluster.status());
  await load.change().finally(() => over.abort());
  console.log(`Leading nodes killed: ${await killing}`);
  await load.settle();
} finally {
  await Promise.all(nodes.map((each) => each.end("SIGKILL")));
}
rmSync(folder, { recursive: true });

/** Kills the leading node repeatedly, until the signal is aborted. Resolves with the number of killed nodes. */
async function killLeaders(signal: AbortSignal, status: () => Promise<ClusterStatus>): Promise<number> {
  for (let killed = 0; ; killed++) {
    let node: NodeProcess | undefined;
    while (node === undefined) {
      await setTimeout(restMs, undefined, { signal }).catch(() => undefined);
      if (signal.aborted) return killed;
      const { leader, roles } = await status();
      // Three nodes tolerate the loss of one, so the node that was killed last must have returned.
      if (roles.every(({ running }) => running)) node = nodes[leader - 1];
    }
    await node.end("SIGKILL");
    await node.start();
  }
}
