/** A machine that every node has without being told. Executors know about it only what it says here. */
import type { Need } from "./calls.ts";
import type { Conversion } from "./conversion.ts";
import { defineMachine } from "./definition.ts";
import type { CommandContext, ErrorClasses, MachineDefinition, MachineOptions, QueryContext } from "./definition.ts";
import type { AnswerOf, InputOf, NamesOf } from "./inferred.ts";
import type { TableDefinition, TableDefinitions, TablesOf } from "./table-types.ts";
import type { FittingTimers } from "./timer-types.ts";

/** @typeParam Figures what all built-in machines of an executor together tell operators */
export interface BuiltInMachine<Figures = object> {
  readonly definition: MachineDefinition;
  /** Returns what it adds to the context of every command. */
  readonly context?: (tools: ContextTools) => Partial<CommandContext>;
  /** The commands that are refused at the limit of rows. The others serve work that was accepted, which must be able to end. */
  readonly newWork: ReadonlySet<string>;
  readonly conversion?: Conversion;
  /** Tables whose rows mean nothing without others. A restore for a protocol without machines may drop them. */
  readonly dispensableTables?: readonly string[];
  /** What its callers get in place of `QuotaExceeded`. */
  readonly quotaError?: new (message: string) => Error;
  /** @param tables undefined until this version has begun. @param earlier the figures of the machines before it in the list */
  figures?(tables: object | undefined, nowMs: number, earlier: object): Partial<Figures>;
  /** Returns the call of its own command that keeps a failed timer of any machine, and a notice for the node's log. */
  readonly keepFailedTimer?: (timer: FailedTimer) => {
    readonly command: string;
    readonly input: unknown;
    readonly notice: string;
  };
}

export interface ContextTools {
  /** Runs a command of a machine within the present one, and returns its answer. */
  readonly call: <Machine extends MachineDefinition, Name extends NamesOf<Machine["commands"]> & string>(
    machine: Machine,
    command: Name,
    input: InputOf<Machine["commands"][Name], undefined>[0],
  ) => AnswerOf<Machine["commands"][Name]>;
  /** Returns a random id. */
  readonly newId: () => string;
}

export interface FailedTimer {
  readonly machine: string;
  readonly id: number;
  readonly command: string;
  readonly input: unknown;
  /** What it has thrown. */
  readonly failure: unknown;
}

/** The third argument of the commands of a built-in machine. */
export interface BuiltInContext<Timers extends string | object = string> extends CommandContext<Timers> {
  /** For a machine whose definition the caller lacks. @throws RefusalError if this node lacks its code, too */
  readonly machineByName: (need: Need) => NamedMachine;
  /** Whether the rows are at their limit, for a timer that would begin new work. */
  readonly areRowsFull: () => boolean;
  /** Runs a part of accepted work that could grow without end. @throws RangeError if it adds rows far beyond their limit */
  readonly withinReserve: <Result>(work: () => Result) => Result;
  /** The tables of another built-in machine, until the command returns. */
  readonly tablesOf: <Tables>(
    machine: Pick<MachineDefinition, "name" | "version"> & { readonly tables: Tables },
  ) => TablesOf<Tables>;
}

export interface NamedMachine {
  readonly errors: ErrorClasses;
  /** Runs a command, and returns what `copy` makes of its answer. If `copy` throws, the command is undone. */
  call<Answer>(command: string, input: unknown, copy: (answer: unknown) => Answer): Answer;
  /** Runs a command in a transaction of its own, as soon as possible after this one. Returns the timer's id. */
  setTimer(command: string, input: unknown): number;
}

type Functions<State, Context> = Readonly<Record<string, (state: State, input: never, context: Context) => unknown>>;
type Nothing = Record<never, never>;

/** Like `defineMachine`, for a machine that has only tables, and whose commands take a `BuiltInContext`. It runs only as the definition of a `BuiltInMachine`. */
export const defineBuiltIn = defineMachine as <
  Tables extends TableDefinitions,
  CommandName extends string,
  Commands extends Functions<NoInfer<TablesOf<Tables>>, BuiltInContext<CommandName>>,
  Queries extends Functions<NoInfer<TablesOf<Tables>>, QueryContext>,
  Errors extends ErrorClasses = Nothing,
  OldState = never,
>(
  module: { readonly url?: string },
  options: MachineOptions<Nothing, Commands, Queries, Nothing, Errors, OldState, Tables> & {
    readonly commands: Readonly<Record<CommandName, unknown>>;
  } & NoInfer<FittingTimers<Commands, Nothing>>,
) => NoInfer<MachineDefinition<Nothing, Commands, Queries, Nothing, Errors, Tables>>;

/**
 * The rows of these tables have no limit, because they hold values of users, which have limits of their own. And only a whole table is
 * counted quickly, because their machines keep the counts that they need.
 */
export function builtInTables<Tables extends TableDefinitions>(tables: Tables): Tables {
  return Object.fromEntries(
    Object.entries(tables).map(([name, each]) => [name, { ...each, isBuiltIn: true }]),
  ) as Tables;
}

type FieldOf<Definition> = Definition extends TableDefinition<infer Row> ? keyof Row : never;

/** Stores the rows of a busy table without the names of their fields. It must list all of these, and a later version can only add to the end. */
export function withColumns<
  Definition extends TableDefinition,
  const Columns extends readonly (FieldOf<Definition> & string)[],
>(
  definition: Definition,
  columns: Columns &
    ([FieldOf<Definition>] extends [Columns[number]]
      ? unknown
      : { readonly lacks: Exclude<FieldOf<Definition>, Columns[number]> }),
): Definition {
  return { ...definition, columns };
}
