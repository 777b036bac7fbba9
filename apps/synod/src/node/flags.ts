/** The flags for the settings of a configuration file. */
import type { Variable } from "@synod/node/internal";
import * as Option from "effect/Option";
import * as Flag from "effect/cli/Flag";
import { namedFlag, pathFlag } from "@synod/cli/path-flag";

export const configFile = pathFlag("config", "file").pipe(
  Flag.withMetavar("FILE"),
  Flag.withDescription("The configuration file, in YAML. The environment variable SYNOD_CONFIG can name it instead"),
  Flag.optional,
);

type Typed<Name extends string> = Readonly<Record<Name, Flag.Flag<Option.Option<string>>>>;

export function flagsOf<Name extends string>(variables: readonly (Variable & { readonly name: Name })[]): Typed<Name> {
  const flags = variables.map(({ name, value, about }) => [
    name,
    namedFlag(name, value).pipe(Flag.withDescription(about), Flag.optional),
  ]);
  return Object.fromEntries(flags);
}

/** The flags that were given. */
export function typedFlags<Name extends string>(
  flags: Readonly<Record<Name, Option.Option<string>>>,
): Partial<Record<Name, string>> {
  const typed = Object.entries<Option.Option<string>>(flags).flatMap(([name, text]) =>
    Option.isSome(text) ? [[name, text.value]] : [],
  );
  return Object.fromEntries(typed);
}
