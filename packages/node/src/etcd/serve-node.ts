/** Runs the server for clients of etcd in the thread of a node, and gives it certificates and metrics. */
import { mayPass, type Remote } from "@synod/actors/internal";
import { ConfigurationError } from "@synod/cluster";
import { errorMessage } from "@synod/storage/internal";
import type { TlsKeys } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { etcdUrlOf, observationOf, revokedOf, serviceOf, setAwaitsEtcd, whenHolding, type Node } from "../node.ts";
import type { Notice } from "../observe/log-line.ts";
import { prometheusText } from "../observe/prometheus.ts";
import { hasJoined } from "../observe/readiness.ts";
import { statusOf } from "../observe/statuses.ts";
import { clusterOf } from "../peers/peer-state.ts";
import type { PeerOfNode } from "../peers/peer.ts";
import { followEtcdKeys, followNodeKeys } from "./certificates.ts";
import { metricsFor } from "./metrics.ts";
import type { EtcdSettings, ServerControl, ServerKeys, ServerMain } from "./server-thread.ts";

const script = new URL(`./server-thread.${import.meta.url.endsWith(".ts") ? "ts" : "js"}`, import.meta.url).href;

/** The pause before the next attempt, while the node does not run, refuses clients or is not a member yet. */
const pause = "200 millis";
/** How long a thread that is blocked may delay the end. The server itself waits up to 4 seconds for its calls. */
const closing = "5 seconds";

/** After this many attempts the process ends, so that its supervisor can start a new one. */
const maxAttempts = 60;

type Tell = (message: string, event: Notice["event"]) => void;

interface Serving {
  readonly node: Node;
  readonly settings: EtcdSettings;
  readonly keys: ServerKeys;
  readonly peer: PeerOfNode | undefined;
  readonly tell: Tell;
}

/** Serves until the scope closes. The server starts again with each new thread of the node. */
export const serveNode = Effect.fnUntraced(function* (
  node: Node,
  settings: EtcdSettings,
  tell: Tell,
  peer?: PeerOfNode,
): Effect.fn.Return<never, ConfigurationError, Scope.Scope> {
  const { config } = node;
  const own = yield* retried(followNodeKeys(config), tell);
  const shown =
    config.etcdTls === undefined
      ? own
      : yield* retried(
          followEtcdKeys(config.etcdTls, (fault) => tell(fault, "certificate")),
          tell,
        );
  for (;;) {
    yield* whenHolding(node, false);
    const serving = retried(serveInThread({ node, settings, keys: { own, shown }, peer, tell }), tell);
    yield* Effect.raceFirst(serving, whenHolding(node, true));
    setAwaitsEtcd(node, true);
    yield* Effect.sleep(pause);
  }
}, Effect.scoped);

/** Repeats a step while the disk fails or too many files are open. */
function retried<Result, Needs>(
  step: Effect.Effect<Result, ConfigurationError, Needs>,
  tell: Tell,
  attempt = 1,
): Effect.Effect<Result, ConfigurationError, Needs> {
  return Effect.catch(Effect.catchDefect(step, cannotServe), (failure) => {
    if (!mayPass(failure.message) || attempt === maxAttempts) return Effect.fail(failure);
    if (attempt === 1) tell(`${failure.message}; it is tried again for a minute`, "waiting");
    return Effect.delay(retried(step, tell, attempt + 1), "1 second");
  });
}

function cannotServe(defect: unknown): Effect.Effect<never, ConfigurationError> {
  return Effect.fail(new ConfigurationError({ message: `clients of etcd cannot be served: ${errorMessage(defect)}` }));
}

/** Completes when the thread has ended, or at once if it does not run. */
const serveInThread = Effect.fnUntraced(function* (serving: Serving) {
  const main: ServerMain = {
    metrics: async (measured) => prometheusText(await observationOf(serving.node), metricsFor(measured)),
    storeAddresses: async () => serving.peer?.storeAddresses(),
  };
  const { control, ended } = yield* Effect.acquireRelease(
    Effect.promise(() => serviceOf<ServerControl>(serving.node, script, main)),
    (service) =>
      Effect.promise(() => Promise.race([service.control.close(), service.ended])).pipe(
        Effect.timeoutOption(closing),
        Effect.andThen(Effect.sync(service.close)),
      ),
  );
  yield* Effect.raceFirst(
    serve(control, serving),
    Effect.promise(() => ended),
  );
}, Effect.scoped);

const serve = Effect.fnUntraced(function* (
  server: Remote<ServerControl>,
  { node, settings, keys, peer, tell }: Serving,
): Effect.fn.Return<never, ConfigurationError, Scope.Scope> {
  const { config } = node;
  const present = (): ServerKeys => ({ own: copyOf(keys.own), shown: copyOf(keys.shown) });
  const {
    cluster,
    node: number,
    tls,
    isPeer,
    advertise,
    electionTimeoutMs,
    etcdHistorySeconds,
    etcdHistoryBytes,
  } = config;
  const plan = {
    config: { cluster, node: number, tls, isPeer, advertise, electionTimeoutMs, etcdHistorySeconds, etcdHistoryBytes },
    settings,
    peer: peer && {
      name: peer.name,
      founders: peer.founders,
      announced: peer.announced,
      cluster: clusterOf(peer.founders),
    },
  };
  // A node that a recovery has replaced never accepts clients.
  while (!(yield* Effect.promise(() => server.connect({ ...plan, keys: present() })))) yield* Effect.sleep(pause);
  const renew = (): Promise<void> => server.renew(present());
  const failed = (failure: unknown): void =>
    tell(`the server for clients of etcd keeps its previous certificates: ${errorMessage(failure)}`, "certificate");
  const renewShown = (): void =>
    void renew().then(() => tell("clients of etcd are served with the renewed certificate", "certificate"), failed);
  const stops = [
    keys.own?.watch?.(() => void renew().catch(failed)),
    keys.shown?.watch?.(renewShown),
    revokedOf(node).follow((revoked) => void server.revoke(revoked).catch(failed)),
  ];
  yield* Effect.addFinalizer(() => Effect.sync(() => stops.forEach((stop) => stop?.())));
  // The files may have changed while the server was connecting.
  yield* Effect.promise(renew);
  while (!(yield* Effect.promise(() => mayServe(node, server)))) yield* Effect.sleep(pause);
  const port = yield* Effect.promise(async () => server.listen());
  if (typeof port === "string") return yield* new ConfigurationError({ message: port });
  setAwaitsEtcd(node, false);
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
async function mayServe(node: Node, server: Remote<ServerControl>): Promise<boolean> {
  const { isPeer, protocol } = node.config;
  if (isPeer !== true && protocol !== "cheap") return true;
  const seen = await observationOf(node);
  const { leader, commitPoint = 0 } = statusOf(seen, "proposer");
  // With a witness, only a leader can tell a machine that it was removed while it was down.
  if (hasJoined(seen)) return isPeer === true || leader !== 0;
  // Before the first heartbeat it knows only the first members, and may take itself for a learner.
  return commitPoint !== 0 && server.isLearner();
}
