/**
 * etcd's protocol in front of a cluster in memory, for the tests of a file.
 */
import type { KeyValueClient } from "@synod/client";
import { Cluster } from "@synod/cluster";
import { clusterSource, EtcdServer, type EtcdHistory } from "@synod/etcd";

export interface SynodServer extends AsyncDisposable {
  readonly endpoint: string;
  readonly port: number;
  readonly store: KeyValueClient;
  readonly renewals: KeyValueClient;
}

interface Limits {
  readonly history?: EtcdHistory;
  readonly quotaBytes?: number;
  readonly metrics?: () => Promise<string>;
}

export async function startSynod({ history, metrics, ...quota }: Limits = {}): Promise<SynodServer> {
  const cluster = await Cluster.start({ nodes: 1, placement: "cluster", onNotice: () => undefined, ...quota });
  const client = cluster.client();
  const renewals = cluster.client();
  let url = "";
  const server = await EtcdServer.start({
    store: client,
    renewals,
    cluster: clusterSource({
      name: "test",
      node: 1,
      members: () => [{ node: 1, name: "default", peerUrls: [url], clientUrls: [url] }],
      status: () => cluster.status(),
    }),
    host: "127.0.0.1",
    port: 0,
    history,
    ...(metrics && { metrics }),
  });
  const { port } = server;
  const endpoint = `127.0.0.1:${port}`;
  url = `http://${endpoint}`;
  return {
    endpoint,
    port,
    store: client,
    renewals,
    async [Symbol.asyncDispose]() {
      await server.close();
      client.close();
      renewals.close();
      await cluster.close();
    },
  };
}
