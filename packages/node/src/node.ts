/**
 * One node of a cluster whose nodes run in separate processes. It has the same roles, log and protocol as a node of a
 * cluster in one process. `thread-calls/calls.ts` shows its threads.
 */
import type { Meter } from "@opentelemetry/api";
import type { ActorError, NoticeEvent } from "@synod/actors";
import { guardedLogger, roleFolder, runPromise, toStderr } from "@synod/actors/internal";
import { ConfigurationError, warnOfMisspelled, type Known } from "@synod/calls/internal";
import { sharingResults } from "@synod/client/internal";
import { type ClusterOptions } from "@synod/cluster";
import { attempt, modulesOf, quotaOf, recordVersion, requireVersion, storeModuleOf } from "@synod/cluster/internal";
import {
  checkOptions,
  keyValueModule,
  loadMachineIdentity,
  loadMachineName,
  openFolder,
  planOf,
  rolesOf,
} from "@synod/cluster/internal/parts";
import { inProgramOnly, type MachineDefinition } from "@synod/machines/internal";
import { errorMessage, nodeFiles, StorageError } from "@synod/storage/internal";
import {
  nameSaid,
  readObject,
  RenewableKeys,
  showPlace,
  type Place,
  type TlsKeys,
} from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import * as Exit from "effect/Exit";
import * as Scope from "effect/Scope";
import * as Struct from "effect/Struct";
import { dirname, join } from "node:path";
import type { Backup } from "./backup/backup-file.ts";
import { Backups } from "./backup/backups.ts";
import { NodeBackup } from "./backup/continuous/node-backup.ts";
import type { BackupSource } from "./backup/continuous/writer.ts";
import { writeFirstState } from "./backup/first-state.ts";
import { keepsMemberships } from "./backup/memberships.ts";
import { RevokedOfNode } from "./certificates/revoked.ts";
import { clusterSettings, type NodeConfig } from "./config/node-config.ts";
import type { EtcdSettings } from "./etcd/node-server.ts";
import { etcdUrlOf } from "./etcd/url.ts";
import { followKeys, readKeys } from "./keys.ts";
import { readGeneration, replacedNotice } from "./network/generation.ts";
import type { NodeNetwork } from "./network/settings.ts";
import type { Question } from "./network/waiting-questions.ts";
import type { NodeStatus } from "./node-status.ts";
import { observe } from "./observe/observe.ts";
import { Observer } from "./observe/observer.ts";
import { ownRelease } from "./observe/release.ts";
import { executorOf } from "./observe/statuses.ts";
import type { PeerOfNode } from "./data-folder/peer-state.ts";
import { finishInterruptedSwap } from "./data-folder/folder-swap.ts";
import { requireNoOldMajority, stopFormerNodes } from "./data-folder/former-nodes.ts";
import { NodeThreads, roleReportsOf } from "./threads/node-threads.ts";

