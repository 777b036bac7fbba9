/**
 * One node of a cluster whose nodes run in separate processes. It has the same roles, log and protocol as a node of a
 * cluster in one process. All roles share one thread, which also has the sockets.
 */
import type { Meter } from "@opentelemetry/api";
import { roleFolder, runFork, runPromise, Supervisor, type ActorError, type NodeNetwork } from "@synod/actors/internal";
import { readGeneration, replacedNotice, type NoticeEvent, type Question } from "@synod/actors/internal";
import { guardedLogger, startService, toStderr, type RunningService } from "@synod/actors/internal";
import { sharingResults, warnOfMisspelled, type Known } from "@synod/client/internal";
import {
  checkOptions,
  keyValueModule,
  loadMachineIdentity,
  loadMachineName,
  openFolder,
  planOf,
  rolesOf,
} from "@synod/cluster/internal/parts";
import { ConfigurationError, type ClusterOptions, type RoleState } from "@synod/cluster";
import { attempt, modulesOf, quotaOf, recordVersion, requireVersion, storeModuleOf } from "@synod/cluster/internal";
import { inProgramOnly, type MachineDefinition } from "@synod/machines/internal";
import { errorMessage, nodeFiles, StorageError } from "@synod/storage/internal";
import { nameSaid, RenewableKeys, showPlace, type Place, type TlsKeys } from "@synod/transports/internal/network";
import * as Deferred from "effect/Deferred";
import * as Effect from "effect/Effect";
import * as Exit from "effect/Exit";
import * as Scope from "effect/Scope";
import { dirname, join } from "node:path";
import type { Backup } from "./backup/backup-file.ts";
import { Backups } from "./backup/backups.ts";
import { NodeBackup } from "./backup/continuous/node-backup.ts";
import type { BackupSource, BackupStatus } from "./backup/continuous/writer.ts";
import { writeFirstState } from "./backup/first-state.ts";
import { keepsMemberships } from "./backup/memberships.ts";
import { RevokedOfNode } from "./certificates/revoked.ts";
import type { NodeConfig } from "./config/node-config.ts";
import { followKeys, readKeys } from "./keys.ts";
import { observe } from "./observe/observe.ts";
import { Observer, type Observation } from "./observe/observer.ts";
import { ownRelease } from "./observe/release.ts";
import { finishInterruptedSwap } from "./recovery/folder-swap.ts";
import { requireNoOldMajority, stopFormerNodes } from "./recovery/former-nodes.ts";

export interface NodeOptions {
  /** Receives events, each as a sentence with its kind. By default, they are written to stderr. */
  readonly onNotice?: (notice: string, event: NoticeEvent) => void;
  /** Machines from `defineMachine` that run beside the store. All nodes need them. */
  readonly machines?: readonly MachineDefinition[];
  /** Receives the node's metrics for OpenTelemetry. */
  readonly meter?: Meter;
  /** Called when the node was removed from the cluster and has stopped for good. */
  readonly onRemoved?: () => void;
  /** Called when the thread of the roles has ended too often and stays down. Only a new process can help. */
  readonly onGivenUp?: (why: string) => void;
  /** Only for the peer that runs the node. */
  readonly peer?: {
    readonly answer: (question: unknown) => Promise<unknown>;
    readonly onLost: (why: string) => void;
    readonly token?: string | undefined;
  };
}

const known: Known<NodeOptions> = {
  onNotice: true,
  machines: true,
  meter: true,
  onRemoved: true,
  onGivenUp: true,
  peer: true,
};

export type NodeError = ConfigurationError | StorageError | ActorError;

export interface NodeStatus {
  readonly cluster: string;
  readonly node: number;
  readonly roles: readonly RoleState[];
  /** The address for clients of etcd, such as "http://10.0.0.1:2379". */
  readonly etcd?: string | undefined;
  /** The version of Synod, or "bundled". */
  readonly release: string;
  readonly isPeer?: boolean | undefined;
  /** How many members must work, if the members are fixed or the setting `quorums` replaces the majority. */
  readonly quorum?: number | undefined;
  /** When its certificate and the authority that signed it expire, in milliseconds since 1970; only with TLS. */
  readonly certificateEndsMs?: number | undefined;
  readonly authorityEndsMs?: number | undefined;
  /** Undefined if the node has no continuous backup. */
  readonly backup?: BackupStatus | undefined;
}

const supervisors = new WeakMap<Node, Supervisor>();
const observers = new WeakMap<Node, Observer>();
const revocations = new WeakMap<Node, RevokedOfNode>();
const continuousBackups = new WeakMap<Node, NodeBackup>();

