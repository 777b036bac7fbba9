/** Serves etcd's protocol for a cluster in this process. */
import type { Cluster } from "@synod/cluster";
import { clusterSource, EtcdServer, type EtcdHistory } from "@synod/etcd";
import { refusalOf } from "@synod/node/internal";
import { showPlace, type Place } from "@synod/transports/internal/network";
import { randomUUID } from "node:crypto";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { ProgramError } from "@synod/cli/failure";

/** Clients of etcd see the process as one member, because they reach all its nodes at one address. */
const member = 1;

/** Serves until the scope closes. Resolves with the address. */
export const serveUp = Effect.fnUntraced(function* (
  cluster: Cluster,
  place: Place,
  history?: EtcdHistory,
  electionTimeoutMs?: number,
): Effect.fn.Return<string, ProgramError, Scope.Scope> {
  const openClient = Effect.acquireRelease(
    Effect.try({
      try: () => cluster.client(),
      catch: (failure) => new ProgramError({ message: `--etcd: ${String(failure)}` }),
    }),
    (client) => Effect.sync(() => client.close()),
  );
  const store = yield* openClient;
  const renewals = yield* openClient;
  let url = "";
  const source = clusterSource({
    name: cluster.options.data ?? randomUUID(),
    node: member,
    electionTimeoutMs,
    members: () => [{ node: member, name: "default", peerUrls: [url], clientUrls: [url] }],
    status: () => cluster.status(),
    memberOf: () => member,
  });
  const server = yield* Effect.acquireRelease(
    Effect.tryPromise({
      try: () => EtcdServer.start({ store, renewals, cluster: source, history, ...place }),
      catch: (failure) => new ProgramError({ message: refusalOf(place, failure) }),
    }),
    (started) => Effect.promise(() => started.close()),
  );
  url = `http://${showPlace({ ...place, port: server.port })}`;
  return url;
});
