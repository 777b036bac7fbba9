/** A peer inside a service, together with a client of its cluster. */
import { runPromise } from "@synod/actors/internal";
import { ConfigurationError, requireKnown, type Known } from "@synod/calls/internal";
import { connect, type RemoteCluster } from "@synod/client";
import { type ClusterOptions } from "@synod/cluster";
import { checkOptions } from "@synod/cluster/internal/parts";
import { inProgramOnly } from "@synod/machines/internal";
import * as Struct from "effect/Struct";
import { inspect } from "node:util";
import { loadPeerConfig } from "./load-config/load-config.ts";
import { clusterSettings, type PeerConfig } from "./config/node-config.ts";
import { decodeText } from "./config/text-file.ts";
import { nodeVariables, type NodeFlag } from "./config/variables.ts";
import type { NodeOptions } from "./node.ts";
import { Peer } from "./peers/peer.ts";

/** A setting that is missing here comes from its environment variable, such as SYNOD_PEERS, or from SYNOD_CONFIG. */
export interface JoinOptions
  extends Pick<NodeOptions, "machines" | "onNotice" | "meter">, Pick<ClusterOptions, (typeof clusterSettings)[number]> {
  /** `HOST` or `HOST:PORT` of all instances, including this one; as a list, or separated by commas. */
  readonly peers?: string | readonly string[] | undefined;
  /** The same on all instances, with at least 16 characters, as text or as the bytes of a file. It secures all connections, unless certificates are given. */
  readonly secret?: string | Uint8Array | undefined;
  /** The data folder of this instance; `undefined` is refused. */
  readonly data?: string | undefined;
  /** The address `HOST:PORT` at which this instance listens; `[::]:4400` by default. */
  readonly listen?: string | undefined;
  /** The number of instances. Set it if `peers` is one name with several addresses. */
  readonly size?: number | undefined;
  /** Any other setting of `synod node`, by the name of its flag. With `etcd`, this instance also serves clients of etcd. */
  readonly settings?: Readonly<Partial<Record<NodeFlag, string>>> | undefined;
  /** Ends the wait for the other instances. */
  readonly signal?: AbortSignal | undefined;
}

const known: Known<JoinOptions> = {
  ...{ peers: true, secret: true, data: true, listen: true, size: true, settings: true, signal: true },
  ...{ machines: true, onNotice: true, meter: true, protocol: true, quorums: true, reads: true },
  ...{ electionTimeoutMs: true, callLimitMs: true, snapshotBytes: true, segmentBytes: true },
  ...{ quotaBytes: true, rowLimitBytes: true },
};

/** Why the other options of `Cluster.start` do not apply. */
const refusals: Readonly<Record<Exclude<keyof ClusterOptions, keyof JoinOptions>, string>> = {
  nodes: "each instance runs one node, so peers or size gives their number",
  placement: "a separate node arranges its threads itself",
  paths: "a separate node arranges its threads itself",
  learning: "separate nodes send their votes only to the leader",
  recovery: "it concerns Fast Paxos, and peers run multi",
  signatures: "peers run multi, which signs no messages",
  machine: "peers need the store to replace a lost node, and machines from defineMachine run beside it",
};

const knownSettings = Object.fromEntries(nodeVariables.map(({ name }) => [name, true] as const));

/**
 * Runs a node in this process, and connects to its cluster. Instances with empty folders form one cluster, and one that has
 * lost its folder gets the data from the others. Until that is possible, this waits, and logs why. `close` also stops the
 * node.
 *
 * @example
 * const cluster = await joinCluster({ peers: "a.example,b.example,c.example", secret, data: "./data" });
 */
export async function joinCluster(options: JoinOptions = {}): Promise<RemoteCluster> {
  // A command that imports the service for its machines lacks the service's settings.
  await inProgramOnly();
  const config = await configOf(options);
  const { signal } = options;
  const peer = await Peer.start(config, Struct.pick(options, ["machines", "onNotice", "meter"]));
  const stop = (): void => void peer.close();
  signal?.addEventListener("abort", stop);
  try {
    signal?.throwIfAborted();
    const connection = await peer.connection();
    // `connect` would wait for a stopped peer until its deadline.
    signal?.throwIfAborted();
    signal?.removeEventListener("abort", stop);
    const cluster = await connect({ ...connection, deadlineMs: 30_000 });
    const closeClients = cluster.close.bind(cluster);
    if (signal?.aborted === true) await closeClients();
    signal?.throwIfAborted();
    return Object.assign(cluster, { close: () => closeClients().then(() => peer.close()) });
  } catch (failure) {
    await peer.close();
    signal?.throwIfAborted();
    throw failure;
  } finally {
    signal?.removeEventListener("abort", stop);
  }
}

async function configOf(options: JoinOptions): Promise<PeerConfig> {
  const refuse = (why: string) => new ConfigurationError({ message: `joinCluster: ${why}` });
  for (const [name, why] of Object.entries(refusals))
    if (Object(options)[name] !== undefined) throw refuse(`${name}: ${why}; leave this option out`);
  requireKnown("joinCluster", options, known);
  const { peers, secret, data, listen, size, settings, signal, protocol = "multi", machines } = options;
  requireKnown("settings", settings, knownSettings);
  if ("data" in options && !data)
    throw refuse(`data: expected a folder, got ${inspect(data)}; to use SYNOD_DATA, leave the option out`);
  if (protocol !== "multi") throw refuse(`protocol: peers run only multi, got ${inspect(protocol)}`);
  signal?.throwIfAborted();
  const flags = { ...settings, ...definedIn({ peers: peers?.toString(), data, listen, size: size?.toString() }) };
  const loaded = await runPromise(
    loadPeerConfig({ flags }, secret instanceof Uint8Array ? decodeText(secret) : secret),
  );
  const config = { ...loaded, ...definedIn(Struct.pick(options, clusterSettings)) };
  // The node checks them too, but only when all instances run. Quorums must wait for that: they depend on the number of founders.
  await runPromise(checkOptions({ ...Struct.pick(config, clusterSettings), quorums: undefined, machines }));
  return config;
}

function definedIn(options: object): object {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined));
}
