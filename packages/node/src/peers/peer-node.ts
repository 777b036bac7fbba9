/** The present node of a peer, with a client through which the peer changes the members. */
import { connect, type RemoteCluster } from "@synod/client";
import type { Founder, NodeView } from "@synod/protocol/internal";
import { showPlace, type Place, type TlsKeys } from "@synod/transports/network";
import type { CertificateFiles, NodeConfig, PeerConfig } from "../config/node-config.ts";
import type { Node } from "../node.ts";
import { lineageOf } from "./peer-state.ts";

export interface NodePlace {
  readonly founders: readonly Founder[];
  readonly node: number;
  readonly data: string;
  readonly advertise: Place;
  readonly tls: CertificateFiles | "plain";
}

/** A node learns the addresses of the others from its peer, so the configuration needs only their count. */
export function nodeConfigOf(config: PeerConfig, { founders, ...place }: NodePlace): NodeConfig {
  const nodes = Object.fromEntries(founders.map((_, index) => [index + 1, place.advertise]));
  return {
    ...config,
    ...place,
    cluster: lineageOf(founders).cluster,
    nodes,
    joining: place.node > founders.length,
    isPeer: true,
  };
}

/** Undefined while its proposer does not run. */
export async function viewOf(node: Node, met: readonly number[]): Promise<NodeView | undefined> {
  const status = (await node.status()).roles.find(({ role }) => role === "proposer")?.report?.status;
  if (status === undefined) return undefined;
  const members = String(status["members"]).split(",").map(Number);
  return { membership: Number(status["membership"]), members, highest: Number(status["highestNode"]), met };
}

export async function withCluster<Result>(
  endpoints: readonly Place[],
  tls: TlsKeys | undefined,
  use: (cluster: RemoteCluster) => Promise<Result>,
): Promise<Result> {
  const cluster = await connect({ endpoints: endpoints.map(showPlace), tls: tls ?? "plain" });
  try {
    return await use(cluster);
  } finally {
    await cluster.close();
  }
}
