/** Tries to commit, and asks all nodes for their status. */
import { Timeout } from "@synod/calls/internal";
import { internalsOf, commitNothing, NotAnswered } from "@synod/client/internal";
import type { ConnectOptions, RemoteCluster } from "@synod/client/internal";
import type { NodeStatus } from "@synod/node";
import { errorMessage } from "@synod/storage/internal";
import { certificateFaultOf } from "@synod/transports/internal/network";
import { X509Certificate } from "node:crypto";
import { setTimeout } from "node:timers/promises";
import type { Findings, SeenNode } from "./findings.ts";

export async function examine(cluster: RemoteCluster, { tls }: ConnectOptions): Promise<Findings> {
  const [commitFailure, before, store] = await Promise.all([
    commitNothing(cluster).then(() => undefined, errorMessage),
    Promise.all([...cluster.nodes].map(([node, address]) => askNode(cluster, node, address))),
    cluster.machine.startsWith("kv/") ? askStore(cluster) : undefined,
  ]);
  // A node learns of a full disk or a lost leader only through the attempt to commit.
  const nodes = await Promise.all(
    before.map(async (seen) => (seen.status === undefined ? seen : askNode(cluster, seen.node, seen.address))),
  );
  const certificate = tls === "plain" ? undefined : tls.certificate;
  const clientCertificateEndsMs =
    certificate === undefined ? undefined : Date.parse(new X509Certificate(certificate).validTo);
  return { nowMs: Date.now(), nodes, commitFailure, store, clientCertificateEndsMs };
}

/** `connect` waits only briefly for the other nodes once one has answered, and a busy node needs longer. */
const connectingMs = 2000;

async function askNode(cluster: RemoteCluster, node: number, address: string): Promise<SeenNode> {
  for (const untilMs = performance.now() + connectingMs; ; await setTimeout(100)) {
    try {
      const answer = await cluster.ask(node, "status");
      return { node, address, status: Array.isArray(Object(answer).roles) ? (answer as NodeStatus) : undefined };
    } catch (failure) {
      if (!(failure instanceof NotAnswered)) throw failure;
      if (performance.now() < untilMs) continue;
      const isAboutCertificate = certificateFaultOf(failure) !== undefined;
      return { node, address, status: undefined, why: failure.message, isAboutCertificate };
    }
  }
}

/** Without a majority, a replica may still answer with an older state. */
function askStore(cluster: RemoteCluster): Promise<Findings["store"]> {
  const client = cluster.client();
  const store = internalsOf(client);
  return store
    .status({ deadlineMs: 3000 })
    .catch(() => store.status({ deadlineMs: 1000, staleMs: Infinity }))
    .catch((failure: unknown) => (failure instanceof Timeout ? "timeout" : errorMessage(failure)))
    .finally(() => client.close());
}
