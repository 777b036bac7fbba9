/**
 * A cluster in one process. Its roles run in worker threads, and its data can be in a folder.
 *
 * `Cluster.start` is for programs that use promises, `Cluster.scoped` and `Cluster.layer` for those that use Effect;
 * both are the same cluster.
 */
import { runPromise, Supervisor, UnknownActor, type ActorError, type RoleRecovery } from "@synod/actors";
import { startErrorOf, clientsEndpoint, routes, type Plan } from "@synod/actors/internal";
import { type ConfigurationError, Closed, type CallOptions, type ClientOf, WrongService } from "@synod/calls/internal";
import {
  AdministratorClient,
  clusterStatusOf,
  Connection,
  DecreeClient,
  KeyValue,
  Inspector,
  KeyValueClient,
  LocalClients,
  MachineClient,
  MessageMemory,
  MulticastClient,
  PrimaryClient,
  requireMember,
  TransactionClient,
  JobClients,
  MachineClients,
} from "@synod/client/internal";
import type { AttachedClient, ChangeMade, ClientPlace, ClusterStatus, MachineCodec } from "@synod/client/internal";
import type {
  Queue,
  QueueOptions,
  Schedule,
  ScheduleHandler,
  ScheduleInput,
  ScheduleOptions,
} from "@synod/jobs/internal/worker";
import { inProgramOnly, type MachineDefinition } from "@synod/machines/internal";
import type { Access, Change, NodeRole, Service } from "@synod/protocol/internal";
import { StorageError } from "@synod/storage";
import { storeMachine } from "@synod/store/internal";
import type { WorkflowOf } from "@synod/workflows/internal/worker";
import * as Context from "effect/Context";
import * as Effect from "effect/Effect";
import * as Exit from "effect/Exit";
import * as Layer from "effect/Layer";
import * as Scope from "effect/Scope";
import { storeModuleOf } from "./cluster-name.ts";
import { modulesOf } from "./defined-machines.ts";
import { openFolder } from "./folder.ts";
import { volatileIdentity } from "./identity.ts";
import { writeCompleteSnapshot, writeLastSnapshot } from "./last-snapshot.ts";
import { lossesOf } from "./losses.ts";
import { loadMachineIdentity, keyValueModule } from "./machine-module.ts";
import { recordVersion, releaseVersion, requireVersion } from "./machine-version.ts";
import { Members } from "./members.ts";
import { checkOptions, type ClusterOptions } from "./options.ts";
import { quotaOf } from "./quota.ts";
import { migrateStore, emptyCodec, requireReplica, requireVersions } from "./replicas.ts";
import { rolesOf } from "./role-states.ts";
import { nobody, planOf, Roster } from "./roster.ts";
import { keepTrustedState, trustsOneNode } from "./trusted-state.ts";

/** The errors of a failed start. */
export type StartError = ConfigurationError | StorageError | ActorError;

export type { ClusterStatus, RoleState } from "@synod/client";

export interface Recovered {
  readonly node: number;
  readonly recovery: RoleRecovery;
}

export class Cluster implements AsyncDisposable {
  readonly options: Effect.Success<ReturnType<typeof checkOptions>>;
  /** What each role found in the data folder when it started. */
  readonly recovered: readonly Recovered[];
  readonly #supervisor: Supervisor;
  readonly #clients: LocalClients;
  readonly #roster: Roster;
  readonly #members: Members;
  readonly #machines = new MachineClients(() => this.#connect());
  readonly #jobs = new JobClients(this.#machines, () => this.#connect());
  readonly #inspector = new Inspector(this.#machines, { connect: () => this.#connect(), status: () => this.status() });
  /**
   * Contains the plain messages if the members store nothing on disk, and otherwise only the positions of the readers.
   */
  readonly #messages: MessageMemory;
  #isClosed = false;
  #close: () => Promise<void> = async () => undefined;