/** Completes when the node holds its clients, or when it does not. It holds them while its backup has writes that it lacks. */
export function whenHolding(node: Node, holds: boolean): Effect.Effect<void> {
  const backup = continuousBackups.get(node);
  if (backup === undefined) return holds ? Effect.never : Effect.void;
  return Effect.promise((signal) => backup.whenHolding(holds, signal));
}

export function revokedOf(node: Node): RevokedOfNode {
  return revocations.get(node) ?? new RevokedOfNode();
}

/** The reports from which the metrics of a node are read. */
export function observationOf(node: Node): Promise<Observation> {
  return observers.get(node)?.look() ?? Promise.reject(new TypeError("the node was not started"));
}

/** A node is not ready while its server for clients of etcd starts, because a load balancer would send these to it. */
export function setAwaitsEtcd(node: Node, awaitsEtcd: boolean): void {
  const observer = observers.get(node);
  if (observer !== undefined) observer.awaitsEtcd = awaitsEtcd;
}

/** Tells a node the present addresses of other nodes. A thread that has just ended gets them with the next call. */
export function locate(node: Node, addresses: Readonly<Record<number, string>>): Promise<void> {
  return runPromise(Effect.ignore(supervisors.get(node)?.locate(addresses) ?? Effect.void));
}

/** Runs the service of a module in the thread of a node's roles. @param main the functions that it may call */
export async function serviceOf<Control>(node: Node, url: string, main: object): Promise<RunningService<Control>> {
  const supervisor = supervisors.get(node);
  if (supervisor === undefined) throw new TypeError("the node was not started");
  return startService(main, (port) => runPromise(supervisor.accept(port, url)));
}

export class Node implements AsyncDisposable {
  readonly config: NodeConfig;
  readonly #supervisor: Supervisor;
  readonly #backups: Backups;
  readonly #observedAt: () => Place | undefined;
  /** Each report takes time from the roles. */
  readonly #sharedStatus = sharingResults(() => this.status());
  #peer: NodeOptions["peer"];
  #quorum: number | undefined;
  #close: () => Promise<void> = async () => undefined;

  private constructor(
    config: NodeConfig,
    supervisor: Supervisor,
    backups: Backups,
    observedAt: () => Place | undefined,
  ) {
    this.config = config;
    this.#supervisor = supervisor;
    this.#backups = backups;
    this.#observedAt = observedAt;
  }

  /**
   * The address at which the node serves its health and metrics over HTTP; undefined while the port is in use by
   * another program.
   */
  get observedAt(): Place | undefined {
    return this.#observedAt();
  }

