/** The types of the inputs of timers. */
import type { AsParameter, InputOf, NamesOf } from "./inferred.ts";
import type { StandardSchema } from "./standard-schema.ts";

/** What `after` returns, for inputs by name or only for names. */
export type TimersOf<Inputs> = [Inputs] extends [string]
  ? { readonly [Name in Inputs]: Timer<unknown> }
  : { readonly [Name in keyof Inputs]: Timer<Inputs[Name]> };

/** As a method, a timer with a certain input also counts as one whose input is not known. */
type Timer<Input> = { set(...input: AsParameter<Input>): number }["set"];

export type SchemaInput<Schemas, Name extends string> =
  Schemas extends Readonly<Record<Name, StandardSchema<infer Input, unknown>>> ? Input : unknown;

/** An annotated context must name inputs that the commands take. This is checked once the types of all commands are known. */
export type FittingTimers<Commands, Schemas, Names = Unfit<Commands, Schemas>> = [Names] extends [never]
  ? unknown
  : { readonly "a CommandContext gives this timer an input that its command does not take": Names };

type Unfit<Commands, Schemas> = {
  [Name in NamesOf<Commands>]: Exclude<
    AnnotatedInput<Commands[NamesOf<Commands>], Name>,
    InputOf<Commands[Name], Name extends keyof Schemas ? Schemas[Name] : undefined>[0]
  > extends never
    ? never
    : Name;
}[NamesOf<Commands>];

/** The inputs that the contexts of these commands allow for one timer, as far as they say it. */
type AnnotatedInput<Command, Name> = Command extends (state: never, input: never, context: infer Context) => unknown
  ? Context extends { readonly after: (delayMs: number) => infer Timers }
    ? Timers[Name & keyof Timers] extends (...input: infer Input) => number
      ? unknown extends Input[0]
        ? never
        : Input[0]
      : never
    : never
  : never;
