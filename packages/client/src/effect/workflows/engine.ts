/** Effect's WorkflowEngine on Synod's workflows. Each execution is a run, with the execution's id. */
import { RunCancelled, RunNotFound } from "@synod/machines/internal";
import * as Duration from "effect/Duration";
import * as Effect from "effect/Effect";
import * as Exit from "effect/Exit";
import * as FiberSet from "effect/FiberSet";
import * as Layer from "effect/Layer";
import * as Option from "effect/Option";
import * as Schedule from "effect/Schedule";
import * as Workflow from "effect/workflow/Workflow";
import { makeUnsafe, WorkflowEngine, type Encoded } from "effect/workflow/WorkflowEngine";
import { requireKnown } from "../../base/known-options.ts";
import { NoQuorum, Overloaded, SessionExpired, Timeout } from "../../errors.ts";
import type { Run, WorkflowOptions } from "../../workflows/types.ts";
import type { WorkflowOf } from "../../workflows/workflow.ts";
import { deferredExit, exitOf, payloadOf } from "./codecs.ts";
import { eventSignal, History, type Event } from "./history.ts";
import { CurrentPass, Pass } from "./pass.ts";

export type WorkflowEngineOptions = Pick<WorkflowOptions, "concurrency" | "keepMs" | "onError">;

type Result = Workflow.Result<unknown, unknown>;

/** Runs the workflows of `effect/workflow` on a cluster. The options hold for each of them. */
export function workflowEngineLayer(
  cluster: { readonly workflow: WorkflowOf },
  options: WorkflowEngineOptions = {},
): Layer.Layer<WorkflowEngine> {
  requireKnown("workflowEngineLayer", options, { concurrency: true, keepMs: true, onError: true });
  return Layer.sync(WorkflowEngine, () => engineOf(cluster, options));
}

function engineOf(
  cluster: { readonly workflow: WorkflowOf },
  options: WorkflowEngineOptions,
): WorkflowEngine["Service"] {
  const send = (workflow: string, id: string, event: Event): Effect.Effect<unknown, unknown> =>
    patiently((signal) => cluster.workflow(workflow).signal(id, eventSignal, event, { signal }));
  const order = (type: "interrupt" | "interruptUnsafe" | "resume") => (workflow: Workflow.Any, id: string) =>
    send(workflow._tag, id, { type }).pipe(
      Effect.catch((failure) => (failure instanceof RunNotFound ? Effect.void : Effect.die(failure))),
      Effect.asVoid,
    );
  const awaited = (workflow: Workflow.Any, id: string): Effect.Effect<Result> =>
    completed(workflow, (signal) => cluster.workflow(workflow._tag).result(id, { signal }));

  const execute = Effect.fnUntraced(function* (...[workflow, call]: Parameters<Encoded["execute"]>) {
    const [id, parent, payload] = [
      call.executionId,
      yield* CurrentPass,
      yield* payloadOf(workflow).encode(call.payload),
    ];
    if (parent === undefined) {
      yield* Effect.orDie(patiently((signal) => cluster.workflow(workflow._tag).start(payload, { id, signal })));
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
      const perform = (run: Run, payload: unknown): Promise<unknown> => {
        const history = new History(run, (name) => cluster.workflow(name));
        const effect = Effect.flatMap(payloadOf(workflow).decode(payload), (decoded) => body(decoded, run.id));
        return history.follow((outbox, lost) => {
          const pass = new Pass(workflow, run.id, history, outbox);
          lost.addEventListener("abort", () => pass.abandon());
          return runPromise(Effect.provideService(pass.perform(effect), WorkflowEngine, engine));
        });
      };
      yield* Effect.acquireRelease(
        Effect.sync(() => cluster.workflow(workflow._tag, perform, options)),
        (defined) => Effect.promise(() => defined.close()),
      );
    }),
    // It returns no result exactly with `discard`.
    execute: execute as Encoded["execute"],
    poll: Effect.fnUntraced(function* (workflow, id) {
      const run = yield* Effect.orDie(patiently((signal) => cluster.workflow(workflow._tag).get(id, { signal })));
      if (run?.endedAt !== undefined) return Option.some(yield* awaited(workflow, id));
      return run?.state === "waiting" ? Option.some(new Workflow.Suspended({})) : Option.none();
    }),
    interrupt: order("interrupt"),
    interruptUnsafe: order("interruptUnsafe"),
    resume: order("resume"),
    activityExecute: (activity, attempt) => Effect.flatMap(requirePass, (pass) => pass.activity(activity, attempt)),
    deferredResult: Effect.fnUntraced(function* ({ name }) {
      const { deferreds } = (yield* requirePass).history;
      return deferreds.has(name) ? Option.some(yield* deferredExit.decode(deferreds.get(name))) : Option.none();
    }),
    deferredDone: Effect.fnUntraced(function* ({ workflowName, executionId, deferredName: name, exit }) {
      const [pass, event] = [
        yield* CurrentPass,
        { type: "deferred", name, exit: yield* deferredExit.encode(exit) } as const,
      ];
      if (pass?.instance.executionId !== executionId) yield* Effect.orDie(send(workflowName, executionId, event));
      else if (!pass.history.deferreds.has(name)) yield* pass.record(event);
    }),
    scheduleClock: Effect.fnUntraced(function* (_, { clock: { deferred, duration } }) {
      const [pass, { name }] = [yield* requirePass, deferred];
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

/** The calls of an engine have no errors in their types, and may all be repeated. So they wait for the end of an outage. */
function patiently<Answer>(call: (signal: AbortSignal) => Promise<Answer>): Effect.Effect<Answer, unknown> {
  return Effect.retry(Effect.tryPromise({ try: call, catch: (failure) => failure }), {
    while: (failure) => [NoQuorum, Timeout, Overloaded, SessionExpired].some((each) => failure instanceof each),
    schedule: Schedule.spaced("1 second"),
  });
}
