/** One pass through the body of an Effect workflow: from its start until it suspends or completes. */
import * as Cause from "effect/Cause";
import * as Context from "effect/Context";
import * as Deferred from "effect/Deferred";
import * as Effect from "effect/Effect";
import * as Exit from "effect/Exit";
import * as Fiber from "effect/Fiber";
import * as Scope from "effect/Scope";
import type * as Activity from "effect/workflow/Activity";
import * as Workflow from "effect/workflow/Workflow";
import { WorkflowInstance } from "effect/workflow/WorkflowEngine";
import { encodeValue } from "../machine/limits.ts";
import { activityExit, exitOf, suspensionCause, type AnyExit } from "./codecs.ts";
import type { Event, History, PassEnd } from "./history.ts";
import type { Outbox } from "./outbox.ts";

export const CurrentPass = Context.Reference<Pass | undefined>("@synod/client/CurrentPass", {
  defaultValue: () => undefined,
});

const IsInActivity = Context.Reference<boolean>("@synod/client/IsInActivity", { defaultValue: () => false });

/** Effect makes an activity of a short sleep. It has no effect, so a close need not wait for it. */
const sleepPrefix = "DurableClock/";

export class Pass {
  readonly history: History;
  readonly instance: WorkflowInstance["Service"];
  /** The deferreds that the body has asked for in vain. */
  readonly missed = new Set<string>();
  readonly #outbox: Outbox<Event>;
  readonly #send: (event: Event) => Effect.Effect<unknown>;
  /** Succeeds when this instance has lost the run. */
  readonly #lost = Deferred.makeUnsafe<void>();
  #body: Fiber.Fiber<unknown, unknown> | undefined;
  #lastStored = Effect.succeed(true);
  #refusal = Effect.void;
  #activitiesUnderWay = 0;
  #isStopped = false;
  #isClosing = false;
  /** Whether the close has kept the body from going on. */
  #isCutShort = false;
  #isOver = false;

  /** @param send signals an event to the execution */
  constructor(
    instance: WorkflowInstance["Service"],
    history: History,
    outbox: Outbox<Event>,
    send: (event: Event) => Effect.Effect<unknown>,
  ) {
    this.history = history;
    this.instance = instance;
    this.#outbox = outbox;
    this.#send = send;
    history.onEvent = (event) => {
      const isAwaited =
        event.type === "deferred" && this.missed.has(event.name) && instance.awaitedDeferreds.has(event.name);
      if (isAwaited || event.type === "interruptUnsafe") this.#stop();
    };
  }

  /** Only detached fibers still use a pass that is over. */
  get isOver(): boolean {
    return this.#isOver;
  }

