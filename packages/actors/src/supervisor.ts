/**
 * Supervises the threads of a cluster: starts them, connects every pair, restarts a thread that ends unexpectedly, and
 * kills and restarts threads on request.
 */
import type { NodeRole } from "@synod/protocol";
import type { Endpoint } from "@synod/transports";
import type { QuotaWish } from "@synod/store/internal";
import * as Effect from "effect/Effect";
import * as Exit from "effect/Exit";
import * as Scope from "effect/Scope";
import type { TlsKeys } from "@synod/transports/network";
import type { MessagePort } from "node:worker_threads";
import type {
  DefinitionsModule,
  MachineModule,
  RoleRecovery,
  RoleReport,
  TailReport,
  ThreadReport,
  WorkerMessage,
} from "./control.ts";
import { eventOf, type NoticeEvent, type WorkerNotice } from "./control.ts";
import { UnknownActor, type ActorError } from "./errors.ts";
import { answerBy, type Answering } from "./network/answering.ts";
import type { NodeNetwork } from "./network/settings.ts";
import { showNotice } from "./notice.ts";
import { planThreads, type Placement } from "./placement.ts";
import type { NodePlan, Plan } from "./protocols/hosted.ts";
import { pause, runFork } from "./real-time.ts";
import { reportInTime, rolesOfThread } from "./role-reports.ts";
import { hasJustFailed, keepBuffers, newChild, newStorage, restartDelayMs, retryDelayMs } from "./child.ts";
import type { ActorState, ClusterFolder, Child } from "./child.ts";
import { Signers, type SigningSettings } from "./signing.ts";
import { actorError, showActor, spawnThread, type ActorThread, type Threads } from "./thread.ts";
import { atOnce, wireParticipant, wireThread, type Participant, type PathOptions, type Wired } from "./wiring.ts";
import { isDiskError, lacksFiles } from "./passing-failures.ts";

export interface SupervisorSettings {
  readonly plan: Plan;
  readonly placement: Placement;
  readonly paths?: PathOptions;
  readonly machine: MachineModule;
  /** The machines that run beside the store. */
  readonly machines?: readonly DefinitionsModule[] | undefined;
  /** The keys, and where signatures are computed; for protocols with signatures. */
  readonly signing?: SigningSettings | undefined;
  /**
   * The folder of the cluster with the logs of its roles; a missing log counts as lost. Undefined to keep everything in
   * memory.
   */
  readonly folder: ClusterFolder | undefined;
  /** A learner takes a snapshot after it has applied values with this many bytes. */
  readonly snapshotBytes: number;
  /** The size of a log segment in bytes. */
  readonly segmentBytes: number;
  /** The quota of the store that the nodes wish; by default, they leave it as it is. */
  readonly quota?: QuotaWish | undefined;
  /** Receives events, each with a sentence for operators and its kind. */
  readonly onNotice: (notice: string, event: NoticeEvent) => void;
  /** How to reach the other nodes, if they are in other processes. Requires the placement "node". */
  readonly network?: NodeNetwork | undefined;
  /** Answers questions of clients that are not part of the protocol. Undefined for no answer. */
  readonly onQuestion?: Answering;
  /** Receives all revoked keys, whenever there are more. */
  readonly onRevoked?: (keys: readonly string[]) => void;
  /** Called when a removed node has ended for good. */
  readonly onRemoved?: (node: number) => void;
  /** Called when a role has lost its promises. */
  readonly onLost?: (why: string) => void;
  /** Called when a thread has ended too often and stays down. */
  readonly onGivenUp?: (why: string) => void;
}

/** A thread that cannot start for lack of file descriptors, or because its disk fails, is tried this often, without a limit. */
const passingPauseMs = 1000;

export class Supervisor {
  readonly #settings: SupervisorSettings;
  readonly #scope: Scope.Scope;
  /** The current nodes: those of the plan and those that joined, without those that left. */
  readonly #nodes: Map<number, NodePlan>;
  readonly #children = new Set<Child>();
  readonly #workers: Threads = new Map();
  readonly #participants = new Map<Endpoint, Participant>();
  readonly #signers: Signers | undefined;
  /** The keys for the network, if they were renewed. */
  #tls: TlsKeys | undefined;