  /** Starts a node that stops when its scope closes. */
  static readonly scoped = Effect.fnUntraced(function* (
    config: NodeConfig,
    options: NodeOptions = {},
  ): Effect.fn.Return<Node, NodeError, Scope.Scope> {
    warnOfMisspelled("Node.start", options, known);
    const { onRemoved, onGivenUp, meter, machines = [] } = options;
    const onNotice = guardedLogger(options.onNotice ?? toStderr);
    yield* Effect.promise(inProgramOnly);
    const { cluster, node, data } = config;
    const checked = yield* checkOptions({ ...optionsOf(config), machines });
    const { plan, snapshotBytes, segmentBytes, machine = storeModuleOf(plan, cluster) } = checked;
    const { name: machineName, version, behaviour } = yield* loadMachineIdentity(machine);
    const own = planOf(plan, [node]);
    const {
      generation,
      former = [],
      isReplaced,
      recoveredThrough,
    } = (yield* attempt(data, () => (finishInterruptedSwap(data), readGeneration(data)))) ?? {};
    if (isReplaced === true) return yield* new ConfigurationError({ message: `${data}: ${replacedNotice}` });
    const kept = yield* openFolder(data, plan, machineName, {
      cluster,
      node,
      isNew: false,
      mayJoinAnew: config.joining,
    });
    if (config.machine !== undefined) yield* requireVersion(data, version);
    let keys = yield* readKeys(config);
    const backup = config.backup && new NodeBackup(config.backup);
    const caller = () => ({ cluster, tls: keys, generation: Number(generation) });
    const recovered = { data, node, caller, addresses: former.filter((each) => each !== showPlace(config.advertise)) };
    if (!config.isPeer) yield* requireNoOldMajority(recovered);
    const network: NodeNetwork = {
      cluster,
      machine: behaviour,
      folder: kept.folder.path,
      disk: kept.disk,
      rejoins: plan.rejoins,
      isJoining: config.joining,
      isFixed: plan.joiners === undefined,
      access: plan.access,
      listen: config.listen,
      advertise: showPlace(config.advertise),
      clientUrl: etcdUrlOf(config),
      isPeer: config.isPeer,
      nodes: Object.fromEntries(
        Object.entries(config.isPeer ? { [node]: config.advertise } : { ...config.joined, ...config.nodes }).map(
          ([number, place]) => [number, showPlace(place)],
        ),
      ),
      tls: keys,
      tokens: config.clients.tokens,
      ownerToken: options.peer?.token,
      backup: backup?.ofThread,
    };
    // Health checks are answered while the node still reads its log, which may take longer than a health check waits.
    const observer = new Observer({ node: String(node), cluster, protocol: config.protocol });
    observer.shows(keys);
    observer.witnesses = plan.access.witnesses ?? [];
    const observedAt = yield* observe(observer, config.observe, meter, (why) => onNotice(why, "observe"));
    const whenStarted = Promise.withResolvers<Node>();
    const running = yield* Deferred.make<Supervisor>();
    const renew = (renewed: TlsKeys): void => {
      keys = renewed;
      observer.shows(renewed);
      onNotice("the files of the certificates have changed, and the node uses the new ones", "certificate");
      runFork(Effect.ignore(Effect.flatMap(Deferred.await(running), (supervisor) => supervisor.renew(renewed))));
    };
    if (keys !== undefined) {
      const followed = new RenewableKeys(keys);
      // Threads get a copy, which must not change afterwards.
      followed.watch(({ authority, certificate, key, crl }) => renew({ authority, certificate, key, crl }));
      yield* followKeys(config, followed, (notice) => onNotice(notice, "certificate"));
    }
    const revoked = new RevokedOfNode();
    const supervisor: Supervisor = yield* Supervisor.start({
      plan: own,
      placement: "node",
      machine,
      machines: [...modulesOf(machines), ...(config.machines ?? []).map((url) => ({ url }))],
      network,
      folder: kept.folder,
      snapshotBytes,
      segmentBytes,
      quota: quotaOf(checked, 1),
      onNotice,
      onRevoked: revoked.set,
      onRemoved: () => onRemoved?.(),
      ...(onGivenUp === undefined ? {} : { onGivenUp }),
      ...(options.peer && { onLost: options.peer.onLost }),
      onQuestion: async (question) => (await whenStarted.promise).answer(question),
    });
    if (config.machine !== undefined) yield* recordVersion(data, version);
    yield* Deferred.succeed(running, supervisor);
    observer.watch(supervisor);
    yield* stopFormerNodes(recovered, supervisor, (notice) => onNotice(notice, "different")).pipe(
      Effect.map((why) => why !== undefined && !config.isPeer && onGivenUp?.(why)),
      Effect.forkScoped,
    );
    const snapshots = {
      about: { cluster, machine: machineName, ...(version === undefined ? {} : { version }) },
      folder: join(roleFolder(kept.folder, node, "learner").folder, "snapshots"),
      hasMemberships: keepsMemberships(plan),
      makeSnapshot: () => runPromise(supervisor.snapshot),
    };
    const backups = yield* Effect.acquireRelease(
      Effect.sync(() => new Backups(snapshots)),
      (opened) => Effect.sync(() => opened.close()),
    );
    const tail: BackupSource["tail"] = (...asked) =>
      runPromise(Effect.orElseSucceed(supervisor.tail(...asked), () => undefined));
    const isWitness = observer.witnesses.includes(node);
    observer.backup =
      backup && (yield* backup.run(data, { node, isWitness, recoveredThrough, snapshots, tail, onNotice }));
    const started = new Node(config, supervisor, backups, observedAt);
    started.#peer = options.peer;
    // The plan has only the first members, so it says nothing about the majority of members that change.
    if (config.quorums !== undefined || plan.joiners === undefined) started.#quorum = plan.leastAcceptors;
    supervisors.set(started, supervisor);
    observers.set(started, observer);
    revocations.set(started, revoked);
    if (backup !== undefined) continuousBackups.set(started, backup);
    whenStarted.resolve(started);
    return started;
  });

  /** Starts a node; rejects with a NodeError. */
  static async start(config: NodeConfig, options: NodeOptions = {}): Promise<Node> {
    return runPromise(
      Effect.gen(function* () {
        const scope = yield* Scope.make();
        const node = yield* Node.scoped(config, options).pipe(
          Scope.provide(scope),
          Effect.onExit((exit) => (Exit.isFailure(exit) ? Scope.close(scope, exit) : Effect.void)),
        );
        let closing: Promise<void> | undefined;
        node.#close = () => (closing ??= runPromise(Scope.close(scope, Exit.void)));
        return node;
      }),
    );
  }

