/** The client of a defined machine for Effect programs. */
import type { CallOptions, QueryOf } from "@synod/calls/internal";
import { CallAborted, InvalidInput, QueueFull, QuotaExceeded, type MachineDefinition } from "@synod/machines/internal";
import { DuplicateKey, IndexNotReady, RowNotFound } from "@synod/machines/internal";
import type { AnswerOf, InputOf, NamesOf, SchemaOf } from "@synod/machines/internal";
import * as Effect from "effect/Effect";
import type * as Stream from "effect/Stream";
import { call, isFailure, type Failure, type Reading } from "./call.ts";
import { streamOf } from "./stream.ts";

const ofAnyMachine = [InvalidInput, CallAborted, QuotaExceeded, QueueFull] as const;
const ofTables = [DuplicateKey, IndexNotReady, RowNotFound] as const;

/** Errors that the definition does not list are defects. */
type ErrorOf<Machine extends MachineDefinition> =
  | Failure
  | InstanceType<(typeof ofAnyMachine)[number]>
  | ([keyof Machine["tables"]] extends [never] ? never : InstanceType<(typeof ofTables)[number]>)
  | InstanceType<Machine["errors"][keyof Machine["errors"]]>;

interface QueryEffect<Input extends readonly unknown[], Answer, Failed> {
  (...parameters: [...Input, options?: Reading]): Effect.Effect<Answer, Failed>;
  /** The answer now, and again whenever it has changed. */
  subscribe(...parameters: Input): Stream.Stream<Answer, Failed>;
}

export type EffectsOf<Machine extends MachineDefinition> = {
  readonly [Name in NamesOf<Machine["commands"]>]: (
    ...parameters: InputOf<Machine["commands"][Name], SchemaOf<Machine, Name>>
  ) => Effect.Effect<AnswerOf<Machine["commands"][Name]>, ErrorOf<Machine>>;
} & {
  readonly [Name in NamesOf<Machine["queries"]>]: QueryEffect<
    InputOf<Machine["queries"][Name], SchemaOf<Machine, Name>>,
    AnswerOf<Machine["queries"][Name]>,
    ErrorOf<Machine>
  >;
};

/** Like `cluster.clientOf(machine)`, with effects and streams. Interrupting one cancels its call. */
export function effectsOf<Machine extends MachineDefinition>(
  cluster: { clientOf(machine: MachineDefinition): object },
  machine: Machine,
): EffectsOf<Machine> {
  const classes = [...ofAnyMachine, ...ofTables, ...Object.values(machine.errors)];
  const isExpected = (failure: unknown): failure is Error =>
    isFailure(failure) || classes.some((each) => failure instanceof each);
  const calls: Readonly<Record<string, QueryOf<[unknown], unknown>>> = Object(cluster.clientOf(machine));
  const effects = Object.entries(calls).map(([name, send]) => {
    const effect = (input: unknown, options?: Reading): Effect.Effect<unknown, Error> =>
      Effect.tryPromise({ try: (signal) => send(input, { ...options, signal }), catch: (failure) => failure }).pipe(
        Effect.catch((failure) => (isExpected(failure) ? Effect.fail(failure) : Effect.die(failure))),
      );
    const subscribe = (input: unknown): Stream.Stream<unknown, Error> =>
      streamOf(() => send.subscribe(input), isExpected);
    return [name, Object.hasOwn(machine.queries, name) ? Object.assign(effect, { subscribe }) : effect];
  });
  return Object.fromEntries(effects);
}

/** Like `cluster.removeMachine(name)`. */
export function removeMachine(
  cluster: { removeMachine(name: string, options?: CallOptions): Promise<boolean> },
  name: string,
): Effect.Effect<boolean, Failure> {
  return call((signal) => cluster.removeMachine(name, { signal }));
}
