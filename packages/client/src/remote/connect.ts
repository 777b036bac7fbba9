/**
 * Clients for a cluster whose nodes run in separate processes, on this host or on others. They have the same interface
 * as those of a cluster in the same process.
 */
import { requireKnown, admit, ChangeRefused, NotPermitted, leavable } from "@synod/calls/internal";
import type { Known, CallOptions, ClientOf } from "@synod/calls/internal";
import type {
  Queue,
  QueueOptions,
  Schedule,
  ScheduleHandler,
  ScheduleInput,
  ScheduleOptions,
} from "@synod/jobs/internal/worker";
import { inProgramOnly, type MachineDefinition } from "@synod/machines/internal";
import type { NodeRole } from "@synod/protocol";
import type { TlsKeys } from "@synod/transports/network";
import type { WorkflowOf } from "@synod/workflows/internal/worker";
import { AdministratorClient, type ChangeMade } from "../administrator.ts";
import type { AttachedClient, ClientPlace } from "../base/client-base.ts";
import { Inspector } from "../inspection/inspector.ts";
import { KeyValueClient } from "../key-value/key-value.ts";
import { JobClients } from "../machines/job-clients.ts";
import { MachineClients } from "../machines/machine-clients.ts";
import { MessageMemory } from "../messages/message-memory.ts";
import { MulticastClient, requireMember } from "../messages/multicast.ts";
import { Connection, type ConnectionOptions } from "../session/connection.ts";
import { MachineClient, type MachineCodec } from "../session/machine-client.ts";
import { clusterStatusOf, type ClusterStatus, type RoleState } from "../status.ts";
import { takeBackup } from "./backup.ts";
import { readNothing } from "./empty-read.ts";
import { NotAnswered, Unreachable } from "./errors.ts";
import { whileCopying, type JoiningOptions } from "./joining.ts";
import type { ClientNetwork, NetworkSettings } from "./network.ts";
import { StandIn } from "./stand-in.ts";

export interface ConnectOptions {
  /** `HOST:PORT` of some nodes. One that answers is enough. It names the others, and the client must reach them, too. */
  readonly endpoints: readonly string[];
  /**
   * Texts in PEM: the authority of the cluster, and the certificate and key of this client, unless it has a token.
   * `"plain"` for a cluster without TLS.
   */
  readonly tls: TlsKeys | "plain";
  /** A secret in place of a certificate. */
  readonly token?: string | undefined;
  /** How long to look for a node that answers, in milliseconds; 5000 by default. */
  readonly deadlineMs?: number | undefined;
}

const connectOptions: Known<ConnectOptions> = { endpoints: true, tls: true, token: true, deadlineMs: true };

/**
 * Connects to a cluster. Rejects with Unreachable, which lists the answer of each endpoint.
 *
 * @example
 * const cluster = await connect({ endpoints: ["10.0.0.1:4400"], tls: { authority, certificate, key } });
 * await cluster.client().put("greeting", "hello");
 */
export async function connect(options: ConnectOptions): Promise<RemoteCluster> {
  await inProgramOnly();
  return connectWith(options, {});
}

/** `connect` with the settings of a node or a peer. */
export async function connectWith(
  options: ConnectOptions,
  own: Pick<NetworkSettings, "local" | "cluster" | "generation">,
): Promise<RemoteCluster> {
  requireKnown("connect", options, connectOptions);
  const { endpoints, tls, token, deadlineMs = 5000 } = options;
  requireNode();
  if (!tls) throw new Unreachable({ message: 'tls: expected keys, or "plain" for a cluster without TLS' });
  if (!Array.isArray(endpoints) || endpoints.length === 0)
    throw new Unreachable({ message: "endpoints: expected at least one HOST:PORT, in an array" });
  const settings = {
    endpoints,
    tls: tls === "plain" ? undefined : tls,
    token,
    deadlineMs: admit({ deadlineMs }),
    ...own,
  };
  // This module is loaded only here, because programs with a cluster in their own process need no sockets.
  const { ClientNetwork } = await import("./network.ts");
  return new RemoteCluster(await ClientNetwork.open(settings));
}

const networks = new WeakMap<RemoteCluster, ClientNetwork>();