  private constructor(settings: SupervisorSettings, scope: Scope.Scope, signers: Signers | undefined) {
    this.#settings = settings;
    this.#scope = scope;
    this.#signers = signers;
    this.#tls = settings.network?.tls;
    const { plan } = settings;
    this.#nodes = new Map(plan.nodes.map((node) => [node.node, node]));
    for (const node of plan.nodes) this.#addChildren(node);
  }

  /** Starts all threads, which stop when the scope closes. Roles that lack their log stay down. */
  static readonly start = Effect.fnUntraced(function* (
    settings: SupervisorSettings,
  ): Effect.fn.Return<Supervisor, ActorError, Scope.Scope> {
    const { signing } = settings;
    // The pool for signatures ends after the threads that use it.
    const signers =
      signing &&
      (yield* Effect.acquireRelease(
        Effect.sync(() => new Signers(signing)),
        (opened) => Effect.promise(() => opened.close()),
      ));
    // In the caller's scope, a thread that starts later would end before the finalizers that still need it.
    const ofThreads = yield* Scope.make();
    const supervisor = new Supervisor(settings, ofThreads, signers);
    const forgetThreads = Effect.sync(() => supervisor.#children.forEach((child) => (child.running = undefined)));
    yield* Effect.addFinalizer((exit) => Effect.ensuring(Scope.close(ofThreads, exit), forgetThreads));
    const failures = yield* eachWithLock([...supervisor.#children], (child) => supervisor.#begin(child));
    if (settings.network !== undefined) yield* Effect.addFinalizer(() => supervisor.#handOver);
    const failure = failures.find(({ storageFailure }) => storageFailure === undefined);
    return failure === undefined ? supervisor : yield* failure;
  });

  /** All threads of the plan, running or not. */
  get actors(): readonly ActorState[] {
    return Array.from(this.#children, ({ plan, running, failed }) => ({
      plan,
      running: running !== undefined,
      failed,
    }));
  }

  /** What each running role found in its storage at its last start. */
  get recoveries(): readonly { readonly node: number; readonly recovery: RoleRecovery }[] {
    return [...this.#children].flatMap(({ plan, running }) =>
      (running?.thread.recoveries ?? []).map((recovery) => ({ node: plan.node, recovery })),
    );
  }

  /** The reports of all running threads, except those that end meanwhile or do not answer. */
  readonly threadReports: Effect.Effect<readonly ThreadReport[]> = Effect.suspend(() =>
    Effect.map(
      Effect.forEach(this.#threads(), ([, { report }]) => reportInTime(report), { concurrency: "unbounded" }),
      (reports) => reports.flat(),
    ),
  );

  /** The reports of all running roles, except those that end meanwhile. */
  readonly report: Effect.Effect<readonly RoleReport[]> = Effect.map(this.threadReports, (threads) =>
    threads.flatMap(rolesOfThread),
  );

  /** Makes each learner write a snapshot of everything applied so far. */
  readonly snapshot: Effect.Effect<void, ActorError> = Effect.suspend(() =>
    Effect.forEach(this.#threads(), ([, { snapshot }]) => snapshot, { discard: true }),
  );

  /** See `WorkerControl.tail`, for a node on a network. Undefined while its thread does not run. */
  tail(after: number, minBytes: number): Effect.Effect<TailReport | undefined, ActorError> {
    return this.#threads()[0]?.[1].tail(after, minBytes) ?? Effect.undefined;
  }

  /** Ends the threads of a node, or of one of its roles, immediately, as a crash would. */
  readonly kill = Effect.fnUntraced({ self: this }, function* (this: Supervisor, node: number, role?: NodeRole) {
    const children = yield* this.#select(node, role);
    yield* Effect.forEach(children, (child) => child.lock.withPermit(this.#end(child)), { concurrency: "unbounded" });
    return children.map(({ plan }) => plan);
  });

  /** Starts the roles of a node, or one of them, if they do not run or have failed. */
  readonly restart = Effect.fnUntraced({ self: this }, function* (this: Supervisor, node: number, role?: NodeRole) {
    const children = yield* this.#select(node, role);
    const stopped: Child[] = [];
    // This looks at the thread only once it has the lock, because an earlier `kill` may still wait for that.
    const [failure] = yield* eachWithLock(children, (child) => {
      if (child.running !== undefined && child.failed.size === 0) return Effect.void;
      stopped.push(child);
      child.ends = [];
      return Effect.andThen(this.#end(child), () => this.#begin(child));
    });
    if (failure !== undefined) return yield* failure;
    // If roles share a thread, some may have started although others failed.
    for (const { failed } of stopped) {
      for (const [each, why] of failed) return yield* actorError(showActor({ node, roles: [each] }), why);
    }
    return stopped.map(({ plan }) => plan);
  });

  /** Starts the threads of a joining node, and connects them to all others. Threads that already run continue. */
  readonly add = Effect.fnUntraced({ self: this }, function* (this: Supervisor, node: NodePlan) {
    if (!this.#nodes.has(node.node)) {
      this.#nodes.set(node.node, node);
      this.#addChildren(node);
    }
    yield* this.restart(node.node);
  });

  /**
   * Called when a node is no longer a member. It stops by itself when no other node needs it. If its proposer is down,
   * the node cannot learn of its removal, and is stopped now.
   */
  readonly leaves = Effect.fnUntraced({ self: this }, function* (this: Supervisor, node: number) {
    const proposer = this.#childrenOf(node, "proposer")[0];
    if (proposer?.running !== undefined && !proposer.failed.has("proposer")) return;
    yield* this.#retire(node, "was removed while it was down");
  });

  /** Stops a node that was to join but did not become a member. It may be added again. */
  readonly rejects = Effect.fnUntraced({ self: this }, function* (this: Supervisor, node: number, why: string) {
    const children = this.#childrenOf(node);
    if (children.every(({ running }) => running === undefined)) return;
    yield* this.#endAll(children);
    this.#settings.onNotice(`node ${node} has stopped: ${why}`, "stopped");
  });

  /** @deprecated Use `rejects`. */
  readonly turnsAway = this.rejects;

  /** Connects a participant outside the threads to all threads, including those that start later. */
  readonly admit = Effect.fnUntraced({ self: this }, function* (this: Supervisor, participant: Participant) {
    this.#participants.set(participant.endpoint, participant);
    yield* atOnce(this.#threads().map((thread) => wireParticipant(participant, thread, this.#settings.paths)));
  });

  /** A thread that has ended, or is blocked, has nothing to hand over. */
  readonly #handOver: Effect.Effect<void> = Effect.suspend(() =>
    Effect.forEach(this.#threads(), ([, { handOver }]) => Effect.raceFirst(Effect.ignore(handOver), pause(3000)), {
      discard: true,
    }),
  );

  /** Each running thread once, even if several nodes share it. */
  #threads(): readonly Wired[] {
    const threads = new Map<object, Wired>();
    for (const { plan, running } of this.#children) {
      if (running !== undefined) threads.set(running.thread.worker, [plan.endpoint, running.thread]);
    }
    return [...threads.values()];
  }

  #select(node: number, role?: NodeRole): Effect.Effect<readonly Child[], UnknownActor> {
    const found = this.#nodes.get(node);
    if (found === undefined) {
      const known = [...this.#nodes.keys()].join(", ");
      return Effect.fail(new UnknownActor({ message: `no node ${node}: expected one of ${known}` }));
    }
    if (role !== undefined && !found.roles.includes(role)) {
      const message = `node ${node} has no ${role}: expected one of ${found.roles.join(", ")}`;
      return Effect.fail(new UnknownActor({ message }));
    }
    return Effect.succeed(this.#childrenOf(node, role));
  }

  #childrenOf(node: number, role?: NodeRole): readonly Child[] {
    return [...this.#children].filter(
      ({ plan }) => plan.node === node && (role === undefined || plan.roles.includes(role)),
    );
  }

  #addChildren(node: NodePlan): void {
    const { placement, folder } = this.#settings;
    for (const thread of planThreads([node], placement)) {
      this.#children.add(newChild(thread, newStorage(folder, thread.node, thread.roles)));
    }
  }

  /** Stops the threads of a node for good. */
  readonly #retire = Effect.fnUntraced({ self: this }, function* (this: Supervisor, node: number, what: string) {
    const children = this.#childrenOf(node);
    if (!this.#nodes.delete(node)) return;
    yield* this.#endAll(children);
    const { onNotice, onRemoved } = this.#settings;
    onNotice(`node ${node} ${what}`, "removed");
    onRemoved?.(node);
    for (const child of children) {
      this.#children.delete(child);
      for (const [, thread] of this.#threads()) yield* Effect.ignore(thread.disconnect(child.plan.endpoint));
    }
  });

  /** Starts a thread, which should run from now on. */
  #begin(child: Child): Effect.Effect<void, ActorError> {
    child.wanted = true;
    return this.#spawn(child);
  }

  /** Stops the threads, and lets them close their storage. */
  #endAll(children: readonly Child[]): Effect.Effect<void> {
    return Effect.forEach(children, (child) => child.lock.withPermit(this.#end(child, "stop")), {
      concurrency: "unbounded",
      discard: true,
    });
  }

  /** Ends a thread: immediately with "kill", or with time to close its storage with "stop". */
  #end(child: Child, how: "kill" | "stop" = "kill"): Effect.Effect<void> {
    return Effect.suspend(() => {
      const { running } = child;
      child.wanted = false;
      if (running === undefined) return Effect.void;
      this.#forget(child);
      const close = Scope.close(running.scope, Exit.void);
      return how === "stop" ? close : Effect.andThen(running.thread.kill, close);
    });
  }

  /** Starts a thread if it should run and does not. */
  #spawn(child: Child): Effect.Effect<void, ActorError> {
    const { placement, paths, machine, machines, snapshotBytes, segmentBytes, quota } = this.#settings;
    const { protocol, configuration } = this.#settings.plan;
    const ofAll = { placement, protocol, configuration, machine, machines, snapshotBytes, segmentBytes, quota };
    return Effect.gen({ self: this }, function* () {
      if (!child.wanted || child.running !== undefined) return;
      const { plan, storage } = child;
      child.failed = new Map();
      child.starts += 1;
      const signing = yield* Effect.try({
        try: () => this.#signers?.signingOf(plan.node),
        catch: (cause) => actorError(showActor(plan), cause),
      });
      const scope = yield* Scope.fork(this.#scope);
      const tls = this.#tls;
      const network = this.#settings.network && { ...this.#settings.network, tls };
      const settings = { ...plan, ...ofAll, network, signing, storage };
      const thread = yield* spawnThread(settings, this.#workers, (message) => this.#receive(child, message)).pipe(
        Scope.provide(scope),
        Effect.onExit((exit) => (Exit.isFailure(exit) ? Scope.close(scope, exit) : Effect.void)),
      );
      // These two lines must run without a pause. If two threads start at the same time, the later one then connects
      // the pair.
      const others = this.#threads();
      child.running = { thread, scope };
      yield* Effect.forkIn(this.#watch(child, thread), this.#scope);
      // The keys may have been renewed while the thread read its log.
      if (this.#tls !== undefined && this.#tls !== tls) yield* Effect.ignore(thread.renew(this.#tls));
      yield* wireThread([plan.endpoint, thread], others, [...this.#participants.values()], paths);
    }).pipe(
      Effect.tapError(({ storageFailure }) =>
        Effect.sync(() => {
          if (storageFailure === undefined) return;
          child.failed = new Map(child.plan.roles.map((role) => [role, storageFailure]));
        }),
      ),
    );
  }

  #receive(child: Child, message: WorkerMessage): void {
    if (message.kind === "network") return this.#settings.onNotice(message.message, message.event);
    if (message.kind === "buffers") return keepBuffers(child, message);
    if (message.kind === "revoked") return this.#settings.onRevoked?.(message.keys);
    if (message.kind !== "asked") return this.#handleNotice(child, message);
    const { onQuestion } = this.#settings;
    if (onQuestion !== undefined) runFork(answerBy(onQuestion, message, () => child.running?.thread));
  }

  /** Uses these keys for new connections. */
  readonly renew = Effect.fnUntraced({ self: this }, function* (this: Supervisor, tls: TlsKeys) {
    this.#tls = tls;
    for (const [, thread] of this.#threads()) yield* thread.renew(tls);
  });

  /** See `WorkerControl.accept`. The port is closed while the roles do not run. */
  accept(port: MessagePort, service?: string): Effect.Effect<void> {
    const thread = this.#threads()[0]?.[1];
    const refuse = Effect.sync(() => port.close());
    if (thread === undefined) return refuse;
    // An error without a cause means that the thread has ended.
    return Effect.catch(thread.accept(port, service), ({ cause }) =>
      cause === undefined ? refuse : Effect.die(cause),
    );
  }

  /** Reports the present addresses of other nodes. */
  readonly locate = Effect.fnUntraced(
    { self: this },
    function* (this: Supervisor, addresses: Readonly<Record<number, string>>) {
      for (const [, thread] of this.#threads()) yield* thread.locate(addresses);
    },
  );

  #handleNotice(child: Child, notice: WorkerNotice): void {
    if (notice.kind === "failed") {
      child.failed.set(notice.role, notice.message);
      if (notice.isLost === true) this.#settings.onLost?.(notice.message);
      if (notice.mayPass === true && child.retriedStart !== child.starts) {
        child.retriedStart = child.starts;
        runFork(Effect.forkIn(this.#retry(child), this.#scope));
      }
      // In a cluster within one process, the caller that starts a thread gets the reason for a failure. A separate node
      // reports it here, once, even if the start is repeated.
      const isSeparate = this.#settings.network !== undefined;
      const isNews = isSeparate ? notice.mayPass !== true || hasJustFailed(child) : child.running !== undefined;
      if (!isNews) return;
    }
    if (notice.kind === "removed") {
      runFork(Effect.forkIn(this.#retire(child.plan.node, notice.message), this.#scope));
      return;
    }
    this.#settings.onNotice(showNotice(child.plan, notice), eventOf[notice.kind]);
  }

  /** Starts roles again whose storage failed, until it works. For example, a full disk may have room later. */
  #retry(child: Child): Effect.Effect<void> {
    const { starts } = child;
    const restart = Effect.gen({ self: this }, function* () {
      if (!child.wanted || child.starts !== starts || (yield* this.#retryInThread(child))) return;
      yield* this.#end(child);
      child.wanted = true;
      yield* this.#spawn(child);
    });
    return pause(retryDelayMs(child)).pipe(
      Effect.andThen(child.lock.withPermit(restart)),
      // A failure of the storage is already reported, and is tried again if that may help.
      Effect.catchTag("ActorError", (failure) =>
        failure.storageFailure === undefined ? this.#startAgain(child, failure.message) : Effect.void,
      ),
    );
  }

  /** The thread of a node on a network stays if its learner works, because it also holds the connections of clients. */
  #retryInThread(child: Child): Effect.Effect<boolean> {
    const roles = [...child.failed.keys()];
    const thread = child.running?.thread;
    if (this.#settings.network === undefined || thread === undefined || roles.includes("learner"))
      return Effect.succeed(false);
    child.failed = new Map();
    child.starts += 1;
    // The new thread reports the failure if it happens again.
    return Effect.orElseSucceed(thread.retry(roles), () => false);
  }

  /** Starts a thread again when it ends unexpectedly, unless that happens too often. */
  #watch(child: Child, thread: ActorThread): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      const why = yield* thread.ended;
      const { running, plan } = child;
      if (running?.thread !== thread) return;
      this.#forget(child);
      yield* Scope.close(running.scope, Exit.void);
      yield* this.#startAgain(child, `${showActor(plan)} ended unexpectedly: ${why}`);
    });
  }

  /** @param before the reason of the attempt before */
  #startAgain(child: Child, what: string, before = ""): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      const mayPass = (why: string): boolean => lacksFiles(why) || isDiskError(why);
      const delayMs = mayPass(what) ? passingPauseMs : restartDelayMs(child);
      if (delayMs === undefined) {
        const { onNotice, onGivenUp } = this.#settings;
        child.failed = new Map(child.plan.roles.map((role) => [role, what]));
        const why = `${what}; this happened ${child.ends.length} times, so it stays down until you restart it`;
        onNotice(why, "threadEnded");
        return onGivenUp?.(why);
      }
      if (!mayPass(what) || !mayPass(before)) this.#settings.onNotice(`${what}; starting it again`, "threadEnded");
      yield* pause(delayMs);
      yield* child.lock
        .withPermit(this.#spawn(child))
        .pipe(Effect.catchTag("ActorError", ({ message }) => this.#startAgain(child, message, what)));
    });
  }

  #forget(child: Child): void {
    child.running = undefined;
    child.failed = new Map();
    if (this.#threads().some(([endpoint]) => endpoint === child.plan.endpoint)) return;
    for (const participant of this.#participants.values()) participant.disconnect(child.plan.endpoint);
  }
}

/** Acts on several threads at once. If some fail, the others continue; the result contains the errors. */
function eachWithLock(
  children: readonly Child[],
  act: (child: Child) => Effect.Effect<void, ActorError>,
): Effect.Effect<readonly ActorError[]> {
  const withLock = (child: Child) => child.lock.withPermit(Effect.suspend(() => act(child)));
  return Effect.map(Effect.partition(children, withLock, { concurrency: "unbounded" }), ([, failures]) => failures);
}
