/** Serves etcd's protocol for a node. The server is a client of the cluster and uses the certificate of its node. */
import type { RemoteCluster } from "@synod/client";
import { connectBeside } from "@synod/client/internal";
import { clusterSource, EtcdServer, type ClusterSource, type EtcdServerOptions, type ServedAddress } from "@synod/etcd";
import { etcdUrlOf, type Node } from "@synod/node";
import {
  clusterOf,
  hasJoined,
  observationOf,
  portTo,
  prometheusText,
  statusOf,
  type PeerOfNode,
} from "@synod/node/internal";
import { showPlace, type Place, type TlsKeys } from "@synod/transports/network";
import { oneFullHandshake } from "@synod/transports/network/internal";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import type { TlsOptions } from "node:tls";
import { ProgramError } from "@synod/cli/failure";
import { AnnouncedMembers } from "./announced-members.ts";
import { followEtcdKeys, followNodeKeys, permissionsOf } from "./certificates.ts";
import { ClientJudge } from "./client-judge.ts";
import { metricsFor } from "./metrics.ts";
import { Probes } from "./probes.ts";
import { refusalOf } from "./refusal.ts";
import { peerNamesIn, SeenNodes } from "./seen-nodes.ts";

export interface EtcdAddress extends Place {
  /** The flag that names it. */
  readonly flag: string;
  /** Whether it has no TLS, even if there is a certificate. */
  readonly isPlain?: boolean;
  readonly hasOnlyPages?: boolean;
}

export interface EtcdSettings extends Pick<
  EtcdServerOptions,
  "maxRequestBytes" | "maxOperations" | "progressMs" | "certificatesNameUsers"
> {
  readonly addresses: readonly [EtcdAddress, ...EtcdAddress[]];
  readonly tls?: Pick<TlsOptions, "ciphers" | "minVersion" | "maxVersion">;
  readonly keptRevisions?: number | undefined;
  readonly maxLearners?: number | undefined;
}

/** The pause before the next attempt to reach the node, while it does not answer yet. */
const pause = "500 millis";
const joiningPause = "200 millis";
const probePause = "5 seconds";

/** Serves until the scope closes. Connections and watches remain when a certificate is renewed, but not when their authority is removed. */
export const serveNode = Effect.fnUntraced(function* (
  node: Node,
  settings: EtcdSettings,
  tell: (notice: string) => void,
  peer?: PeerOfNode,
): Effect.fn.Return<never, ProgramError, Scope.Scope> {
  const { config } = node;
  const { addresses, tls, keptRevisions: revisions, maxLearners, ...limits } = settings;
  const own = yield* followNodeKeys(config, tell);
  const shown = config.etcdTls === undefined ? own : yield* followEtcdKeys(config.etcdTls, tell);
  const secured = (): TlsOptions | undefined => shown && { ...tls, ...tlsOptionsOf(shown) };
  const cluster = yield* Effect.acquireRelease(reach(node, own), (reached) => Effect.promise(() => reached.close()));
  const source = sourceOf(cluster, node, peer, maxLearners);
  while (!(yield* Effect.promise(() => mayServe(node, source)))) yield* Effect.sleep(joiningPause);
  const probes = new Probes(cluster);
  const clients = yield* Effect.acquireRelease(
    Effect.sync(() => new ClientJudge(node, own, shown)),
    (judge) => Effect.sync(() => judge.close()),
  );
  const listening = <Result>(address: EtcdAddress, open: (at: ServedAddress) => Promise<Result>) =>
    Effect.tryPromise({
      try: () => open({ ...address, judge: clients, tls: address.isPlain === true ? undefined : secured() }),
      catch: (failure) => new ProgramError({ message: refusalOf(address, failure, address.flag) }),
    });
  const [first, ...further] = addresses;
  const server = yield* Effect.acquireRelease(
    listening(first, (address) =>
      EtcdServer.start({
        ...address,
        ...limits,
        // The node itself answers serializable reads, even if it cannot reach the others.
        store: cluster.client({ replica: config.node }),
        history: { seconds: config.etcdHistorySeconds, sizeBytes: config.etcdHistoryBytes, revisions },
        permissionOf: permissionsOf(config.isPeer ? undefined : own),
        cluster: source,
        metrics: async (state, calls) =>
          prometheusText(await observationOf(node), metricsFor({ state, calls, probes })),
      }),
    ),
    (started) => Effect.promise(() => started.close()),
  );
  clients.oversee(server);
  for (const address of further) yield* listening(address, (at) => server.listen(at));
  shown?.watch(() => {
    server.renew({ ...secured() });
    tell("clients of etcd are served with the renewed certificate");
  });
  const served = {
    ...config,
    etcd: { ...first, port: server.port },
    ...(first.isPlain && { etcdTls: "plain" as const }),
  };
  tell(`clients of etcd are served at ${etcdUrlOf(served) ?? ""}`);
  for (;;) {
    const { members = [] } = yield* Effect.promise(() => source.view());
    const others = members.filter(({ id, node: number }) => id !== source.memberId && number !== 0);
    yield* Effect.promise(() => probes.probe(others));
    yield* Effect.sleep(probePause);
  }
}, Effect.scoped);