/** 0 until the cluster is recovered or restored. Then it is at least the time of that, in microseconds. */
export function generationOf(cluster: RemoteCluster): number {
  return networks.get(cluster)?.generation ?? 0;
}

const loggingConnections = new WeakMap<RemoteCluster, () => Connection>();

/**
 * Resolves once the cluster has committed and applied a log entry. The entry is an empty read, so it changes no state and needs only the
 * permission `read`. Rejects as clients do.
 */
export async function commitNothing(cluster: RemoteCluster, options: CallOptions = {}): Promise<void> {
  const open = loggingConnections.get(cluster);
  if (open === undefined) throw new TypeError("expected a cluster from connect");
  await readNothing(open(), options);
}

type RemoteClient = AttachedClient & { readonly isClosed: boolean };

export class RemoteCluster implements AsyncDisposable {
  readonly #network: ClientNetwork;
  readonly #clients = new Set<RemoteClient>();
  /** The progress of the readers in this process. Senders of many messages wait for them. */
  readonly #messages = new MessageMemory(0);
  readonly #machines = new MachineClients(() => this.#connection());
  readonly #standIn = new StandIn(() => this.#network.settingsForThread);
  readonly #jobs = new JobClients(this.#machines, () => this.#workerConnection(), {
    keepAlive: this.#standIn.keepAlive,
  });
  readonly #inspector = new Inspector(this.#machines, {
    connect: () => this.#connection(),
    status: () => this.status(),
  });
  /** Resolves once the last client has left; undefined until the close begins. */
  #closed: PromiseWithResolvers<void> | undefined;

  constructor(network: ClientNetwork) {
    this.#network = network;
    networks.set(this, network);
    loggingConnections.set(this, () =>
      this.#connection({ access: Object.assign(network.access, { reads: "logged" }) }),
    );
    network.watchPaths((endpoint, isOpen) => {
      for (const client of this.#clients) {
        if (isOpen) client.connect(endpoint);
        else client.disconnect(endpoint);
      }
    });
  }

  /** The addresses of the nodes, as `HOST:PORT`. */
  get nodes(): ReadonlyMap<number, string> {
    return this.#network.nodes.addresses;
  }

  /** The name that the cluster got when it was created. */
  get name(): string {
    return this.#network.cluster.cluster;
  }

  /** The name of the state machine that it runs: "kv/1" is the key-value store, for which `client` is. */
  get machine(): string {
    return this.#network.cluster.machine;
  }

  /** False if the credentials of this client allow only reading. */
  get mayWrite(): boolean {
    return this.#writeRefusal === undefined;
  }

  /** Whether the protocol has plain messages. */
  get sendsMessages(): boolean {
    return this.#network.cluster.access.requests === "member";
  }

  /**
   * A client of the key-value store.
   *
   * @param replica the node that is asked first for reads that accept older answers; any by default
   */
  client(options: { readonly replica?: number } = {}): KeyValueClient {
    requireKnown("client", options, { replica: true });
    const { replica } = options;
    return new KeyValueClient(this.#connection({ replica }));
  }

  /** The client of a machine from `defineMachine`, which the nodes must have. It closes with the cluster. */
  clientOf<Machine extends MachineDefinition>(machine: Machine): ClientOf<Machine> {
    return this.#machines.of(machine);
  }

  /**
   * Deletes the state and timers of a machine whose code the nodes no longer have. Resolves with false if it has none. It needs the
   * permission `administer`.
   */
  removeMachine(name: string, options?: CallOptions): Promise<boolean> {
    return this.#machines.remove(name, options);
  }

  /**
   * A job queue. It needs no set-up, and closes with the cluster.
   *
   * @example
   * const mails = cluster.queue<{ to: string }>("mails");
   * await mails.add({ to: "ada@example.com" });
   * await using worker = mails.work(({ data }) => send(data.to), { concurrency: 10 });
   */
  queue<Data, Input = Data>(name: string, options?: QueueOptions<Data, Input>): Queue<Data, Input> {
    return this.#jobs.queue(name, options);
  }

  /**
   * Runs a handler, or starts a workflow, at the times of a cron expression or an interval. A handler runs on one of the instances that have
   * called this with the same name. The schedule of a workflow goes on until it is removed. Runs that were missed become one run.
   *
   * @example
   * await using report = await cluster.schedule("report", { cron: "0 3 * * *" }, () => sendReport());
   */
  schedule<Input = never>(
    name: string,
    options: ScheduleOptions & ScheduleInput<NoInfer<Input>>,
    handler: ScheduleHandler<Input>,
  ): Promise<Schedule> {
    return this.#jobs.schedule(name, options, handler);
  }

  /** Removes a schedule for all instances. Resolves with false if there is none with this name. */
  removeSchedule(name: string, options?: CallOptions): Promise<boolean> {
    return this.#jobs.removeSchedule(name, options);
  }

  /**
   * Defines a durable workflow: a function whose steps are stored, so that any instance can continue it. Without a function, it only
   * starts, signals and awaits runs.
   *
   * @example
   * const greet = cluster.workflow("greet", async (run, to: string) => {
   *   await run.sleep(60_000);
   *   return run.step("mail", () => send(to));
   * });
   * await greet.start("ada@example.com", { id: "ada" });
   */
  get workflow(): WorkflowOf {
    return this.#jobs.workflow;
  }

  /** Looks into machines, queues, schedules, workflows and locks, without their code. */
  inspect(): Inspector {
    return this.#inspector;
  }

  /** A client of the state machine that the cluster runs, with the codec of its commands. */
  machineClient<Command, Reply, Query, Answer>(
    codec: MachineCodec<Command, Reply, Query, Answer>,
  ): MachineClient<Command, Reply, Query, Answer> {
    return new MachineClient(this.#connection(), codec);
  }

  /**
   * Plain messages through the member of a node, which all members deliver in the same order. A reader receives what
   * that member has. A client that may only read gets NotPermitted when it sends.
   *
   * @throws WrongService when the protocol has no members that send; RangeError when the node is unknown
   */
  multicast(node: number): MulticastClient {
    const { protocol, access } = this.#network.cluster;
    const nodes = this.#network.nodes.all;
    requireMember(node, nodes, protocol, access);
    const messages = { memory: this.#messages, carries: true, sendRefusal: this.#writeRefusal };
    return this.#join((place) => new MulticastClient({ node, nodes, ...messages, ...place }));
  }

  /** Adds a node, which must already run, to the members. Rejects with ChangeRefused, or as clients do. */
  add(node: number, options?: JoiningOptions): Promise<ChangeMade> {
    return this.replace(0, node, options);
  }

  /** Has a node voted out. */
  remove(node: number, options?: CallOptions): Promise<ChangeMade> {
    return this.#administer((administrator) => administrator.change({ add: 0, remove: node }, options));
  }

  /** Has a node, which runs already, take the place of another. 0 stands for no node. */
  replace(old: number, node: number, options?: JoiningOptions): Promise<ChangeMade> {
    const change = (each: CallOptions): Promise<ChangeMade> =>
      this.#administer((administrator) => administrator.change({ add: node, remove: old }, each));
    return whileCopying(change, () => this.ask(node, "status").then(readRoles), options);
  }

  /**
   * Transfers leadership to a member, so that clients need not wait for an election when the leader stops. Rejects as
   * `add` does.
   */
  transferLeadership(node: number, options?: CallOptions): Promise<void> {
    return this.#administer((administrator) => administrator.transfer(node, options));
  }

  /**
   * The whole state, including everything acknowledged before the call, as the bytes of a file from which a new cluster
   * can begin: `synod init --snapshot`. Rejects as clients do, or with NotAnswered.
   */
  snapshot(): AsyncGenerator<Uint8Array, void> {
    const { may } = this.#network.cluster;
    return leavable((signal) =>
      takeBackup({
        may,
        nodes: this.#network.nodes.replicas,
        connect: (learner) => this.#connection({ learner }),
        questions: this.#network.questions,
        signal,
      }),
    );
  }

  /** The reports of its nodes. A node that does not answer counts as down, also if it has left the cluster. */
  async status(): Promise<ClusterStatus> {
    const role = this.#network.cluster.access.requests === "member" ? "learner" : "proposer";
    const answers = this.#network.nodes.all.map((node) =>
      this.ask(node, "status").then(readRoles, (failure: unknown) => [unseen(node, role, failure)]),
    );
    return clusterStatusOf((await Promise.all(answers)).flat());
  }

  /**
   * Uses other certificates from now on; calls continue. Keys from `loadClientConfig` follow their files without this.
   *
   * @throws Unreachable for invalid keys; the present ones stay
   */
  renewTls(tls: TlsKeys): void {
    this.#network.renew(tls);
  }

  /** Asks a node something that is not part of the protocol. Rejects with NotAnswered. */
  ask(node: number, question: string, about?: object): Promise<unknown> {
    return this.#network.ask(node, question, about);
  }

  /**
   * Hands over the runs of workflows, and closes all clients. The connections close when the nodes have confirmed this, or after a second. Every call resolves
   * then.
   */
  close(): Promise<void> {
    return this.#jobs.handOver()?.then(() => this.#closeClients()) ?? this.#closeClients();
  }

  #closeClients(): Promise<void> {
    if (this.#closed === undefined) {
      this.#closed = Promise.withResolvers();
      this.#standIn.close();
      for (const client of [...this.#clients]) client.close();
      this.#endIfEmpty();
    }
    return this.#closed.promise;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #administer<Done>(ask: (administrator: AdministratorClient) => Promise<Done>): Promise<Done> {
    const { may, protocol } = this.#network.cluster;
    if (may !== "administer") throw new NotPermitted({ may });
    if (!this.#network.speaks("Reconfigure")) {
      throw new ChangeRefused({ reason: `the protocol ${protocol} cannot change its members or its leader` });
    }
    const administrator = this.#join(
      (place) => new AdministratorClient({ nodes: () => this.#network.nodes.reachable, ...place }),
    );
    try {
      return await ask(administrator);
    } finally {
      administrator.close();
    }
  }

  /** The error for a client that may only read when it writes. */
  get #writeRefusal(): NotPermitted | undefined {
    const { may } = this.#network.cluster;
    return may === "read" ? new NotPermitted({ may }) : undefined;
  }

  #connection({
    learner,
    replica,
    access = this.#network.access,
  }: Partial<Pick<ConnectionOptions, "learner" | "replica" | "access">> = {}): Connection {
    const commandRefusal = this.#writeRefusal;
    const { may } = this.#network.cluster;
    const administrationRefusal = may === "administer" ? undefined : new NotPermitted({ may });
    const generation = () => this.#network.generation;
    const options = { access, commandRefusal, administrationRefusal, learner, replica, generation };
    return this.#join((place) => new Connection({ ...options, ...place }));
  }

  #workerConnection(): Connection {
    this.#standIn.prepare();
    return this.#connection();
  }

  #join<Client extends RemoteClient>(newClient: (place: ClientPlace) => Client): Client {
    // A closed client keeps its number until the cluster has ended its session, unless a new client needs the number.
    if (this.#network.isFull) [...this.#clients].find(({ isClosed }) => isClosed)?.leave();
    const left = (): void => {
      if (this.#clients.delete(client)) this.#endIfEmpty();
    };
    const client = newClient(this.#network.newPlace(left));
    if (this.#closed !== undefined) {
      client.close();
      return client;
    }
    this.#clients.add(client);
    for (const endpoint of this.#network.endpoints) client.connect(endpoint);
    client.start();
    return client;
  }

  #endIfEmpty(): void {
    if (this.#closed === undefined || this.#clients.size > 0) return;
    this.#network.close();
    this.#closed.resolve();
  }
}

/**
 * In an older Node, a missing function would fail within a callback, where no caller can catch the error. @throws
 * Unreachable
 */
function requireNode({ node } = process.versions): void {
  const [major = 0, minor = 0] = node.split(".").map(Number);
  if (major > 22 || (major === 22 && minor >= 19)) return;
  throw new Unreachable({ message: `connect needs Node 22.19 or newer; this is ${node}` });
}

function readRoles(answer: unknown): readonly RoleState[] {
  const { roles } = Object(answer);
  return Array.isArray(roles) ? roles : [];
}

function unseen(node: number, role: NodeRole, failure: unknown): RoleState {
  if (!(failure instanceof NotAnswered)) throw failure;
  return { node, role, running: false, failure: failure.message, report: undefined };
}