export interface NodeOptions {
  /** Receives events, each as a sentence with its kind. By default, they are written to stderr. */
  readonly onNotice?: (notice: string, event: NoticeEvent) => void;
  /** Machines from `defineMachine` that run beside the store. All nodes need them. */
  readonly machines?: readonly MachineDefinition[];
  /** Receives the node's metrics for OpenTelemetry. */
  readonly meter?: Meter;
  /** Called when the node was removed from the cluster and has stopped for good. */
  readonly onRemoved?: () => void;
  /** Called when the threads of the roles or the server for clients of etcd stay down. Only a new process can help. */
  readonly onGivenUp?: (why: string) => void;
  /** Only for the peer that runs the node. */
  readonly peer?: {
    readonly answer: (question: unknown) => Promise<unknown>;
    readonly onLost: (why: string) => void;
    readonly token?: string | undefined;
    readonly about: PeerOfNode;
    readonly etcd?: EtcdSettings | undefined;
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

/** What the peer that runs a node needs of it. */
interface NodeParts {
  readonly threads: NodeThreads;
  readonly observer: Observer;
  readonly revoked: RevokedOfNode;
}

export class Node implements AsyncDisposable {
  readonly config: NodeConfig;
  /** Only for the peer that runs the node. */
  readonly parts: NodeParts;
  readonly #backups: Backups;
  readonly #observedAt: () => Place | undefined;
  /** Each report takes time from the roles. */
  readonly #sharedStatus = sharingResults(() => this.status());
  #peer: NodeOptions["peer"];
  #quorum: number | undefined;
  #close: () => Promise<void> = async () => undefined;

  private constructor(config: NodeConfig, parts: NodeParts, backups: Backups, observedAt: () => Place | undefined) {
    this.config = config;
    this.parts = parts;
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
    const { cluster, node, data, etcd } = config;
    // Only a node that serves clients of etcd loads that code.
    const server = etcd && (yield* Effect.promise(() => import("./serve-etcd.ts")));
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
    observer.awaitsEtcd = etcd !== undefined;
    observer.witnesses = plan.access.witnesses ?? [];
    const observedAt = yield* observe(observer, config.observe, meter, (why) => onNotice(why, "observe"));
    const whenStarted = Promise.withResolvers<Node>();
    const renew = (renewed: TlsKeys): void => {
      keys = renewed;
      observer.shows(renewed);
      onNotice("the files of the certificates have changed, and the node uses the new ones", "certificate");
    };
    const followed = keys && new RenewableKeys(keys);
    if (followed !== undefined) {
      // Threads get a copy, which must not change afterwards.
      followed.watch(({ authority, certificate, key, crl }) => renew({ authority, certificate, key, crl }));
      yield* followKeys(config, followed, (notice) => onNotice(notice, "certificate"));
    }
    const revoked = new RevokedOfNode();
    const threads = yield* NodeThreads.start({
      plan: own,
      node,
      keys: { present: () => keys, watch: (renewed) => followed?.watch(renewed) },
      main: { answer: async (question) => (await whenStarted.promise).answer(question), revoked: revoked.set },
      machine,
      machines: [...modulesOf(machines), ...(config.machines ?? []).map((url) => ({ url }))],
      callLimitMs: checked.callLimitMs,
      network,
      folder: kept.folder,
      snapshotBytes,
      segmentBytes,
      quota: quotaOf(checked, 1, kept.folder?.path),
      onNotice,
      onRemoved: () => onRemoved?.(),
      ...(onGivenUp === undefined ? {} : { onGivenUp }),
      ...(options.peer && { onLost: options.peer.onLost }),
    });
    const { supervisor } = threads;
    if (config.machine !== undefined) yield* recordVersion(data, version);
    observer.watch(threads);
    yield* stopFormerNodes(recovered, supervisor, (notice) => onNotice(notice, "different")).pipe(
      Effect.map((why) => why !== undefined && !config.isPeer && onGivenUp?.(why)),
      Effect.forkScoped,
    );
    const snapshots = {
      about: { cluster, machine: machineName, ...(version === undefined ? {} : { version }) },
      folder: join(roleFolder(kept.folder, node, "learner").folder, "snapshots"),
      hasMemberships: keepsMemberships(plan),
      makeSnapshot: () => runPromise(supervisor.snapshotWithRows),
    };
    const backups = yield* Effect.acquireRelease(
      Effect.sync(() => new Backups(snapshots)),
      (opened) => Effect.sync(() => opened.close()),
    );
    const tail: BackupSource["tail"] = (...asked) => threads.tail(...asked);
    const isWitness = observer.witnesses.includes(node);
    observer.backup =
      backup && (yield* backup.run(data, { node, isWitness, recoveredThrough, snapshots, tail, onNotice }));
    const started = new Node(config, { threads, observer, revoked }, backups, observedAt);
    started.#peer = options.peer;
    // The plan has only the first members, so it says nothing about the majority of members that change.
    if (config.quorums !== undefined || plan.joiners === undefined) started.#quorum = plan.leastAcceptors;
    whenStarted.resolve(started);
    if (etcd !== undefined && server !== undefined) {
      const settings = options.peer?.etcd ?? { addresses: [{ ...etcd, flag: "--etcd" }] };
      const served = { ...started.parts, config, keys: followed, backup, peer: options.peer?.about, onNotice };
      yield* Effect.forkScoped(Effect.map(server.serveNode(served, settings), (why) => onGivenUp?.(why)));
    }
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
    const { threads, observer } = this.parts;
    const reports = await runPromise(threads.threadReports);
    const roles = rolesOf(threads.actors, roleReportsOf(reports));
    const executor = executorOf({ threads: reports });
    const about = { release: ownRelease(), isPeer, quorum: this.#quorum, ...observer.validity };
    return { cluster, node, roles, etcd: etcdUrlOf(this.config), ...about, backup: observer.backup?.status, executor };
  }

  /** Answers a question of a client to this node. Question and answer are JSON. */
  async answer({ text, may }: Question): Promise<string | undefined> {
    const question = readObject(text);
    const { id, ask, backup, isCancelled } = question;
    if (ask === "status") return JSON.stringify({ id, answer: await this.#sharedStatus() });
    // What a caller says about its cluster can stop this node, so a client with fewer permissions only gets the answer.
    if (ask === "peer" && this.#peer !== undefined)
      return JSON.stringify({ id, answer: await this.#peer.answer(may === "administer" ? question : {}) });
    const refuse = (why: string): string => JSON.stringify({ id, refused: `node ${this.config.node} ${why}` });
    if (ask === "peer") return refuse("was started without peers");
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
    catch: (cause) =>
      cause instanceof StorageError ? cause : new StorageError("io", data, errorMessage(cause), { cause }),
  });
});

export function optionsOf(config: NodeConfig): ClusterOptions {
  return { ...Struct.pick(config, clusterSettings), machine: config.machine, nodes: Object.keys(config.nodes).length };
}
