/** Keeps the threads of a supervisor running: starts them, connects every pair, and starts them again after a failure. */
import type { Endpoint } from "@synod/transports";
import * as Effect from "effect/Effect";
import * as Exit from "effect/Exit";
import * as Scope from "effect/Scope";
import type { Retrying, WorkerMessage } from "./control.ts";
import type { ActorError } from "./errors.ts";
import { newClockMemory } from "./node-clock.ts";
import { pause, runFork } from "./real-time.ts";
import { failAllRoles, restartDelayMs, retryDelayMs, type Child } from "./child.ts";
import type { Signers } from "./signing.ts";
import { actorError, showActor, spawnThread, type ActorThread, type Threads } from "./thread.ts";
import { atOnce, wireParticipant, wireThread, type Participant, type Wired } from "./wiring.ts";
import { failureCodeOf, mayPass } from "./passing-failures.ts";
import type { SupervisorSettings } from "./supervisor-settings.ts";

/** A thread that cannot start for lack of file descriptors, or because its disk fails, is tried this often, without a limit. */
const passingPauseMs = 1000;

type Receive = (child: Child, message: WorkerMessage) => void;

export class Children {
  readonly all = new Set<Child>();
  readonly #settings: SupervisorSettings;
  readonly #scope: Scope.Scope;
  readonly #signers: Signers | undefined;
  readonly #receive: Receive;
  readonly #workers: Threads = new Map();
  readonly #participants = new Map<Endpoint, Participant>();
  /** By node, because all threads of a node share one. */
  readonly #clocks = new Map<number, SharedArrayBuffer>();

  constructor(settings: SupervisorSettings, scope: Scope.Scope, signers: Signers | undefined, receive: Receive) {
    this.#settings = settings;
    this.#scope = scope;
    this.#signers = signers;
    this.#receive = receive;
  }

  /** Each running thread once, even if several nodes share it. */
  threads(): readonly Wired[] {
    const threads = new Map<object, Wired>();
    for (const { plan, running } of this.all) {
      if (running !== undefined) threads.set(running.thread.worker, [plan.endpoint, running.thread]);
    }
    return [...threads.values()];
  }

