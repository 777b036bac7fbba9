/** Effect's WorkflowEngine on Synod's workflows. Each execution is a run, with the execution's id. */
import { requireKnown } from "@synod/calls/internal";
import { RunCancelled } from "@synod/machines/internal";
import { messageOf } from "@synod/replica/internal";
import * as Cause from "effect/Cause";
import * as Duration from "effect/Duration";
import * as Effect from "effect/Effect";
import * as Exit from "effect/Exit";
import * as FiberSet from "effect/FiberSet";
import * as Layer from "effect/Layer";
import * as Option from "effect/Option";
import * as RcRef from "effect/RcRef";
import type * as Scope from "effect/Scope";
import * as Workflow from "effect/workflow/Workflow";
import { makeUnsafe, WorkflowEngine, WorkflowInstance, type Encoded } from "effect/workflow/WorkflowEngine";
import { addAbortListener } from "node:events";
import type { EngineRun, Run, WorkflowOptions } from "../worker/types.ts";
import { lastResult, type WorkflowOf } from "../worker/workflow.ts";
import { patiently, send, type HasWorkflows } from "./calls.ts";
import { CancelledPasses } from "./cancelled-passes.ts";
import { deferredExit, exitOf, payloadOf, suspensionCause } from "./codecs.ts";
import { EarlyDeferreds, eventOf } from "./early-deferreds.ts";
import { History, passStep, type Event, type PassEnd } from "./history.ts";
import { CurrentPass, Pass } from "./pass.ts";

export type WorkflowEngineOptions = Pick<WorkflowOptions, "concurrency" | "keepMs" | "onError">;

type Result = Workflow.Result<unknown, unknown>;

/** Runs the workflows of `effect/workflow` on a cluster. The options hold for each of them. */
export function workflowEngineLayer(
  cluster: { readonly workflow: WorkflowOf },
  options: WorkflowEngineOptions = {},
): Layer.Layer<WorkflowEngine> {
  requireKnown("workflowEngineLayer", options, { concurrency: true, keepMs: true, onError: true });
  return Layer.effect(
    WorkflowEngine,
    Effect.gen(function* () {
      const early = new EarlyDeferreds(cluster);
      const keeper = yield* RcRef.make({ acquire: early.work(options) });
      return engineOf(cluster, options, early, RcRef.get(keeper));
    }),
  );
}