  async status(): Promise<NodeStatus> {
    const { cluster, node, isPeer } = this.config;
    const roles = rolesOf(this.#supervisor.actors, await runPromise(this.#supervisor.report));
    const about = { release: ownRelease(), isPeer, quorum: this.#quorum, ...observers.get(this)?.validity };
    return {
      cluster,
      node,
      roles,
      etcd: etcdUrlOf(this.config),
      ...about,
      backup: observers.get(this)?.backup?.status,
    };
  }

  /** Answers a question of a client to this node. Question and answer are JSON. */
  async answer({ text, may }: Question): Promise<string | undefined> {
    const question = readQuestion(text);
    const { id, ask, backup, isCancelled } = question;
    if (ask === "status") return JSON.stringify({ id, answer: await this.#sharedStatus() });
    if (ask === "peer" && this.#peer !== undefined)
      return JSON.stringify({ id, answer: await this.#peer.answer(question) });
    const refuse = (why: string): string => JSON.stringify({ id, refused: `node ${this.config.node} ${why}` });
    if (ask !== "backup") return refuse(`does not know the question ${nameSaid(ask)}`);
    if (may !== "administer") return refuse("gives backups only to clients with the `administer` permission");
    try {
      return JSON.stringify({ id, answer: await this.#backups.answer(backup, isCancelled === true) });
    } catch (failure) {
      return refuse(`cannot give a backup: ${errorMessage(failure)}`);
    }
  }

  /** Stops the node and closes its storage. */
  close(): Promise<void> {
    return this.#close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/**
 * Creates the data folder of a node before its first start. A start never creates the folder, so a missing folder
 * counts as lost, together with the node's promises.
 *
 * @param backup the state with which the cluster begins; the same for all first nodes
 */
export const makeNodeFolder = Effect.fnUntraced(function* (
  config: NodeConfig,
  backup?: Backup,
): Effect.fn.Return<void, NodeError> {
  const { cluster, node, data } = config;
  const { plan, machine = keyValueModule } = yield* checkOptions(optionsOf(config));
  const machineName = yield* loadMachineName(machine);
  const make = (folder: string) => openFolder(folder, plan, machineName, { cluster, node, isNew: true });
  if (backup === undefined) {
    yield* Effect.scoped(make(data));
    return;
  }
  // The folder gets its final name only when the state is complete. Otherwise the node could begin with an empty state.
  const unfinished = `${data}.new`;
  yield* make(unfinished).pipe(
    Effect.flatMap(({ folder }) => writeFirstState({ backup, folder, node, plan, machine: machineName })),
    Effect.scoped,
  );
  yield* Effect.try({
    try: () => {
      nodeFiles().rename(unfinished, data);
      nodeFiles().syncFolder(dirname(data));
    },
    catch: (cause) => (cause instanceof StorageError ? cause : new StorageError("io", data, errorMessage(cause))),
  });
});

/**
 * The URL at which other machines reach this node's server for clients of etcd. The server listens on one address, or
 * on all addresses of the machine.
 */
export function etcdUrlOf({ etcd, etcdTls, tls, advertise }: NodeConfig): string | undefined {
  if (etcd === undefined) return undefined;
  const host = /^(::|0\.0\.0\.0)$/.test(etcd.host) ? advertise.host : etcd.host;
  return `${(etcdTls ?? tls) === "plain" ? "http" : "https"}://${showPlace({ host, port: etcd.port })}`;
}

export function optionsOf(config: NodeConfig): ClusterOptions {
  const { protocol, quorums, reads, electionTimeoutMs, machine, snapshotBytes, segmentBytes, quotaBytes, nodes } =
    config;
  return {
    protocol,
    nodes: Object.keys(nodes).length,
    ...(quorums === undefined ? {} : { quorums }),
    ...(reads === undefined ? {} : { reads }),
    ...(electionTimeoutMs === undefined ? {} : { electionTimeoutMs }),
    ...(machine === undefined ? {} : { machine }),
    ...(snapshotBytes === undefined ? {} : { snapshotBytes }),
    ...(segmentBytes === undefined ? {} : { segmentBytes }),
    ...(quotaBytes === undefined ? {} : { quotaBytes }),
  };
}

function readQuestion(text: string): Readonly<Record<string, unknown>> {
  try {
    return Object(JSON.parse(text));
  } catch (failure) {
    if (!(failure instanceof SyntaxError)) throw failure;
    return {};
  }
}
