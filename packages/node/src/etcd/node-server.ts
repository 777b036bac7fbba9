/** The server for clients of etcd, as a service in a node's state thread. */
import type { Connection, RemoteCluster } from "@synod/client";
import { connectWith, generationOf, SessionStore } from "@synod/client/internal";
import { clusterSource, EtcdServer, type ClusterSource, type EtcdServerOptions, type ServedAddress } from "@synod/etcd";
import { ReplicaStore, Store } from "@synod/etcd/internal";
import type { Place, TlsKeys } from "@synod/transports/network";
import { oneFullHandshake, RenewableKeys, showPlace, trustAnchorsOf } from "@synod/transports/internal/network";
import type { Remote } from "comlink";
import type { TlsOptions } from "node:tls";
import { threadId } from "node:worker_threads";
import type { NodeConfig } from "../config/node-config.ts";
import type { PeerOfNode } from "../data-folder/peer-state.ts";
import type { LocalNode } from "../thread-calls/local-node.ts";
import type { Service } from "../thread-calls/service.ts";
import { AnnouncedMembers } from "./announced-members.ts";
import { ClientJudge } from "./client-judge.ts";
import type { Measured } from "./metrics.ts";
import { permissionsOf } from "./permissions.ts";
import { Probes } from "./probes.ts";
import { refusalOf } from "./refusal.ts";
import { peerNamesIn, SeenNodes } from "./seen-nodes.ts";

export interface EtcdAddress extends Place {
  /** The flag that names it. */
  readonly flag: string;
  /** Whether it has no TLS, even if there is a certificate. */
  readonly isPlain?: boolean;
  readonly hasOnlyPages?: boolean;
  readonly hasGateway?: boolean | undefined;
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

/** The keys of the node, and those for clients of etcd. Each is undefined without TLS. */
export interface ServerKeys {
  readonly own: TlsKeys | undefined;
  readonly shown: TlsKeys | undefined;
}

export interface ServerPlan {
  readonly config: NodeConfig;
  readonly settings: EtcdSettings;
  readonly keys: ServerKeys;
  /** The peer that runs the node, with the name that its founders give the cluster. */
  readonly peer: (Omit<PeerOfNode, "storeAddresses"> & { readonly cluster: string }) | undefined;
}

/** The calls of the server to the main thread. */
export interface ServerMain {
  /** The text of the page `/metrics`. */
  metrics(measured: Measured): Promise<string>;
  storeAddresses(): Promise<void>;
}

/** The calls of the main thread. `connect` comes first. */
export interface ServerControl {
  /** Resolves with false if the node refuses clients. */
  connect(plan: ServerPlan): Promise<boolean>;
  isLearner(): Promise<boolean>;
  /** Resolves with the port of the first address. Rejects with the reason why an address cannot be used. */
  listen(): Promise<number>;
  renew(keys: ServerKeys): void;
  revoke(keys: readonly string[]): void;
  close(): Promise<void>;
}

export const service: Service<ServerMain, ServerControl> = (local, main) => {
  let server: NodeServer | undefined;
  let closed: Promise<void> | undefined;
  const connected = (): NodeServer => {
    if (server === undefined) throw new Error("the server for clients of etcd is not connected to its node");
    return server;
  };
  return {
    async connect(plan) {
      const own = plan.keys.own && new RenewableKeys(plan.keys.own);
      const options = { endpoints: [showPlace(plan.config.advertise)], tls: own ?? ("plain" as const) };
      const cluster = await connectWith(options, { local }).catch(() => undefined);
      server = cluster && new NodeServer(plan, own, cluster, local, main);
      return server !== undefined;
    },
    isLearner: () => connected().isLearner(),
    listen: () => connected().listen(),
    renew: (keys) => connected().renew(keys),
    revoke: (keys) => connected().judge.revoke(keys),
    close: async () => (closed ??= server?.close()),
  };
};

class NodeServer {
  readonly judge: ClientJudge;
  readonly #plan: ServerPlan;
  readonly #own: RenewableKeys | undefined;
  readonly #shown: RenewableKeys | undefined;
  readonly #cluster: RemoteCluster;
  readonly #source: ClusterSource;
  readonly #main: Remote<ServerMain>;
  /** The second one is for leases. */
  readonly #connections: readonly [Connection, Connection];
  readonly #store: Store;
  readonly #local: LocalNode;
  #server: EtcdServer | undefined;