function sourceOf(cluster: RemoteCluster, node: Node, peer?: PeerOfNode, maxLearners?: number): ClusterSource {
  const { config } = node;
  const nodes = new SeenNodes(cluster, config, peer && peerNamesIn(cluster, clusterOf(peer.founders), peer));
  const status = () => nodes.status();
  const ownRoles = async () => (await node.status()).roles;
  const seen = { name: config.cluster, node: config.node, status, ownRoles, administration: cluster };
  if (peer?.announced === undefined)
    return clusterSource({ ...seen, key: peer?.name, members: () => nodes.members(), others: () => nodes.others() });
  const membership = new AnnouncedMembers(cluster, peer.announced, status, maxLearners);
  const key = String(peer.announced.id);
  return clusterSource({ ...seen, key, members: (isForClient) => membership.members(isForClient), membership });
}

/**
 * A new or returned node could pass calls on before it votes. But `etcdctl endpoint health` would then call it healthy, and an operator
 * would stop the next member, which the majority still needs. Only a learner must answer earlier, to be promoted.
 */
async function mayServe(node: Node, source: ClusterSource): Promise<boolean> {
  const { isPeer, protocol } = node.config;
  if (isPeer !== true && protocol !== "cheap") return true;
  const seen = await observationOf(node);
  const { leader, commitPoint = 0 } = statusOf(seen, "proposer");
  // With a witness, only a leader can tell a machine that it was removed while it was down.
  if (hasJoined(seen)) return isPeer === true || leader !== 0;
  // Before the first heartbeat it knows only the first members, and may take itself for a learner.
  return commitPoint !== 0 && (await source.view()).isLearner === true;
}

/** A starting node accepts clients only after it has read its log. */
const reach = Effect.fnUntraced(function* (node: Node, keys: TlsKeys | undefined) {
  const local = { node: node.config.node, openPort: () => portTo(node) };
  const endpoints = [showPlace(node.config.advertise)];
  for (;;) {
    const cluster = yield* Effect.promise(() =>
      connectBeside(local, { endpoints, tls: keys ?? "plain" }).catch(() => undefined),
    );
    if (cluster !== undefined) return cluster;
    // A node that a recovery has replaced never accepts clients, and must still be able to stop.
    yield* Effect.interruptible(Effect.sleep(pause));
  }
});

/** If an authority is configured, clients must have a certificate that it has signed. */
function tlsOptionsOf({ authority, certificate, key }: TlsKeys) {
  const keys = { cert: certificate ?? "", key: key ?? "" };
  return authority === ""
    ? keys
    : { ...keys, ...oneFullHandshake, ca: authority, requestCert: true, rejectUnauthorized: true };
}
