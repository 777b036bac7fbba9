/** Runs the server for clients of etcd in a node's state thread, and gives it certificates and metrics. */
import { mayPass, pause, type NoticeEvent } from "@synod/actors/internal";
import { ConfigurationError } from "@synod/calls/internal";
import { errorMessage } from "@synod/storage/internal";
import type { TlsKeys } from "@synod/transports/internal/network";
import type { Remote } from "comlink";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import type { NodeBackup } from "./backup/continuous/node-backup.ts";
import type { RevokedOfNode } from "./certificates/revoked.ts";
import type { NodeConfig } from "./config/node-config.ts";
import type { Observer } from "./observe/observer.ts";
import { prometheusText } from "./observe/prometheus.ts";
import { hasJoined } from "./observe/readiness.ts";
import { statusOf } from "./observe/statuses.ts";
import { clusterOf, type PeerOfNode } from "./data-folder/peer-state.ts";
import type { NodeThreads } from "./threads/node-threads.ts";
import { followEtcdKeys } from "./etcd/certificates.ts";
import { metricsFor } from "./etcd/metrics.ts";
import type { EtcdSettings, ServerControl, ServerKeys, ServerMain } from "./etcd/node-server.ts";
import { etcdUrlOf } from "./etcd/url.ts";

/** The pause before the next attempt, while the node does not run, refuses clients or is not a member yet. */
const pauseMs = 200;
/** How long a thread that is blocked may delay the end. The server itself waits up to 4 seconds for its calls. */
const closingMs = 5000;

/** After this many attempts the process ends, so that its supervisor can start a new one. */
const maxAttempts = 60;

interface ServedNode {
  readonly config: NodeConfig;
  readonly threads: NodeThreads;
  readonly observer: Observer;
  readonly revoked: RevokedOfNode;
  /** They follow their files. Undefined for a cluster without TLS. */
  readonly keys: TlsKeys | undefined;
  readonly backup: NodeBackup | undefined;
  readonly peer: PeerOfNode | undefined;
  readonly onNotice: (notice: string, event: NoticeEvent) => void;
}

/** Serves until it is interrupted, and starts again with each new thread of the node. Completes only with the reason why it gives up. */
export function serveNode(node: ServedNode, settings: EtcdSettings): Effect.Effect<string> {
  return Effect.map(Effect.flip(keepServing(node, settings)), ({ message }) => {
    node.observer.awaitsEtcd = true;
    node.onNotice(message, "threadEnded");
    return message;
  });
}

const keepServing = Effect.fnUntraced(function* (
  node: ServedNode,
  settings: EtcdSettings,
): Effect.fn.Return<never, ConfigurationError, Scope.Scope> {
  const { config, keys: own, backup, onNotice } = node;
  const tell = (fault: string): void => onNotice(fault, "certificate");
  const shown = config.etcdTls === undefined ? own : yield* retried(followEtcdKeys(config.etcdTls, tell), node);
  for (;;) {
    // A node holds its clients while its backup has writes that it lacks.
    if (backup !== undefined) yield* backup.whenHolding(false);
    const serving = retried(serveInThread(node, settings, { own, shown }), node);
    yield* Effect.raceFirst(serving, backup?.whenHolding(true) ?? Effect.never);
    node.observer.awaitsEtcd = true;
    yield* pause(pauseMs);
  }
}, Effect.scoped);

/** Repeats a step while the disk fails or too many files are open. */
function retried<Result, Needs>(
  step: Effect.Effect<Result, ConfigurationError, Needs>,
  node: ServedNode,
  attempt = 1,
): Effect.Effect<Result, ConfigurationError, Needs> {
  return Effect.catch(Effect.catchDefect(step, cannotServe), (failure) => {
    if (!mayPass(failure) || attempt === maxAttempts) return Effect.fail(failure);
    if (attempt === 1) node.onNotice(`${failure.message}; it is tried again for a minute`, "waiting");
    return Effect.andThen(pause(1000), retried(step, node, attempt + 1));
  });
}

function cannotServe(cause: unknown): Effect.Effect<never, ConfigurationError> {
  const message = `clients of etcd cannot be served: ${errorMessage(cause)}`;
  return Effect.fail(new ConfigurationError({ message, cause }));
}

