/** The type of a machine's client, as it follows from the machine's definition. */
import type { MachineDefinition, StandardSchema } from "@synod/machines";
import type { CallOptions, QueryOptions } from "../base/admission.ts";

/** The input of a function, as a list of parameters: optional if the function takes none, or accepts `undefined`. */
export type InputOf<Run, Schema> = [Schema] extends [StandardSchema<infer Input, unknown>]
  ? AsParameter<Input>
  : Run extends (state: never, ...rest: infer Rest) => unknown
    ? Rest extends readonly []
      ? [input?: undefined]
      : [Rest[0]] extends [never]
        ? [input?: undefined]
        : AsParameter<Rest[0]>
    : never;

type AsParameter<Input> = undefined extends Input ? [input?: Input] : [input: Input];

export type AnswerOf<Run> = Run extends (...parameters: never) => infer Answer ? Answer : never;

export type SchemaOf<Machine extends MachineDefinition, Name> = Name extends keyof Machine["inputs"]
  ? Machine["inputs"][Name]
  : undefined;

/** The names that are written in a definition. */
export type NamesOf<Functions> = keyof { [Name in keyof Functions as string extends Name ? never : Name]: true } &
  keyof Functions;

export interface QueryOf<Input extends readonly unknown[], Answer> {
  /** Reads without writing to the log, linearizably unless `staleMs` is set. */
  (...parameters: [...Input, options?: QueryOptions]): Promise<Answer>;
  /**
   * Reports the answer now, and again whenever it has changed. A slow reader gets only the latest one. It continues while
   * nodes fail, and ends with the signal, with the cluster, or with an error of the query.
   */
  subscribe(...parameters: [...Input, options?: { readonly signal?: AbortSignal }]): AsyncGenerator<Answer, undefined>;
}

/** A function for each command and query. They reject with the error that the machine has thrown, or with a ClientError. */
export type ClientOf<Machine extends MachineDefinition> = {
  readonly [Name in NamesOf<Machine["commands"]>]: (
    ...parameters: [...InputOf<Machine["commands"][Name], SchemaOf<Machine, Name>>, options?: CallOptions]
  ) => Promise<AnswerOf<Machine["commands"][Name]>>;
} & {
  readonly [Name in NamesOf<Machine["queries"]>]: QueryOf<
    InputOf<Machine["queries"][Name], SchemaOf<Machine, Name>>,
    AnswerOf<Machine["queries"][Name]>
  >;
};