  perform<Needs>(
    body: Effect.Effect<unknown, unknown, Needs>,
  ): Effect.Effect<PassEnd, never, Exclude<Exclude<Needs, Scope.Scope>, WorkflowInstance>> {
    return Effect.withFiber((fiber) => {
      this.#body = fiber;
      return this.#isStopped ? Workflow.suspend(this.instance) : body;
    }).pipe(
      Effect.onExit((exit) => this.#interruptIfAsked(exit)),
      Workflow.intoResult,
      // A compensation that waits interrupts the fiber that closes the scope.
      Effect.forkChild({ startImmediately: true }),
      Effect.flatMap(Fiber.join),
      Effect.catchCause((cause) =>
        this.instance.suspended && Cause.hasInterruptsOnly(cause)
          ? Effect.succeed(new Workflow.Suspended({}))
          : Effect.failCause(cause),
      ),
      Effect.flatMap((result) => this.#endWith(result)),
      Effect.ensuring(this.#flush()),
      Effect.provideService(WorkflowInstance, this.instance),
      Effect.provideService(CurrentPass, this),
    );
  }

  /** Another instance goes on with the run, so nothing is compensated here. */
  abandon(): void {
    this.#stop();
    Deferred.doneUnsafe(this.#lost, Effect.void);
  }

  /** Lets the activities under way end, and leaves the rest of the body to the next instance. Finalizers that have begun all run. */
  close(): void {
    this.#isClosing = true;
    if (this.#activitiesUnderWay > 0 || this.#hasBodyEnded) return;
    this.#isCutShort = true;
    this.#stop();
  }

  /** Succeeds when the event is stored. */
  record(event: Event): Effect.Effect<void> {
    return Effect.suspend(() => {
      if (this.#isOver) return Effect.asVoid(this.#send(event));
      return Effect.flatMap(this.#store(event), (isStored) => {
        if (isStored) return Effect.void;
        // The next pass repeats what the body has done, which is interrupted here. It may not repeat what a detached fiber has done.
        const send = Effect.interruptible(Effect.andThen(Effect.yieldNow, Effect.asVoid(this.#send(event))));
        return event.type === "deferred" ? send : Effect.interrupt;
      });
    });
  }

  activity(
    activity: Activity.Any,
    attempt: number,
  ): Effect.Effect<Workflow.Result<unknown, unknown>, never, WorkflowInstance> {
    return Effect.gen({ self: this }, function* () {
      const name = `${activity.name}/${attempt}`;
      const { activities, interrupt } = this.history;
      if (activities.has(name))
        return new Workflow.Complete({ exit: yield* activityExit.decode(activities.get(name)) });
      if (Deferred.isDoneUnsafe(this.#lost)) return yield* Effect.interrupt;
      // After an interrupt, only finalizers start activities.
      if (interrupt !== undefined && !this.#hasBodyEnded) return new Workflow.Suspended({});
      if (this.#isClosing && !this.#hasBodyEnded && !(yield* IsInActivity)) {
        this.#isCutShort = true;
        return new Workflow.Suspended({});
      }
      const executing = this.#execute(activity, name);
      return yield* name.startsWith(sleepPrefix) ? executing : this.#counted(executing);
    });
  }

  #execute(
    activity: Activity.Any,
    name: string,
  ): Effect.Effect<Workflow.Result<unknown, unknown>, never, WorkflowInstance> {
    return Effect.gen({ self: this }, function* () {
      const caller = yield* WorkflowInstance;
      const own = WorkflowInstance.initial(caller.workflow, caller.executionId);
      own.interrupted = caller.interrupted;
      const isCleanUp = this.#hasBodyEnded && !this.instance.suspended && !this.#isOver;
      // The type of the activity has made the body provide its services.
      const execute = activity.executeEncoded as Effect.Effect<unknown, unknown>;
      const result = yield* Workflow.intoResult(execute).pipe(
        Effect.provideService(WorkflowInstance, own),
        Effect.provideService(IsInActivity, true),
      );
      if (result._tag === "Suspended") return result;
      const exit = yield* activityExit.encode(result.exit);
      yield* this.record({ type: "activity", name, exit, ...(isCleanUp && { isCleanUp }) });
      return new Workflow.Complete({ exit: yield* activityExit.decode(this.history.activities.get(name) ?? exit) });
    });
  }

  #counted<Needs>(
    activity: Effect.Effect<Workflow.Result<unknown, unknown>, never, Needs>,
  ): Effect.Effect<Workflow.Result<unknown, unknown>, never, Needs> {
    return Effect.acquireUseRelease(
      Effect.sync(() => (this.#activitiesUnderWay += 1)),
      () => activity,
      (_, exit) =>
        Effect.sync(() => {
          this.#activitiesUnderWay -= 1;
          if (!this.#isClosing) return;
          // The close may interrupt the body before it has seen the failure, and then the next pass would repeat the activity.
          if (Exit.isSuccess(exit) && exit.value._tag === "Suspended" && exit.value.failed === true) {
            this.instance.failed = true;
            this.instance.cause = exit.value.cause;
          }
          this.close();
        }),
    );
  }

  /** Succeeds with false if this instance has lost the run. */
  #store(event: Event): Effect.Effect<boolean> {
    try {
      encodeValue(`the ${event.type} of an execution`, event);
    } catch (failure) {
      // The step that stores it would fail, and leave the pass waiting. So the pass fails instead, and can be retried.
      this.#refusal = Effect.die(failure);
      this.abandon();
      return Effect.interrupt;
    }
    const stored = Deferred.makeUnsafe<boolean>();
    this.#outbox.put(event, () => Deferred.doneUnsafe(stored, Effect.succeed(true)));
    this.#lastStored = Effect.raceFirst(Effect.as(Deferred.await(this.#lost), false), Deferred.await(stored));
    return this.#lastStored;
  }

  /** While this instance closes, events are stored only as long as the pass is under way. */
  #flush(): Effect.Effect<unknown> {
    return Effect.suspend(() => {
      this.#isOver = true;
      return Effect.andThen(this.#lastStored, this.#refusal);
    });
  }

  get #hasBodyEnded(): boolean {
    return this.#body?.pollUnsafe() !== undefined;
  }

  /** Suspends the body from outside. The next pass sees the reason. */
  #stop(): void {
    if (this.#hasBodyEnded || this.instance.interrupted) return;
    this.#isStopped = true;
    this.instance.suspended = true;
    this.#body?.interruptUnsafe();
  }

  /** An interrupt takes effect where the body would wait, because it has then registered all its compensations. */
  #interruptIfAsked(exit: AnyExit): Effect.Effect<void> {
    const { instance } = this;
    const { interrupt } = this.history;
    const waitsForResume =
      Exit.isFailure(exit) && Context.get(instance.workflow.annotations, Workflow.SuspendOnFailure);
    const isDue =
      interrupt === "interruptUnsafe" || (interrupt === "interrupt" && (instance.suspended || waitsForResume));
    if (!isDue || this.#isStopped) return Effect.void;
    instance.interrupted = true;
    instance.suspended = false;
    return Effect.interrupt;
  }

  #endWith(result: Workflow.Result<unknown, unknown>): Effect.Effect<PassEnd> {
    const { instance } = this;
    return Effect.gen({ self: this }, function* () {
      if (result._tag === "Complete")
        return { type: "complete", exit: yield* exitOf(instance.workflow).encode(result.exit) };
      // This releases resources, and leaves the finalizers of the workflow to its last pass.
      instance.abandoned = true;
      yield* Scope.close(instance.scope, Exit.void);
      if (result.failed !== true) {
        if (this.#isCutShort) yield* this.#store({ type: "resume" });
        return { type: "suspended" };
      }
      yield* Effect.logWarning(
        `${instance.workflow._tag} ${instance.executionId} has failed; resume or interrupt it`,
        result.cause,
      );
      return { type: "failed", cause: result.cause && (yield* suspensionCause.encode(result.cause)) };
    });
  }
}
