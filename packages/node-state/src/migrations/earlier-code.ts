/** What the replay of an earlier log needs from the definition of a machine. */
import type { StandardSchema } from "@synod/machines/internal";

export type ErrorClasses = Readonly<Record<string, new (...parameters: never) => Error>>;

export interface EarlierCode {
  readonly name: string;
  readonly version: number;
  readonly initial: () => unknown;
  readonly commands: object;
  readonly inputs?: Readonly<Record<string, StandardSchema>>;
  readonly errors?: ErrorClasses;
  readonly previous?: EarlierCode | undefined;
  readonly migrate?: ((state: never, from: never, tables: never) => unknown) | undefined;
}

/** Returns the newest version of a machine of the user, if it has one with this name. */
export type EarlierCodeOf = (machine: string) => EarlierCode | undefined;

export interface CommandContext<CommandName extends string = string> {
  readonly now: number;
  readonly random: () => number;
  readonly after: (delayMs: number) => { readonly [Name in CommandName]: (input?: unknown) => number };
  readonly cancel: (timer: number) => void;
}