  private constructor(options: Cluster["options"], supervisor: Supervisor, roster: Roster) {
    this.options = options;
    this.#supervisor = supervisor;
    this.#roster = roster;
    // Messages that members have on disk are not read from this memory.
    this.#messages = new MessageMemory(options.data === undefined ? undefined : 0);
    const { protocol, joiners, layout } = options.plan;
    this.#clients = new LocalClients({
      endpoint: clientsEndpoint,
      layout,
      route: routes[options.placement],
      // If a thread ends while it is being connected, its restart connects it again.
      open: (clients) => runPromise(Effect.ignore(supervisor.admit(clients))),
    });
    const newAdministrator = (): AdministratorClient =>
      this.#join((place) => new AdministratorClient({ nodes: () => this.#asked, ...place }));
    this.#members = new Members({ protocol, joiners, roster, supervisor, newAdministrator });
    this.recovered = supervisor.recoveries;
  }

  /** Starts a cluster that stops when its scope closes. */
  static readonly scoped = Effect.fnUntraced(function* (
    options: ClusterOptions = {},
  ): Effect.fn.Return<Cluster, StartError, Scope.Scope> {
    yield* Effect.promise(inProgramOnly);
    const checked = yield* checkOptions(options);
    const { machines = [] } = checked;
    const { service } = checked.plan;
    const { name: machineName, version } =
      service === "store"
        ? yield* loadMachineIdentity(checked.machine ?? keyValueModule)
        : { name: service, version: undefined };
    const kept = checked.data === undefined ? undefined : yield* openFolder(checked.data, checked.plan, machineName);
    if (kept !== undefined && checked.machine !== undefined) yield* requireVersion(kept.folder.path, version);
    const { plan, placement, paths, signatures: place, snapshotBytes, segmentBytes, onNotice } = checked;
    const identity = kept === undefined ? volatileIdentity(plan) : kept.identity;
    const first = plan.nodes.map(({ node }) => node);
    const roster = new Roster(first, kept?.comings ?? nobody, kept?.keep ?? (() => undefined));
    const machine = checked.machine ?? storeModuleOf(plan, kept?.folder.cluster);
    const supervisor = yield* Supervisor.start({
      plan: planOf(plan, roster.nodes),
      placement,
      paths: { by: paths },
      machine,
      machines: modulesOf(machines),
      callLimitMs: checked.callLimitMs,
      quota: quotaOf(checked, roster.nodes.length, kept?.folder.path),
      signing: identity && { ...identity, place },
      folder: kept?.folder,
      snapshotBytes,
      segmentBytes,
      onNotice: (notice) => onNotice(notice),
      onRemoved: (node) => leave(roster, node, onNotice),
    }).pipe(Effect.mapError(startErrorOf));
    if (kept !== undefined) {
      const { nodes } = planOf(plan, roster.nodes);
      const { actors, recoveries } = supervisor;
      const reports = plan.rejoins ? yield* supervisor.report : [];
      const found = { plan, nodes, actors, recoveries, reports, nextNode: roster.nextNode };
      for (const loss of yield* lossesOf(kept.folder.path, found)) onNotice(loss);
    }
    const cluster = new Cluster(checked, supervisor, roster);
    let hasStarted = false;
    const stopsAtSnapshot = Effect.fnUntraced(
      function* () {
        if (kept === undefined || !hasStarted) return;
        if (checked.machine === undefined) yield* writeLastSnapshot(supervisor);
        else if (yield* writeCompleteSnapshot(supervisor)) yield* releaseVersion(kept.folder.path);
      },
      Effect.catch(({ message }) => Effect.sync(() => onNotice(message))),
    );
    if (checked.machine !== undefined || machines.length > 0) yield* Effect.addFinalizer(stopsAtSnapshot);
    yield* Effect.addFinalizer(() => Effect.sync(() => cluster.#beginClosing()));
    yield* Effect.addFinalizer(() => {
      const handedOver = cluster.#jobs.handOver();
      return handedOver === undefined ? Effect.void : Effect.promise(() => handedOver);
    });
    const isOld = service === "store" && supervisor.recoveries.some(({ recovery }) => recovery.records > 0);
    const isRepair = isOld && trustsOneNode();
    if (isOld) yield* requireReplica(cluster.machineClient(emptyCodec), isRepair);
    const mayBeEarlier = machineName === storeMachine && machine.factory !== "newStore";
    if (mayBeEarlier && plan.access.unordered !== true) yield* migrateStore(cluster.#connect(), onNotice);
    yield* requireVersions(cluster.#machines, machines, supervisor);
    if (isRepair) yield* keepTrustedState(supervisor, onNotice);
    // After a start that failed, the log has no command for this version, so the earlier one may start again.
    if (kept !== undefined && checked.machine !== undefined) yield* recordVersion(kept.folder.path, version);
    hasStarted = true;
    return cluster;
  });

  /** The cluster as a service for Effect programs. */
  static layer(options: ClusterOptions = {}): Layer.Layer<ClusterService, StartError> {
    return Layer.effect(ClusterService, Cluster.scoped(options));
  }

  /**
   * Starts a cluster; rejects with a StartError.
   *
   * @example
   * await using cluster = await Cluster.start({ nodes: 3 });
   */
  static async start(options: ClusterOptions = {}): Promise<Cluster> {
    return runPromise(
      Effect.gen(function* () {
        const scope = yield* Scope.make();
        const cluster = yield* Cluster.scoped(options).pipe(
          Scope.provide(scope),
          Effect.onExit((exit) => (Exit.isFailure(exit) ? Scope.close(scope, exit) : Effect.void)),
        );
        let closing: Promise<void> | undefined;
        cluster.#close = () => (closing ??= runPromise(Scope.close(scope, Exit.void)));
        return cluster;
      }),
    );
  }

  /** A client of the key-value store. @throws WrongService when the protocol replicates no state machine */
  client(): KeyValueClient {
    return new KeyValueClient(this.#connect());
  }

  /**
   * The client of a machine in the option `machines`: a function for each command and query. It closes with the cluster.
   *
   * @throws WrongService when the protocol cannot run such machines
   */
  clientOf<Machine extends MachineDefinition>(machine: Machine): ClientOf<Machine> {
    return this.#machines.of(machine);
  }

  /** Deletes the state and timers of a machine that is no longer in the option `machines`. Resolves with false if it has none. */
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

  /**
   * A client of your own state machine, with the codec of its commands.
   *
   * @throws WrongService when the protocol replicates no state machine
   */
  machineClient<Command, Reply, Query, Answer>(
    codec: MachineCodec<Command, Reply, Query, Answer>,
  ): MachineClient<Command, Reply, Query, Answer> {
    return new MachineClient(this.#connect(), codec);
  }

  /**
   * Plain messages through the member of a node. All members deliver them in the same order.
   *
   * @throws WrongService when the protocol has no plain messages; RangeError when there is no such node
   */
  multicast(node: number): MulticastClient {
    const { protocol, access } = this.options.plan;
    const { nodes } = access;
    requireMember(node, nodes, protocol, access);
    const messages = { memory: this.#messages, carries: this.options.data !== undefined };
    return this.#join((place) => new MulticastClient({ node, nodes, ...messages, ...place }));
  }

  /** A client of named decisions. @throws WrongService when the protocol has none */
  decrees(): DecreeClient {
    const { nodes } = this.#required("decrees").access;
    return this.#join((place) => new DecreeClient({ nodes, ...place }));
  }

  /** A client of transactions over participants. @throws WrongService when the protocol has none */
  transactions(): TransactionClient {
    const { nodes } = this.#required("transactions");
    // Without a separate coordinator, any leader can finish a transaction that another one began.
    const hasCoordinators = nodes.some(({ roles }) => roles.includes("coordinator"));
    return this.#join(
      (place) =>
        new TransactionClient({
          nodes: nodes.length,
          coordinator: hasCoordinators ? "coordinator" : "proposer",
          anyCoordinator: !hasCoordinators,
          ...place,
        }),
    );
  }

  /** A client of the values that a primary stores. @throws WrongService when the protocol has no primary */
  values(): PrimaryClient {
    this.#required("values");
    return this.#join((place) => new PrimaryClient(place));
  }

  async status(): Promise<ClusterStatus> {
    const reports = await runPromise(this.#supervisor.report);
    const roles = rolesOf(this.#supervisor.actors, reports);
    return clusterStatusOf(roles, this.#clients.sentMessages, true);
  }

  /** Ends a node, or one of its roles, immediately, as a crash would. Rejects with UnknownActor. */
  async kill(node: number, role?: NodeRole): Promise<void> {
    this.#checkRole(role);
    await runPromise(this.#supervisor.kill(node, role));
  }

  /** Starts a killed node, or one of its roles, again. */
  async restart(node: number, role?: NodeRole): Promise<void> {
    this.#checkRole(role);
    await runPromise(this.#supervisor.restart(node, role));
  }

  /**
   * Starts a new node and makes it a member, while the cluster continues to work. The number must be higher than all
   * numbers used before. Resolves when the change is in force. Rejects with ChangeRefused, ActorError or StorageError,
   * or like a client with NoQuorum, Timeout or Cancelled. After a failure, call it again, or `remove` the node.
   */
  add(node: number, options?: CallOptions): Promise<ChangeMade> {
    return this.#change({ add: node, remove: 0 }, options);
  }

  /** Removes a node from the members. The node stops when the others no longer need it. Rejects like `add`. */
  remove(node: number, options?: CallOptions): Promise<ChangeMade> {
    return this.#change({ add: 0, remove: node }, options);
  }

  /** Replaces a node, for example one whose disk is lost, by a new one. 0 stands for no node. Rejects like `add`. */
  replace(old: number, node: number, options?: CallOptions): Promise<ChangeMade> {
    return this.#change({ add: node, remove: old }, options);
  }

  /**
   * Makes a member the leader, for example before you stop the present leader's node. Resolves when the member leads.
   * If this fails, the present leader continues. Rejects with ChangeRefused, or like a client with NoQuorum, Timeout or
   * Cancelled.
   */
  transferLeadership(node: number, options?: CallOptions): Promise<void> {
    return this.#members.transfer(node, options);
  }

  /**
   * Stops everything in good order. Each call resolves when everything has stopped. A cluster made with `scoped` or
   * `layer` stops with its scope.
   */
  close(): Promise<void> {
    return this.#close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #beginClosing(): void {
    this.#isClosed = true;
    this.#clients.close();
  }

  async #change(change: Change, options: CallOptions | undefined): Promise<ChangeMade> {
    // Another cluster may have the folder by now.
    if (this.#isClosed) throw new Closed();
    return this.#members.change(change, options);
  }

  /** @throws WrongService when the protocol replicates no state machine */
  #connect(): Connection {
    const asked = (): readonly number[] => this.#asked;
    const { access: first, joiners } = this.#required("store");
    const access: Access =
      joiners === undefined
        ? first
        : {
            ...first,
            get nodes() {
              return asked();
            },
          };
    return this.#join((place) => new Connection({ access, ...place }));
  }

  /** The present nodes that have a proposer. Clients send their requests to these. */
  get #asked(): readonly number[] {
    const { nodes } = planOf(this.options.plan, this.#roster.nodes);
    return nodes.flatMap(({ node, roles }) => (roles.includes("proposer") ? [node] : []));
  }

  #required(wanted: Service): Plan {
    const { plan } = this.options;
    if (plan.service === wanted) return plan;
    throw new WrongService({
      message: `the protocol ${plan.protocol} keeps ${plan.service}, not ${wanted === "store" ? "a store" : wanted}`,
    });
  }

  #join<Client extends AttachedClient>(newClient: (place: ClientPlace) => Client): Client {
    return this.#clients.join(newClient);
  }

  #checkRole(role: NodeRole | undefined): void {
    if (role === undefined || this.options.placement === "role") return;
    throw new UnknownActor({
      message: `the roles of a node share a thread in this placement: name only the node, or start the cluster with placement "role"`,
    });
  }
}

/** A running cluster, for Effect programs: `yield* ClusterService`. */
export class ClusterService extends Context.Service<ClusterService, Cluster>()("@synod/cluster/ClusterService") {}

/** The key-value store of a running cluster, for Effect programs: `yield* KeyValue`. */
export const keyValueLayer: Layer.Layer<KeyValue, never, ClusterService> = Layer.effect(
  KeyValue,
  Effect.gen(function* () {
    const cluster = yield* ClusterService;
    const client = yield* Effect.acquireRelease(
      Effect.sync(() => cluster.client()),
      (made) => Effect.sync(() => made.close()),
    );
    return KeyValue.over(client);
  }),
);

/** A removed node may start again until its removal is durable. The others then tell it again to stop. */
function leave(roster: Roster, node: number, onNotice: (notice: string) => void): void {
  try {
    roster.leave(node);
  } catch (failure) {
    if (!(failure instanceof StorageError)) throw failure;
    onNotice(`could not record on disk that node ${node} has left: ${failure.message}`);
  }
}
