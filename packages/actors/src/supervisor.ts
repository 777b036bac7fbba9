/** The nodes of a process as their owner sees them: it passes calls to their threads, and their notices back. */
import type { NodeRole } from "@synod/protocol";
import type { Remote } from "comlink";
import * as Effect from "effect/Effect";
import * as Scope from "effect/Scope";
import type { RoleRecovery, RoleReport, ThreadReport, WorkerMessage } from "./control.ts";
import { eventOf, type WorkerNotice } from "./control.ts";
import { UnknownActor, type ActorError } from "./errors.ts";
import { showNotice } from "./notice.ts";
import { planThreads } from "./placement.ts";
import type { NodePlan } from "./protocols/hosted.ts";
import { runFork } from "./real-time.ts";
import { reportInTime, rolesOfThread } from "./role-reports.ts";
import { recordFailure, keepBuffers, newChild, newStorage } from "./child.ts";
import type { ActorState, Child } from "./child.ts";
import { Signers } from "./signing.ts";
import { actorError, showActor } from "./thread.ts";
import type { Participant } from "./wiring.ts";
import type { SupervisorSettings } from "./supervisor-settings.ts";
import { Children } from "./children.ts";

export class Supervisor {
  readonly #settings: SupervisorSettings;
  readonly #scope: Scope.Scope;
  /** The current nodes: those of the plan and those that joined, without those that left. */
  readonly #nodes: Map<number, NodePlan>;
  readonly #children: Children;

  private constructor(settings: SupervisorSettings, scope: Scope.Scope, signers: Signers | undefined) {
    this.#settings = settings;
    this.#scope = scope;
    this.#children = new Children(settings, scope, signers, (child, message) => this.#receive(child, message));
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
    const forgetThreads = Effect.sync(() => supervisor.#children.all.forEach((child) => (child.running = undefined)));
    yield* Effect.addFinalizer((exit) => Effect.ensuring(Scope.close(ofThreads, exit), forgetThreads));
    const failures = yield* eachWithLock([...supervisor.#children.all], (child) => supervisor.#children.begin(child));
    const failure = failures.find(({ storageFailure }) => storageFailure === undefined);
    return failure === undefined ? supervisor : yield* failure;
  });

  /** All threads of the plan, running or not. */
  get actors(): readonly ActorState[] {
    return Array.from(this.#children.all, ({ plan, running, failed }) => ({
      plan,
      running: running !== undefined,
      failed,
    }));
  }

  /** What each running role found in its storage at its last start. */
  get recoveries(): readonly { readonly node: number; readonly recovery: RoleRecovery }[] {
    return [...this.#children.all].flatMap(({ plan, running }) =>
      (running?.thread.recoveries ?? []).map((recovery) => ({ node: plan.node, recovery })),
    );
  }

  /** The reports of all running threads, except those that end meanwhile or do not answer. */
  readonly threadReports: Effect.Effect<readonly ThreadReport[]> = Effect.suspend(() =>
    Effect.map(
      Effect.forEach(this.#children.threads(), ([, { report }]) => reportInTime(report), { concurrency: "unbounded" }),
      (reports) => reports.flat(),
    ),
  );

  /** The reports of all running roles, except those that end meanwhile. */
  readonly report: Effect.Effect<readonly RoleReport[]> = Effect.map(this.threadReports, (threads) =>
    threads.flatMap(rolesOfThread),
  );

  /** Makes each learner write a snapshot of everything applied so far. */
  readonly snapshot: Effect.Effect<void, ActorError> = this.#snapshot(false);

  /** The same with all rows, so that a copy of the snapshot gives the whole state. */
  readonly snapshotWithRows: Effect.Effect<void, ActorError> = this.#snapshot(true);

  #snapshot(withRows: boolean): Effect.Effect<void, ActorError> {
    return Effect.suspend(() =>
      Effect.forEach(this.#children.threads(), ([, { snapshot }]) => snapshot(withRows), { discard: true }),
    );
  }

  /** Calls the thread of a separate node. Undefined while it does not run. */
  call<Control, Answer>(
    call: (thread: Remote<Control>) => Promise<Answer>,
  ): Effect.Effect<Answer | undefined, ActorError> {
    return Effect.suspend(() => this.#children.threads()[0]?.[1].ask(call) ?? Effect.undefined);
  }

  /** Ends the threads of a node, or of one of its roles, immediately, as a crash would. */
  readonly kill = Effect.fnUntraced({ self: this }, function* (this: Supervisor, node: number, role?: NodeRole) {
    const children = yield* this.#select(node, role);
    yield* Effect.forEach(children, (child) => child.lock.withPermit(this.#children.end(child)), {
      concurrency: "unbounded",
    });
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
      // The caller may have put a folder back that was moved.
      if (this.#settings.separate === undefined) child.exclusion = undefined;
      return Effect.andThen(this.#children.end(child), () => this.#children.begin(child));
    });
    if (failure !== undefined) return yield* failure;
    // If roles share a thread, some may have started although others failed.
    for (const { failed } of stopped) {
      for (const [each, why] of failed) return yield* actorError(showActor({ node, roles: [each] }), why.message);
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
    yield* this.#children.endAll(children);
    this.#settings.onNotice(`node ${node} has stopped: ${why}`, "stopped");
  });

  /** Connects a participant outside the threads to all threads, including those that start later. */
  readonly admit = (participant: Participant) => this.#children.admit(participant);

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
    return [...this.#children.all].filter(
      ({ plan }) => plan.node === node && (role === undefined || plan.roles.includes(role)),
    );
  }

  #addChildren(node: NodePlan): void {
    const { placement, folder } = this.#settings;
    for (const thread of planThreads([node], placement)) {
      this.#children.all.add(newChild(thread, newStorage(folder, thread.node, thread.roles)));
    }
  }

  /** Stops the threads of a node for good. */
  readonly #retire = Effect.fnUntraced({ self: this }, function* (this: Supervisor, node: number, what: string) {
    const children = this.#childrenOf(node);
    if (!this.#nodes.delete(node)) return;
    yield* this.#children.endAll(children);
    const { onNotice, onRemoved } = this.#settings;
    onNotice(`node ${node} ${what}`, "removed");
    onRemoved?.(node);
    for (const child of children) {
      this.#children.all.delete(child);
      for (const [, thread] of this.#children.threads()) yield* Effect.ignore(thread.disconnect(child.plan.endpoint));
    }
  });

  #receive(child: Child, message: WorkerMessage): void {
    if (message.kind === "buffers") keepBuffers(child, message);
    else this.#handleNotice(child, message);
  }

  #handleNotice(child: Child, notice: WorkerNotice): void {
    if (notice.kind === "failed") {
      child.failed.set(notice.role, notice);
      if (notice.isExcluded === true) child.exclusion ??= notice;
      if (notice.isLost === true) this.#settings.onLost?.(notice.message);
      if (notice.mayPass === true) this.#children.retryLater(child);
      // In a cluster within one process, the caller that starts a thread gets the reason for a failure. A separate node
      // reports it here, once, even if the start is repeated.
      const isSeparate = this.#settings.separate !== undefined;
      const isNews = isSeparate
        ? notice.mayPass !== true || recordFailure(child, notice.role)
        : child.running !== undefined;
      if (!isNews) return;
    }
    if (notice.kind === "removed") {
      runFork(Effect.forkIn(this.#retire(child.plan.node, notice.message), this.#scope));
      return;
    }
    this.#settings.onNotice(showNotice(child.plan, notice), eventOf[notice.kind]);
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
