/** How the engine calls the cluster. */
import { NoQuorum, Overloaded, SessionExpired, Timeout } from "@synod/calls/internal";
import { RunNotFound } from "@synod/machines/internal";
import * as Effect from "effect/Effect";
import * as Schedule from "effect/Schedule";
import type { WorkflowOf } from "../worker/workflow.ts";
import { eventSignal, type Event } from "./history.ts";

export interface HasWorkflows {
  readonly workflow: WorkflowOf;
}

/** The calls of an engine have no errors in their types, and may all be repeated. So they wait for the end of an outage. */
export function patiently<Answer>(call: (signal: AbortSignal) => Promise<Answer>): Effect.Effect<Answer> {
  return Effect.retry(Effect.tryPromise({ try: call, catch: (failure) => failure }), {
    while: (failure) => [NoQuorum, Timeout, Overloaded, SessionExpired].some((each) => failure instanceof each),
    schedule: Schedule.spaced("1 second"),
  }).pipe(Effect.orDie);
}

/** Succeeds with false if there is no such execution. */
export function send(cluster: HasWorkflows, workflow: string, id: string, event: Event): Effect.Effect<boolean> {
  return patiently((signal) => cluster.workflow(workflow).signal(id, eventSignal, event, { signal })).pipe(
    Effect.as(true),
    Effect.catchDefect((defect) => (defect instanceof RunNotFound ? Effect.succeed(false) : Effect.die(defect))),
  );
}