  /** Connects a participant to all threads, including those that start later. */
  readonly admit = Effect.fnUntraced({ self: this }, function* (this: Children, participant: Participant) {
    this.#participants.set(participant.endpoint, participant);
    yield* atOnce(this.threads().map((thread) => wireParticipant(participant, thread, this.#settings.paths)));
  });

  /** Starts a thread, which should run from now on. */
  begin(child: Child): Effect.Effect<void, ActorError> {
    child.wanted = true;
    return this.#spawn(child);
  }

  /** Stops the threads, and lets them close their storage. */
  endAll(children: readonly Child[]): Effect.Effect<void> {
    return Effect.forEach(children, (child) => child.lock.withPermit(this.end(child, "stop")), {
      concurrency: "unbounded",
      discard: true,
    });
  }

  /** Ends a thread: immediately with "kill", or with time to close its storage with "stop". */
  end(child: Child, how: "kill" | "stop" = "kill"): Effect.Effect<void> {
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
    const { placement, paths, machine, machines, snapshotBytes, segmentBytes, quota, separate } = this.#settings;
    const { protocol, configuration } = this.#settings.plan;
    const ofMachines = { machine, machines, callLimitMs: this.#settings.callLimitMs };
    const ofAll = { placement, protocol, configuration, ...ofMachines, snapshotBytes, segmentBytes, quota };
    return Effect.gen({ self: this }, function* () {
      if (!child.wanted || child.running !== undefined) return;
      if (child.exclusion !== undefined) return failAllRoles(child, child.exclusion);
      const { plan, storage } = child;
      child.failed = new Map();
      child.starts += 1;
      const signing = yield* Effect.try({
        try: () => this.#signers?.signingOf(plan.node),
        catch: (cause) => actorError(showActor(plan), cause),
      });
      const scope = yield* Scope.fork(this.#scope);
      const clock = this.#clocks.get(plan.node) ?? newClockMemory();
      this.#clocks.set(plan.node, clock);
      const settings = {
        ...plan,
        ...ofAll,
        clock,
        separate: separate && { remedy: separate.remedy },
        signing,
        storage,
      };
      const receive = (message: WorkerMessage): void => this.#receive(child, message);
      const thread = yield* spawnThread(settings, this.#workers, separate, receive).pipe(
        Scope.provide(scope),
        Effect.onExit((exit) => (Exit.isFailure(exit) ? Scope.close(scope, exit) : Effect.void)),
      );
      // These two lines must run without a pause. If two threads start at the same time, the later one then connects
      // the pair.
      const others = this.threads();
      child.running = { thread, scope };
      yield* Effect.forkIn(this.#watch(child, thread), this.#scope);
      separate?.started();
      yield* wireThread([plan.endpoint, thread], others, [...this.#participants.values()], paths);
    }).pipe(
      Effect.tapError(({ storageFailure: message, cause }) =>
        Effect.sync(() => {
          if (message !== undefined) failAllRoles(child, { message, code: failureCodeOf(cause) });
        }),
      ),
    );
  }

  /** Plans one `retry` for each start of a thread, however many of its roles fail. */
  retryLater(child: Child): void {
    if (child.retriedStart === child.starts) return;
    child.retriedStart = child.starts;
    runFork(Effect.forkIn(this.#retry(child), this.#scope));
  }

  /** Starts roles again whose storage failed, until it works. For example, a full disk may have room later. */
  #retry(child: Child): Effect.Effect<void> {
    const { starts } = child;
    const restart = Effect.gen({ self: this }, function* () {
      if (!child.wanted || child.starts !== starts || child.exclusion !== undefined) return;
      if (yield* this.#retryInThread(child)) return;
      yield* this.end(child);
      child.wanted = true;
      yield* this.#spawn(child);
    });
    return pause(retryDelayMs(child)).pipe(
      Effect.andThen(child.lock.withPermit(restart)),
      // A failure of the storage is already reported, and is tried again if that may help.
      Effect.catchTag("ActorError", (failure) =>
        failure.storageFailure === undefined ? this.#startAgain(child, failure) : Effect.void,
      ),
    );
  }

  /** The thread of a separate node stays if its learner works. */
  #retryInThread(child: Child): Effect.Effect<boolean> {
    const roles = [...child.failed.keys()];
    const thread = child.running?.thread;
    if (this.#settings.separate === undefined || thread === undefined || roles.includes("learner"))
      return Effect.succeed(false);
    child.failed = new Map();
    child.starts += 1;
    // The new thread reports the failure if it happens again.
    const retried = thread.ask<Retrying, boolean>((control) => control.retry(child.plan.node, roles));
    return Effect.orElseSucceed(retried, () => false);
  }

  /** Starts a thread again when it ends unexpectedly, unless that happens too often. */
  #watch(child: Child, thread: ActorThread): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      const cause = yield* thread.ended;
      const { running, plan } = child;
      if (running?.thread !== thread) return;
      this.#forget(child);
      yield* Scope.close(running.scope, Exit.void);
      yield* this.#startAgain(child, new Error(`${showActor(plan)} ended unexpectedly: ${cause.message}`, { cause }));
    });
  }

  /** @param before the reason of the attempt before */
  #startAgain(child: Child, failure: Error, before?: Error): Effect.Effect<void> {
    const what = failure.message;
    return Effect.gen({ self: this }, function* () {
      // `onGivenUp` is not called, because a new process could have forgotten the exclusion too.
      if (child.exclusion !== undefined) {
        failAllRoles(child, child.exclusion);
        return this.#settings.onNotice(`${what}; it stays down: ${child.exclusion.message}`, "threadEnded");
      }
      const delayMs = mayPass(failure) ? passingPauseMs : restartDelayMs(child);
      if (delayMs === undefined) {
        const { onNotice, onGivenUp } = this.#settings;
        failAllRoles(child, { message: what, code: failureCodeOf(failure) });
        const why = `${what}; this happened ${child.ends.length} times, so it stays down until you restart it`;
        onNotice(why, "threadEnded");
        return onGivenUp?.(why);
      }
      if (!mayPass(failure) || !mayPass(before)) this.#settings.onNotice(`${what}; starting it again`, "threadEnded");
      yield* pause(delayMs);
      yield* child.lock
        .withPermit(this.#spawn(child))
        .pipe(Effect.catchTag("ActorError", (next) => this.#startAgain(child, next, failure)));
    });
  }

  #forget(child: Child): void {
    child.running = undefined;
    child.failed = new Map();
    if (this.threads().some(([endpoint]) => endpoint === child.plan.endpoint)) return;
    for (const participant of this.#participants.values()) participant.disconnect(child.plan.endpoint);
  }
}
