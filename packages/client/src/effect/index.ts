/**
 * All clients for Effect programs.
 */
export { KeyValue, type ElectionEffects } from "./key-value.ts";
export type { CollectionEffects } from "./collection.ts";
export { Multicast, type FollowRange } from "./multicast.ts";
export { effectsOf, removeMachine, type EffectsOf } from "./defined-machine.ts";
export { queueOf, scheduleOf, type QueueEffects } from "./jobs.ts";
export { workflowEngineLayer, type WorkflowEngineOptions } from "@synod/workflows/internal/effect";
