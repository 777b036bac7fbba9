/** The JSON in which payloads and exits are stored. */
import type * as Cause from "effect/Cause";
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
  const encode = Schema.encodeEffect(json);
  const decode = Schema.decodeEffect(json);
  return {
    encode: (value) => Effect.orDie(encode(value)),
    decode: (stored) => Effect.orDie(decode(stored)),
  };
}

/** Effect has encoded the values and errors of activities, and also the defects of deferreds. */
export const activityExit = codecOf<AnyExit>(Schema.Exit(Schema.Unknown, Schema.Unknown, Schema.Defect()));
export const deferredExit = codecOf<AnyExit>(Schema.Exit(Schema.Unknown, Schema.Unknown, Schema.Unknown));
/** Why an execution with SuspendOnFailure has failed. */
export const suspensionCause = codecOf<Cause.Cause<never>>(Schema.Cause(Schema.Never, Schema.Defect()));

export const payloadOf = onceEach((workflow) => codecOf<object>(workflow.payloadSchema));
export const exitOf = onceEach((workflow) =>
  codecOf<AnyExit>(Schema.Exit(workflow.successSchema, workflow.errorSchema, Schema.Defect())),
);

/** To derive a codec takes many times as long as to use it. */
function onceEach<Codec>(derive: (workflow: Workflow.Any) => Codec): (workflow: Workflow.Any) => Codec {
  const known = new WeakMap<Workflow.Any, Codec>();
  return (workflow) => {
    const codec = known.get(workflow) ?? derive(workflow);
    known.set(workflow, codec);
    return codec;
  };
}
