/** The types of inputs and answers, as they follow from the functions of a definition. */
import type { StandardSchema } from "./standard-schema.ts";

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

export type AsParameter<Input> = undefined extends Input ? [input?: Input] : [input: Input];

export type AnswerOf<Run> = Run extends (...parameters: never) => infer Answer ? Answer : never;

export type SchemaOf<Machine extends { readonly inputs: unknown }, Name> = Name extends keyof Machine["inputs"]
  ? Machine["inputs"][Name]
  : undefined;

/** The names that are written in a definition. */
export type NamesOf<Functions> = keyof { [Name in keyof Functions as string extends Name ? never : Name]: true } &
  keyof Functions;
