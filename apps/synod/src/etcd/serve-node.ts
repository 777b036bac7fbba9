/** Serves etcd's protocol for a node. The server is a client of the cluster and uses the certificate of its node. */
import { connect } from "@synod/client";
import { clusterSource, EtcdServer } from "@synod/etcd";
import { etcdUrlOf, type NodeConfig } from "@synod/node";
import { showPlace, type Place, type TlsKeys } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { ProgramError } from "../failure.ts";
import { followEtcdKeys, followNodeKeys, permissionsOf } from "./certificates.ts";
import { refusalOf } from "./refusal.ts";
import { SeenNodes } from "./seen-nodes.ts";

/** The pause before the next attempt to reach the node, while it does not answer yet. */
const pause = "500 millis";

/** Serves until the scope closes. Connections and watches remain when a certificate is renewed. */
export const serveNode = Effect.fnUntraced(function* (
  config: NodeConfig,
  place: Place,
  tell: (notice: string) => void,
): Effect.fn.Return<never, ProgramError, Scope.Scope> {
  const { etcdTls, node, cluster: name } = config;
  const own = yield* followNodeKeys(config, tell);
  const shown = etcdTls === undefined ? own : yield* followEtcdKeys(etcdTls, tell);
  const cluster = yield* Effect.acquireRelease(reach(config, own), (reached) => Effect.promise(() => reached.close()));
  const members = new SeenNodes(cluster, config);
  const server = yield* Effect.acquireRelease(
    Effect.tryPromise({
      try: () =>
        EtcdServer.start({
          ...place,
          // The node itself answers serializable reads, even if it cannot reach the others.
          store: cluster.client({ replica: node }),
          history: { seconds: config.etcdHistorySeconds, sizeBytes: config.etcdHistoryBytes },
          tls: shown && tlsOptionsOf(shown),
          permissionOf: permissionsOf(config.isPeer ? undefined : own),
          cluster: clusterSource({
            name,
            node,
            status: () => members.status(),
            members: () => members.members(),
            others: () => members.others(),
            administration: cluster,
          }),
        }),
      catch: (failure) => new ProgramError({ message: refusalOf(place, failure) }),
    }),
    (started) => Effect.promise(() => started.close()),
  );
  if (shown !== undefined) {
    shown.onRenewed = () => {
      server.renew(tlsOptionsOf(shown));
      tell("clients of etcd are served with the renewed certificate");
    };
  }
  tell(`clients of etcd are served at ${etcdUrlOf({ ...config, etcd: { ...place, port: server.port } }) ?? ""}`);
  return yield* Effect.never;
}, Effect.scoped);

/** A starting node accepts clients only after it has read its log. */
const reach = Effect.fnUntraced(function* ({ listen, advertise }: NodeConfig, keys: TlsKeys | undefined) {
  const isAnywhere = /^(::|0\.0\.0\.0)$/.test(listen.host);
  const own = listen.port === 0 ? advertise : { ...listen, host: isAnywhere ? "127.0.0.1" : listen.host };
  for (;;) {
    const cluster = yield* Effect.promise(() =>
      connect({ endpoints: [showPlace(own)], tls: keys ?? "plain" }).catch(() => undefined),
    );
    if (cluster !== undefined) return cluster;
    yield* Effect.sleep(pause);
  }
});

/** If an authority is configured, clients must have a certificate that it has signed. */
function tlsOptionsOf({ authority, certificate, key }: TlsKeys) {
  const keys = { cert: certificate ?? "", key: key ?? "" };
  return authority === "" ? keys : { ...keys, ca: authority, requestCert: true, rejectUnauthorized: true };
}
