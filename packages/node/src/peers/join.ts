/** A peer inside a service, together with a client of its cluster. */
import { runPromise } from "@synod/actors";
import { connect, type RemoteCluster } from "@synod/client";
import { requireKnown, type Known } from "@synod/client/internal";
import { ConfigurationError } from "@synod/cluster";
import { inProgramOnly } from "@synod/machines/internal";
import { inspect } from "node:util";
import { loadPeerConfig } from "../config/load-peer-config.ts";
import { decodeText } from "../config/text-file.ts";
import { nodeVariables, type NodeFlag } from "../config/variables.ts";
import type { NodeOptions } from "../node.ts";
import { Peer } from "./peer.ts";

/** A setting that is missing here comes from its environment variable, such as SYNOD_PEERS, or from SYNOD_CONFIG. */
export interface JoinOptions extends Pick<NodeOptions, "machines" | "onNotice" | "meter"> {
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
  /** Any other setting of `synod node`, by the name of its flag. Those for clients of etcd have no effect. */
  readonly settings?: Readonly<Partial<Record<NodeFlag, string>>> | undefined;
  /** Ends the wait for the other instances. */
  readonly signal?: AbortSignal | undefined;
}

const known: Known<JoinOptions> = {
  ...{ peers: true, secret: true, data: true, listen: true, size: true, settings: true, signal: true },
  ...{ machines: true, onNotice: true, meter: true },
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
  requireKnown("joinCluster", options, known);
  const { peers, secret, data, listen, size, settings, signal, ...ofNode } = options;
  requireKnown("settings", settings, knownSettings);
  if ("data" in options && !data) {
    const message = `joinCluster: data: expected a folder, got ${inspect(data)}; to use SYNOD_DATA, leave the option out`;
    throw new ConfigurationError({ message });
  }
  const given = { peers: peers?.toString(), data, listen, size: size?.toString() };
  const flags = {
    ...settings,
    ...Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined)),
  };
  signal?.throwIfAborted();
  const text = secret instanceof Uint8Array ? decodeText(secret) : secret;
  const config = await runPromise(loadPeerConfig({ flags }, text));
  if (config.etcd !== undefined)
    process.emitWarning(
      "the setting etcd has no effect, because only synod node serves clients of etcd",
      "SynodWarning",
    );
  const peer = await Peer.start(config, ofNode);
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