/** Completes when the thread has ended, or at once if it does not run. */
const serveInThread = Effect.fnUntraced(function* (node: ServedNode, settings: EtcdSettings, keys: ServerKeys) {
  const main: ServerMain = {
    metrics: async (measured) => prometheusText(await node.observer.look(), metricsFor(measured)),
    storeAddresses: async () => node.peer?.storeAddresses(),
  };
  const { control, ended } = yield* Effect.acquireRelease(
    Effect.promise(() => node.threads.serveEtcd<ServerControl>(main)),
    (service) =>
      Effect.promise(() => Promise.race([service.control.close(), service.ended])).pipe(
        Effect.raceFirst(pause(closingMs)),
        Effect.andThen(Effect.sync(service.close)),
      ),
  );
  yield* Effect.raceFirst(
    serve(control, node, settings, keys),
    Effect.promise(() => ended),
  );
}, Effect.scoped);

const serve = Effect.fnUntraced(function* (
  server: Remote<ServerControl>,
  node: ServedNode,
  settings: EtcdSettings,
  keys: ServerKeys,
): Effect.fn.Return<never, ConfigurationError, Scope.Scope> {
  const { config, peer, onNotice: tell } = node;
  const present = (): ServerKeys => ({ own: copyOf(keys.own), shown: copyOf(keys.shown) });
  const plan = {
    config,
    settings,
    peer: peer && {
      name: peer.name,
      founders: peer.founders,
      announced: peer.announced,
      cluster: clusterOf(peer.founders),
    },
  };
  // A node that a recovery has replaced never accepts clients.
  while (!(yield* Effect.promise(() => server.connect({ ...plan, keys: present() })))) yield* pause(pauseMs);
  const renew = (): Promise<void> => server.renew(present());
  const failed = (failure: unknown): void =>
    tell(`the server for clients of etcd keeps its previous certificates: ${errorMessage(failure)}`, "certificate");
  const renewShown = (): void =>
    void renew().then(() => tell("clients of etcd are served with the renewed certificate", "certificate"), failed);
  const stops = [
    keys.own?.watch?.(() => void renew().catch(failed)),
    keys.shown?.watch?.(renewShown),
    node.revoked.follow((revoked) => void server.revoke(revoked).catch(failed)),
  ];
  yield* Effect.addFinalizer(() => Effect.sync(() => stops.forEach((stop) => stop?.())));
  // The files may have changed while the server was connecting.
  yield* Effect.promise(renew);
  while (!(yield* Effect.promise(() => mayServe(node, server)))) yield* pause(pauseMs);
  const port = yield* Effect.tryPromise({
    try: async () => server.listen(),
    catch: (cause) => new ConfigurationError({ message: errorMessage(cause), cause }),
  });
  node.observer.awaitsEtcd = false;
  const [first] = settings.addresses;
  const served = { ...config, etcd: { ...first, port }, ...(first.isPlain && { etcdTls: "plain" as const }) };
  tell(`clients of etcd are served at ${etcdUrlOf(served) ?? ""}`, "started");
  return yield* Effect.never;
});

/** The texts of keys that follow their files. Only these can be sent to another thread. */
function copyOf(keys: TlsKeys | undefined): TlsKeys | undefined {
  return keys && { authority: keys.authority, certificate: keys.certificate, key: keys.key, crl: keys.crl };
}

/**
 * A new or returned node could pass calls on before it votes. But `etcdctl endpoint health` would then call it healthy, and an operator
 * would stop the next member, which the majority still needs. Only a learner must answer earlier, to be promoted.
 */
async function mayServe(node: ServedNode, server: Remote<ServerControl>): Promise<boolean> {
  const { isPeer, protocol } = node.config;
  if (isPeer !== true && protocol !== "cheap") return true;
  const seen = await node.observer.look();
  const { leader, commitPoint = 0 } = statusOf(seen, "proposer");
  // With a witness, only a leader can tell a machine that it was removed while it was down.
  if (hasJoined(seen)) return isPeer === true || leader !== 0;
  // Before the first heartbeat it knows only the first members, and may take itself for a learner.
  return commitPoint !== 0 && server.isLearner();
}
