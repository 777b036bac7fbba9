/** Serves etcd's protocol for the key-value store. */
import { warnOfMisspelled, type Known } from "@synod/calls/internal";
import { sharingResults } from "@synod/client/internal";
import type { X509Certificate } from "node:crypto";
import type { TlsOptions } from "node:tls";
import { Access, type Permission } from "./auth/access.ts";
import { etcdError } from "./errors.ts";
import { CallCounts } from "./server/call-counts.ts";
import { Gateway, type Page } from "./server/gateway.ts";
import { serveGrpc } from "./server/grpc.ts";
import { serveHttp1, serveHttp2 } from "./server/http.ts";
import { Listener, type ListenerOptions } from "./server/listener.ts";
import { after, type Method } from "./server/method.ts";
import { authMethods } from "./services/auth.ts";
import { clusterMethods } from "./services/cluster.ts";
import { Context, type ClusterSource } from "./services/context.ts";
import { electionMethods } from "./services/election.ts";
import { healthPages } from "./services/health.ts";
import { History, type EtcdHistory } from "./services/history.ts";
import { kvMethods, type RequestLimits } from "./services/kv.ts";
import { requiringLeader } from "./services/leader.ts";
import { leaseMethods } from "./services/lease.ts";
import { lockMethods } from "./services/lock.ts";
import { maintenanceMethods } from "./services/maintenance.ts";
import { stateOf, type MemberState } from "./services/member-state.ts";
import { watchMethods } from "./services/watch.ts";
import { storeOf, type EtcdStore, type Store } from "./store.ts";

export { exportToEtcd, type Exported } from "./copy/export-to-etcd.ts";
export { downloadSnapshot, importFromEtcd } from "./copy/import-from-etcd.ts";
export type { Imported, ImportOptions } from "./copy/importer.ts";
export { EtcdConnection, type EtcdAddress } from "./remote/connection.ts";
export { takeSnapshot, type Snapshot } from "./snapshot/take-snapshot.ts";
export { clusterSource, type SeenCluster, type SeenMember } from "./cluster-source.ts";
export type {
  Administration,
  AlarmView,
  ClusterSource,
  ClusterView,
  Membership,
  MemberView,
} from "./services/context.ts";
export type { EtcdHistory };
export type { EtcdStore } from "./store.ts";

export interface ServedAddress {
  readonly host: string;
  /** 0 for any free port. */
  readonly port: number;
  /** Without it, the server does not use TLS. */
  readonly tls?: TlsOptions | undefined;
  /** Decides whether a connection stays open. By default, all do. */
  readonly judge?: ListenerOptions["judge"];
  /** Whether it has only the pages for probes and metrics. */
  readonly hasOnlyPages?: boolean | undefined;
  /** Whether it takes calls as JSON beside gRPC; true by default. */
  readonly hasGateway?: boolean | undefined;
}

export interface EtcdServerOptions extends ServedAddress, RequestLimits {
  /** A client of the store. It stays open when the server closes. */
  readonly store: EtcdStore;
  /** A second client, for leases. Without it, their renewals wait behind large writes of `store`, and leases may end meanwhile. */
  readonly renewals?: EtcdStore | undefined;
  readonly cluster: ClusterSource;
  /** Whether the common name in a client's certificate is its user; true by default. */
  readonly certificatesNameUsers?: boolean | undefined;
  /** How often watches that want it get a progress notification, in milliseconds; 5,000 by default. */
  readonly progressMs?: number | undefined;
  /** Returns the text of `/metrics`. Without it, that page does not exist. */
  readonly metrics?: ((state: MemberState, calls: CallCounts) => Promise<string>) | undefined;
  /** Returns the permission in a client's certificate; by default, every certificate allows everything. */
  readonly permissionOf?: ((certificate: X509Certificate) => Permission) | undefined;
  /** How many passwords may wait to be checked or hashed; 1,000 by default. Further logins are refused. */
  readonly maxPasswordChecks?: number | undefined;
  /** How much history the store keeps. It applies to the whole cluster, unless a program calls `retain`. */
  readonly history?: EtcdHistory | undefined;
}

const addressOptions: Known<ServedAddress> = {
  host: true,
  port: true,
  tls: true,
  judge: true,
  hasOnlyPages: true,
  hasGateway: true,
};

const serverOptions: Known<EtcdServerOptions> = {
  ...addressOptions,
  ...{ store: true, renewals: true, cluster: true, history: true, metrics: true, progressMs: true },
  ...{ certificatesNameUsers: true, permissionOf: true },
  ...{ maxRequestBytes: true, maxOperations: true, maxPasswordChecks: true },
};

export class EtcdServer implements AsyncDisposable {
  readonly #methods: readonly Method[];
  readonly #pages: ReadonlyMap<string, Page>;
  readonly #listeners: { readonly listener: Listener; readonly hasTls: boolean }[] = [];
  readonly #followers: readonly { close(): void }[];
  readonly #waiters: Context["waiters"];
  readonly #access: Access;
  #isClosed = false;