/** @param keepEarly works on early deferreds as long as any of its scopes is open */
function engineOf(
  cluster: HasWorkflows,
  options: WorkflowEngineOptions,
  early: EarlyDeferreds,
  keepEarly: Effect.Effect<unknown, never, Scope.Scope>,
): WorkflowEngine["Service"] {
  const order = (type: "interrupt" | "interruptUnsafe" | "resume") => (workflow: Workflow.Any, id: string) =>
    Effect.asVoid(send(cluster, workflow._tag, id, { type }));
  const awaited = (workflow: Workflow.Any, id: string): Effect.Effect<Result> =>
    completed(workflow, (signal) => cluster.workflow(workflow._tag).result(id, { signal }));

  const execute = Effect.fnUntraced(function* (...[workflow, call]: Parameters<Encoded["execute"]>) {
    const id = call.executionId;
    const parent = yield* CurrentPass;
    const payload = yield* payloadOf(workflow).encode(call.payload);
    const start = patiently((signal) => cluster.workflow(workflow._tag).start(payload, { id, signal }));
    if (parent !== undefined && call.detached === true) {
      // Without the event, a pass would start the child again when the cluster has forgotten it.
      if (!parent.history.detached.has(id)) yield* Effect.andThen(start, parent.record({ type: "detached", id }));
      return undefined;
    }
    if (parent === undefined || parent.isOver) {
      yield* start;
      return call.discard ? undefined : yield* awaited(workflow, id);
    }
    if (!parent.history.children.has(id)) yield* parent.record({ type: "child", workflow: workflow._tag, id, payload });
    if (call.discard) return undefined;
    const result = parent.history.children.get(id);
    return result === undefined ? new Workflow.Suspended({}) : yield* completed(workflow, () => result);
  });

  const engine: WorkflowEngine["Service"] = makeUnsafe({
    register: Effect.fnUntraced(function* (workflow, body) {
      const runPromise = yield* FiberSet.makeRuntimePromise();
      const runFork = Effect.runForkWith(yield* Effect.context());
      const cancelled = new CancelledPasses();
      const perform = (given: Run, payload: unknown): Promise<unknown> => {
        // The function of every workflow gets this type.
        const run = given as EngineRun;
        // A function may not await a schema, so an asynchronous one refuses a payload only in the pass.
        const checked = runFork(payloadOf(workflow).decode(payload)).pollUnsafe();
        if (checked?._tag === "Failure") {
          return run.pause(`${messageOf(Cause.squash(checked.cause))}; deploy code whose schema accepts this payload`);
        }
        const history = new History(run, (name) => cluster.workflow(name));
        const effect = Effect.flatMap(payloadOf(workflow).decode(payload), (decoded) => body(decoded, run.id));
        const signal = (event: Event): Effect.Effect<unknown> => send(cluster, workflow._tag, run.id, event);
        return history.follow((outbox, lost) => {
          const pass = new Pass(WorkflowInstance.initial(workflow, run.id), history, outbox, signal);
          const unstored =
            history.interrupt === undefined ? Effect.succeed([]) : Effect.promise(() => cancelled.take(run.id));
          const end = runPromise(
            unstored.pipe(
              Effect.flatMap((events) => Effect.forEach(events, (event) => pass.record(event))),
              Effect.andThen(pass.perform(effect)),
              Effect.provideService(WorkflowEngine, engine),
            ),
          );
          lost.addEventListener("abort", () => {
            if (lost.reason instanceof RunCancelled)
              cancelled.add(
                run.id,
                Promise.allSettled([end]).then(() => outbox.unconfirmed),
              );
            pass.abandon();
          });
          const closing = addAbortListener(run.closing, () => pass.close());
          return end.finally(() => closing[Symbol.dispose]());
        });
      };
      yield* keepEarly;
      yield* Effect.acquireRelease(
        Effect.sync(() => cluster.workflow(workflow._tag, perform, options)),
        (defined) => Effect.promise(() => defined.close()),
      );
    }),
    // It returns no result exactly with `discard`.
    execute: execute as Encoded["execute"],
    poll: Effect.fnUntraced(function* (workflow, id) {
      const runs = cluster.workflow(workflow._tag);
      const run = yield* patiently((signal) => runs.get(id, { signal }));
      if (run?.endedAt !== undefined) return Option.some(yield* awaited(workflow, id));
      if (run?.state !== "waiting") return Option.none();
      // The step has returned this type.
      const end = (yield* patiently((signal) => runs[lastResult](id, passStep, { signal }))) as PassEnd | undefined;
      if (end?.type !== "failed") return Option.some(new Workflow.Suspended({}));
      const cause = end.cause === undefined ? undefined : yield* suspensionCause.decode(end.cause);
      return Option.some(new Workflow.Suspended({ failed: true, cause }));
    }),
    interrupt: order("interrupt"),
    interruptUnsafe: order("interruptUnsafe"),
    resume: Effect.fnUntraced(function* (workflow, id) {
      // A defect that the workflow does not capture has failed the run.
      yield* patiently((signal) => cluster.workflow(workflow._tag).retry(id, { signal }));
      yield* order("resume")(workflow, id);
    }),
    activityExecute: (activity, attempt) => Effect.flatMap(requirePass, (pass) => pass.activity(activity, attempt)),
    deferredResult: Effect.fnUntraced(function* ({ name }) {
      const pass = yield* requirePass;
      const { deferreds, clocks } = pass.history;
      if (!deferreds.has(name) && !clocks.has(name)) {
        const found = yield* early.find({ workflow: pass.instance.workflow._tag, id: pass.instance.executionId, name });
        if (found !== undefined) yield* pass.record(eventOf(found));
      }
      if (deferreds.has(name)) return Option.some(yield* deferredExit.decode(deferreds.get(name)));
      pass.missed.add(name);
      return Option.none();
    }),
    deferredDone: Effect.fnUntraced(function* ({ workflowName: workflow, executionId: id, deferredName: name, exit }) {
      const pass = yield* CurrentPass;
      const completion = { workflow, id, name, exit: yield* deferredExit.encode(exit) };
      if (pass?.instance.executionId !== id) yield* early.deliver(completion);
      else if (!pass.history.deferreds.has(name)) yield* pass.record(eventOf(yield* early.first(completion)));
    }),
    scheduleClock: Effect.fnUntraced(function* (_, { clock: { deferred, duration } }) {
      const pass = yield* requirePass;
      const { name } = deferred;
      if (pass.history.clocks.has(name) || !Duration.isFinite(duration)) return;
      const exit = yield* deferredExit.encode(Exit.succeed(null));
      yield* pass.record({ type: "clock", name, durationMs: Duration.toMillis(duration), exit });
    }),
  });
  return engine;
}

const requirePass = Effect.gen(function* () {
  const advice = "use activities, durable clocks and DurableDeferred.await only in the body of a workflow";
  return (yield* CurrentPass) ?? (yield* Effect.die(new TypeError(`no workflow is running here; ${advice}`)));
});

/** A run that Synod has ended has no exit of its own. */
function completed(workflow: Workflow.Any, result: (signal: AbortSignal) => Promise<unknown>): Effect.Effect<Result> {
  return Effect.matchEffect(Effect.tryPromise({ try: result, catch: (failure) => failure }), {
    onSuccess: (json) => exitOf(workflow).decode(json),
    onFailure: (failure) => Effect.succeed(failure instanceof RunCancelled ? Exit.interrupt() : Exit.die(failure)),
  }).pipe(Effect.map((exit) => new Workflow.Complete({ exit })));
}