  constructor(
    plan: ServerPlan,
    own: RenewableKeys | undefined,
    cluster: RemoteCluster,
    local: LocalNode,
    main: Remote<ServerMain>,
  ) {
    this.#plan = plan;
    this.#own = own;
    this.#shown = plan.keys.shown && new RenewableKeys(plan.keys.shown);
    this.#cluster = cluster;
    this.#source = sourceOf(cluster, local, plan, main);
    this.#main = main;
    this.judge = new ClientJudge(own, this.#shown);
    this.#connections = [local.connect(), local.connect()];
    const sessions = new SessionStore(...this.#connections);
    // If the protocol has no revisions, the sessions refuse each call with that reason.
    this.#store = new Store(this.#connections[0].hasRevisions ? new ReplicaStore(sessions, local.replica) : sessions);
    this.#local = local;
  }

  async isLearner(): Promise<boolean> {
    return (await this.#source.view()).isLearner === true;
  }

  async listen(): Promise<number> {
    let server: EtcdServer | undefined;
    for (const address of this.#plan.settings.addresses) {
      const served = { ...address, judge: this.judge, tls: address.isPlain === true ? undefined : this.#tlsOptions() };
      try {
        if (server === undefined) this.#server = server = await this.#start(served);
        else await server.listen(served);
      } catch (cause) {
        throw new Error(refusalOf(address, cause, address.flag), { cause });
      }
    }
    if (server !== undefined) this.judge.oversee(server);
    server?.followLogins((areOff) => this.#local.admitStrangers(areOff && !this.#shown?.authority));
    return server?.port ?? 0;
  }

  /** Connections and watches remain when a certificate is renewed, but not when their authority is removed. */
  renew({ own, shown }: ServerKeys): void {
    if (own !== undefined) this.#own?.renew(own);
    if (shown !== undefined && this.#shown?.renew(shown) === true) this.#server?.renew({ ...this.#tlsOptions() });
  }

  async close(): Promise<void> {
    this.#server?.followLogins(() => this.#local.admitStrangers(false));
    await this.#server?.close();
    for (const connection of this.#connections) connection.close();
    await this.#cluster.close();
  }

  #start(address: ServedAddress): Promise<EtcdServer> {
    const { config, settings } = this.#plan;
    const { maxRequestBytes, maxOperations, progressMs, certificatesNameUsers, keptRevisions: revisions } = settings;
    const probes = new Probes(this.#cluster, this.#source);
    return EtcdServer.startOn(this.#store, {
      ...address,
      ...{ maxRequestBytes, maxOperations, progressMs, certificatesNameUsers },
      history: { seconds: config.etcdHistorySeconds, sizeBytes: config.etcdHistoryBytes, revisions },
      permissionOf: permissionsOf(config.isPeer ? undefined : this.#own),
      cluster: this.#source,
      metrics: async (state, calls) => this.#main.metrics({ state, calls, probes: await probes.probe(state.members) }),
    });
  }

  /** If an authority is configured, clients must have a certificate that it has signed. */
  #tlsOptions(): TlsOptions | undefined {
    if (this.#shown === undefined) return undefined;
    const { authority, certificate = "", key = "" } = this.#shown;
    const keys = { ...this.#plan.settings.tls, cert: certificate, key };
    if (authority === "") return keys;
    return { ...keys, ...oneFullHandshake, ca: trustAnchorsOf(authority), requestCert: true, rejectUnauthorized: true };
  }
}

function sourceOf(
  cluster: RemoteCluster,
  local: LocalNode,
  { config, settings, peer }: ServerPlan,
  main: Remote<ServerMain>,
): ClusterSource {
  const { node, electionTimeoutMs } = config;
  const nodes = new SeenNodes(cluster, config, local, peer && peerNamesIn(cluster, peer.cluster, peer));
  const status = () => nodes.status(false);
  const ownRoles = async () => {
    const statuses = await local.statuses();
    return (["proposer", "learner"] as const).map((role) => {
      const report = { node, role, thread: threadId, status: statuses[role] ?? {} };
      return { node, role, running: true, failure: undefined, report };
    });
  };
  const generation = () => generationOf(cluster);
  const seen = { name: config.cluster, generation, node, electionTimeoutMs, status, ownRoles, administration: cluster };
  if (peer?.announced === undefined)
    return clusterSource({
      ...seen,
      key: peer?.name,
      members: (isForClient) => nodes.members(isForClient),
      others: () => nodes.others(),
    });
  const membership = new AnnouncedMembers(
    cluster,
    peer.announced,
    (isFresh) => nodes.status(isFresh),
    () => main.storeAddresses(),
    settings.maxLearners,
  );
  const key = String(peer.announced.id);
  const members = (isForClient: boolean) => membership.members(isForClient);
  return clusterSource({ ...seen, membersName: peer.cluster, key, members, membership });
}
