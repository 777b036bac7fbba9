/** The present node of a peer, with a client through which the peer changes the members. */
import type { RemoteCluster } from "@synod/client";
import { connectWith } from "@synod/client/internal";
import type { Founder, NodeView } from "@synod/protocol/internal";
import { showPlace, type Place, type TlsKeys } from "@synod/transports/internal/network";
import type { CertificateFiles, NodeConfig, PeerConfig } from "../config/node-config.ts";
import type { Node } from "../node.ts";
import { lineageOf } from "../data-folder/peer-state.ts";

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
  const lacksLeader = status["leader"] === 0;
  const { threads } = await node.parts.observer.look();
  return {
    membership: Number(status["membership"]),
    members,
    highest: Number(status["highestNode"]),
    met,
    lacksLeader,
    majority: threads[0]?.network?.majority ?? "none",
  };
}

/** Never uses the cluster that has replaced the one with these founders, although its nodes may have the same addresses. */
export async function withCluster<Result>(
  founders: readonly Founder[],
  places: readonly Place[],
  tls: TlsKeys | undefined,
  use: (cluster: RemoteCluster) => Promise<Result>,
): Promise<Result> {
  const cluster = await connectWith({ endpoints: places.map(showPlace), tls: tls ?? "plain" }, lineageOf(founders));
  try {
    return await use(cluster);
  } finally {
    await cluster.close();
  }
}
