/**
 * What a running cluster offers to Effect programs in addition to the key-value store.
 */
import { Multicast } from "@synod/client/effect";
import * as Effect from "effect/Effect";
import * as Layer from "effect/Layer";
import { ClusterService } from "./cluster.ts";

export { effectsOf, Multicast, queueOf, removeMachine, scheduleOf } from "@synod/client/effect";
export type { EffectsOf, QueueEffects } from "@synod/client/effect";
export { workflowEngineLayer, type WorkflowEngineOptions } from "@synod/workflows/internal/effect";

/** Plain messages through the member of a node, for Effect programs: `yield* Multicast`. */
export function multicastLayer(node: number): Layer.Layer<Multicast, never, ClusterService> {
  const joined = Effect.gen(function* () {
    const cluster = yield* ClusterService;
    const client = yield* Effect.acquireRelease(
      Effect.sync(() => cluster.multicast(node)),
      (made) => Effect.sync(() => made.close()),
    );
    return Multicast.over(client);
  });
  return Layer.effect(Multicast, joined);
}
