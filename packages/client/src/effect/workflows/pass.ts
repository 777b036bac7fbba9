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
import { activityExit, exitOf, type AnyExit } from "./codecs.ts";
import type { Event, History, PassEnd } from "./history.ts";
import type { Outbox } from "./outbox.ts";

export const CurrentPass = Context.Reference<Pass | undefined>("@synod/client/CurrentPass", {
  defaultValue: () => undefined,
});

export class Pass {
  readonly history: History;
  readonly instance: WorkflowInstance["Service"];
  readonly #outbox: Outbox<Event>;
  /** Interrupts those who wait for it when this instance has lost the run. */
  readonly #lost = Deferred.makeUnsafe<never>();
  #body: Fiber.Fiber<unknown, unknown> | undefined;
  #isStopped = false;

  constructor(workflow: Workflow.Any, id: string, history: History, outbox: Outbox<Event>) {
    this.history = history;
    this.instance = WorkflowInstance.initial(workflow, id);
    this.#outbox = outbox;
    history.onEvent = (event) => {
      const isAwaited = event.type === "deferred" && this.instance.awaitedDeferreds.has(event.name);
      if (isAwaited || event.type === "interruptUnsafe") this.#stop();
    };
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
      Effect.provideService(WorkflowInstance, this.instance),
      Effect.provideService(CurrentPass, this),
    );
  }

  /** Another instance goes on with the run, so nothing is compensated here. */
  abandon(): void {
    this.#stop();
    Deferred.doneUnsafe(this.#lost, Effect.interrupt);
  }

  /** Succeeds when the event is stored. */
  record(event: Event): Effect.Effect<void> {
    const stored = Effect.callback<void>((resume) => this.#outbox.put(event, () => resume(Effect.void)));
    return Effect.raceFirst(Deferred.await(this.#lost), stored);
  }

  activity(
    activity: Activity.Any,
    attempt: number,
  ): Effect.Effect<Workflow.Result<unknown, unknown>, never, WorkflowInstance> {
    return Effect.gen({ self: this }, function* () {
      const [name, { activities, interrupt }, caller] = [
        `${activity.name}/${attempt}`,
        this.history,
        yield* WorkflowInstance,
      ];
      if (!activities.has(name)) {
        if (Deferred.isDoneUnsafe(this.#lost)) return yield* Effect.interrupt;
        // After an interrupt, only finalizers start activities.
        if (interrupt !== undefined && !this.#hasBodyEnded) return new Workflow.Suspended({});
        const own = WorkflowInstance.initial(caller.workflow, caller.executionId);
        own.interrupted = caller.interrupted;
        // The type of the activity has made the body provide its services.
        const execute = activity.executeEncoded as Effect.Effect<unknown, unknown>;
        const result = yield* Effect.provideService(Workflow.intoResult(execute), WorkflowInstance, own);
        if (result._tag === "Suspended") return result;
        yield* this.record({ type: "activity", name, exit: yield* activityExit.encode(result.exit) });
      }
      return new Workflow.Complete({ exit: yield* activityExit.decode(activities.get(name)) });
    });
  }

  get #hasBodyEnded(): boolean {
    return this.#body?.pollUnsafe() !== undefined;
  }

  /** Suspends the body from outside. The next pass sees the reason. */
  #stop(): void {
    if (this.#hasBodyEnded || this.instance.interrupted) return;
    [this.#isStopped, this.instance.suspended] = [true, true];
    this.#body?.interruptUnsafe();
  }

  /** An interrupt takes effect where the body would wait, because it has then registered all its compensations. */
  #interruptIfAsked(exit: AnyExit): Effect.Effect<void> {
    const [{ instance }, { interrupt }] = [this, this.history];
    const waitsForResume =
      Exit.isFailure(exit) && Context.get(instance.workflow.annotations, Workflow.SuspendOnFailure);
    const isDue =
      interrupt === "interruptUnsafe" || (interrupt === "interrupt" && (instance.suspended || waitsForResume));
    if (!isDue || this.#isStopped) return Effect.void;
    [instance.interrupted, instance.suspended] = [true, false];
    return Effect.interrupt;
  }

  #endWith(result: Workflow.Result<unknown, unknown>): Effect.Effect<PassEnd> {
    const { instance } = this;
    return Effect.gen(function* () {
      if (result._tag === "Complete")
        return { type: "complete", exit: yield* exitOf(instance.workflow).encode(result.exit) };
      // This releases resources, and leaves the finalizers of the workflow to its last pass.
      instance.abandoned = true;
      yield* Scope.close(instance.scope, Exit.void);
      if (result.failed !== true) return { type: "suspended" };
      yield* Effect.logWarning(
        `${instance.workflow._tag} ${instance.executionId} has failed; resume or interrupt it`,
        result.cause,
      );
      return { type: "failed" };
    });
  }
}
