/** Three nodes on loopback, each with its own thread, port and folder. */
import { connect, type RemoteCluster } from "@synod/client";
import { makeNodeFolder, Node, type NodeConfig, type NodeOptions } from "@synod/node/internal";
import { freePorts } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { patient } from "./patience.ts";

export interface ThreeNodes extends AsyncDisposable {
  readonly configs: readonly NodeConfig[];
  readonly endpoints: readonly string[];
  readonly notices: string[];
  start(node: number, options?: NodeOptions): Promise<Node>;
  /** Connects to the nodes at these endpoints, or to all. */
  connect(endpoints?: readonly string[]): Promise<RemoteCluster>;
}

const cluster = "6f1c1d4e-0b1a-8c8e-9a53-0a4f1e0f7b11";

export async function newThreeNodes(changes: Partial<NodeConfig> = {}): Promise<ThreeNodes> {
  const folder = await mkdtemp(join(tmpdir(), "synod-nodes-"));
  const ports = await freePorts(3);
  const nodes = Object.fromEntries(ports.map((port, i) => [i + 1, { host: "127.0.0.1", port }]));
  const configs = ports.map((port, i): NodeConfig => {
    const place = { host: "127.0.0.1", port };
    const node = i + 1;
    const own = {
      node,
      listen: place,
      advertise: place,
      observe: { host: "127.0.0.1", port: 0 },
      data: join(folder, `node${node}`),
    };
    const rest = { cluster, joining: false, nodes, protocol: "multi", clients: { tokens: [] } };
    return { ...rest, ...own, tls: "plain", ...changes };
  });
  const running = new Set<Node>();
  const notices: string[] = [];
  const all = ports.map((port) => `127.0.0.1:${port}`);
  return {
    configs,
    endpoints: all,
    notices,
    async start(number, options) {
      const config = configs[number - 1];
      if (config === undefined) throw new RangeError(`no node ${number}`);
      const node = await Node.start(config, {
        onNotice: (notice) => notices.push(`${number}: ${notice}`),
        ...options,
      });
      running.add(node);
      return node;
    },
    connect: (endpoints = all) => connect({ endpoints, tls: "plain", ...patient }),
    async [Symbol.asyncDispose]() {
      await Promise.all([...running].map((node) => node.close()));
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/** All of them, with new folders. */
export async function startAll(world: ThreeNodes): Promise<readonly Node[]> {
  await makeFolders(world);
  return Promise.all([1, 2, 3].map((node) => world.start(node)));
}

export async function makeFolders({ configs }: ThreeNodes): Promise<void> {
  for (const config of configs) await Effect.runPromise(makeNodeFolder(config));
}