  private constructor(
    methods: readonly Method[],
    pages: ReadonlyMap<string, Page>,
    followers: readonly { close(): void }[],
    { waiters, access }: Context,
  ) {
    this.#methods = methods;
    this.#pages = pages;
    this.#followers = followers;
    this.#waiters = waiters;
    this.#access = access;
  }

  /**
   * Serves etcd's protocol at an address. Rejects with the system's error when the port is in use.
   *
   * @example await using server = await EtcdServer.start({ store: cluster.client(), cluster: source, host: "127.0.0.1",
   *   port: 2379 });
   */
  static async start({ store, renewals, ...options }: EtcdServerOptions): Promise<EtcdServer> {
    // If this option were ignored like other unknown ones, every certificate could write.
    if ("mayWrite" in options) throw new TypeError("EtcdServer.start: there is no option mayWrite; use permissionOf");
    warnOfMisspelled("EtcdServer.start", options, serverOptions);
    return EtcdServer.startOn(storeOf(store, renewals), options);
  }

  /** Like `start`, for a node that has a replica of its own. @internal */
  static async startOn(
    store: Store,
    { cluster, metrics, ...options }: Omit<EtcdServerOptions, "store" | "renewals">,
  ): Promise<EtcdServer> {
    const history = new History(options.history);
    const access = new Access(store, { ...options, clusterId: cluster.clusterId });
    const context = new Context(store, cluster, access);
    const methods = [
      ...kvMethods(context, options),
      ...watchMethods(context, options.progressMs),
      ...leaseMethods(context),
      ...lockMethods(context),
      ...electionMethods(context),
      ...clusterMethods(context),
      ...maintenanceMethods(context),
      ...authMethods(context),
    ].map((method) =>
      requiringLeader(
        context.leader,
        after(() => context.term.renew(), method),
      ),
    );
    const calls = new CallCounts();
    const pages = new Map(healthPages(context));
    if (metrics) {
      // One connection can have thousands of requests under way. Their answers share the bytes.
      const read = sharingResults(async () => Buffer.from(await metrics(await stateOf(context), calls)));
      pages.set("/metrics", async () => ({ status: 200, body: await read() }));
    }
    const served = metrics ? methods.map((method) => calls.counting(method)) : methods;
    const server = new EtcdServer(served, pages, [history, context.feed, access], context);
    try {
      await server.#listen(options);
    } catch (failure) {
      await server.close();
      throw failure;
    }
    void history.apply(store);
    history.beginCompacting(store);
    return server;
  }

  /** Serves at a further address. Resolves with its port, and rejects as `start` does. */
  async listen(address: ServedAddress): Promise<number> {
    warnOfMisspelled("listen", address, addressOptions);
    return this.#listen(address);
  }

  async #listen({ host, port, tls, judge, hasOnlyPages = false, hasGateway = true }: ServedAddress): Promise<number> {
    const methods = hasOnlyPages ? [] : this.#methods;
    const byPath = new Map(methods.map((method) => [method.path, method]));
    const gateway = new Gateway(hasGateway ? methods : [], this.#pages);
    const listener = await Listener.open({
      host,
      port,
      tls,
      judge,
      onStream: (stream) => {
        if (stream.header("content-type")?.startsWith("application/grpc") === true) serveGrpc(byPath, stream);
        else serveHttp2(gateway, stream);
      },
      onRequest: (request, response) => serveHttp1(gateway, request, response),
    });
    if (this.#isClosed) {
      await listener.close();
      throw new Error("the server is closed, and cannot listen");
    }
    this.#listeners.push({ listener, hasTls: tls !== undefined });
    return listener.port;
  }

  /** Tells one listener now and after each change whether clients need no login. They do as long as the server does not know it. */
  followLogins(listener: (areOff: boolean) => void): void {
    this.#access.followLogins(listener);
  }

  /** The port of the first address. */
  get port(): number {
    return this.#listeners[0]?.listener.port ?? 0;
  }

  /**
   * Uses other certificates for new connections. Open connections remain, and so does the setting whether clients need
   * a certificate. @throws Error when the server was started without TLS, or for invalid keys
   */
  renew(tls: TlsOptions): void {
    const secured = this.#listeners.filter(({ hasTls }) => hasTls);
    if (secured.length === 0) throw new Error("the server was started without TLS");
    for (const { listener } of secured) listener.renew(tls);
  }

  /** Closes the connections that `judge` no longer accepts. */
  review(): void {
    for (const { listener } of this.#listeners) listener.review();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    // A waiter must leave its queue before its connection closes. Later, it would delete the key of its client's next call.
    const endWaits = (): boolean => {
      for (const waiter of this.#waiters) waiter.abort(etcdError("stopped"));
      return this.#waiters.size > 0;
    };
    // The calls that the listener still answers need the followers.
    await Promise.all(this.#listeners.map(({ listener }) => listener.close(endWaits)));
    for (const follower of this.#followers) follower.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
