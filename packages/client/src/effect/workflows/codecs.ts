/** The JSON in which payloads and exits are stored. */
import * as Effect from "effect/Effect";
import type * as Exit from "effect/Exit";
import * as Schema from "effect/Schema";
import type * as Workflow from "effect/workflow/Workflow";

export type AnyExit = Exit.Exit<unknown, unknown>;

/** What does not fit its schema is a defect. */
interface JsonCodec<Value> {
  readonly encode: (value: Value) => Effect.Effect<unknown>;
  readonly decode: (json: unknown) => Effect.Effect<Value>;
}

function codecOf<Value>(schema: Schema.Top): JsonCodec<Value> {
  // The types of WorkflowEngine make its callers provide the services of their schemas.
  const json = Schema.toCodecJson(schema) as unknown as Schema.Codec<Value, unknown>;
  return {
    encode: (value) => Effect.orDie(Schema.encodeEffect(json)(value)),
    decode: (stored) => Effect.orDie(Schema.decodeEffect(json)(stored)),
  };
}

/** Effect has encoded the values and errors of activities, and also the defects of deferreds. */
export const activityExit = codecOf<AnyExit>(Schema.Exit(Schema.Unknown, Schema.Unknown, Schema.Defect()));
export const deferredExit = codecOf<AnyExit>(Schema.Exit(Schema.Unknown, Schema.Unknown, Schema.Unknown));

export function payloadOf(workflow: Workflow.Any): JsonCodec<object> {
  return codecOf(workflow.payloadSchema);
}

export function exitOf(workflow: Workflow.Any): JsonCodec<AnyExit> {
  return codecOf(Schema.Exit(workflow.successSchema, workflow.errorSchema, Schema.Defect()));
}
