/** `defineMachine`: a state machine as plain functions, from which the types of its client are inferred. */
import type { AnswerOf, InputOf, NamesOf, SchemaOf } from "./inferred.ts";
import type { AddedJob, NewJobOptions, NewRunOptions } from "./job-options.ts";
import { registerDefinition } from "./registry.ts";
import type { StandardSchema } from "./standard-schema.ts";
import { faultOfTables } from "./table.ts";
import type { CommandState, QueryState, TableDefinitions, TablesOf } from "./table-types.ts";
import type { FittingTimers, SchemaInput, TimersOf } from "./timer-types.ts";

/** The third argument of a query. */
export interface QueryContext {
  /** The leader's clock, in milliseconds since 1970. It never goes back. */
  readonly now: number;
}

/**
 * The third argument of a command. All that it does with it takes effect together with its changes, or not at all.
 *
 * @typeParam Timers the inputs of the commands that `after` can run, such as `{ close: string }`, or only their names. Without an
 * annotation, these are the inputs of the schemas, because TypeScript cannot infer one command's parameter from another's.
 */
export interface CommandContext<Timers extends string | object = string> extends QueryContext {
  /** Like `Math.random`. It is not suitable for secrets. */
  readonly random: () => number;
  /** `after(1000).close(input)` runs the command `close` once, at least a second later. It returns the timer's id. */
  readonly after: (delayMs: number) => TimersOf<Timers>;
  /** Cancels a timer, unless it has run. An id as a string, such as the key of an object, cancels nothing. */
  readonly cancel: (timer: number) => void;
  /** `queue("mails").add(data)` adds a job. */
  readonly queue: <Data>(name: string) => { readonly add: (data: Data, options?: NewJobOptions) => AddedJob };
  /** `machine(seats).hold(input)` runs a command of another machine, and returns its answer. */
  readonly machine: <Other extends MachineDefinition>(other: Other) => CommandsOf<Other>;
  /** `workflow("checkout").start(input, { id })` starts a run. `signal` returns false if the run has ended. */
  readonly workflow: <Input>(name: string) => {
    readonly start: (input: Input, options?: NewRunOptions) => { readonly id: string; readonly isDuplicate: boolean };
    readonly signal: (id: string, name: string, value?: unknown) => boolean;
  };
}

export type CommandsOf<Machine extends MachineDefinition> = {
  readonly [Name in NamesOf<Machine["commands"]>]: (
    ...input: InputOf<Machine["commands"][Name], SchemaOf<Machine, Name>>
  ) => AnswerOf<Machine["commands"][Name]>;
};

type Schemas = Readonly<Record<string, StandardSchema>>;
type OutputOf<Schema> = Schema extends StandardSchema<unknown, infer Output> ? Output : never;

/** Functions by name. Those that have a schema get its output as their input. */
type Functions<State, Inputs, Rest extends readonly unknown[]> = Readonly<
  Record<string, (state: State, input: never, ...rest: Rest) => unknown>
> & { readonly [Name in keyof Inputs]?: (state: State, input: OutputOf<Inputs[Name]>, ...rest: Rest) => unknown };

export type ErrorClasses = Readonly<Record<string, new (...parameters: never) => Error>>;

export interface MachineOptions<State, Commands, Queries, Inputs, Errors, OldState, Tables = Nothing> {
  /** Identifies the machine in its cluster. */
  readonly name: string;
  /** A whole number from 1. Increase it when the form of the state changes, or callers depend on the new code. */
  readonly version: number;
  /** Creates the state before the first command: an object, array, map or set of plain data. Beside `tables`, it is optional, and an object. */
  readonly initial?: () => State;
  /** Results of `table`, by name. Commands and queries get them as members of the state. */
  readonly tables?: Tables;
  /** The tables of earlier versions whose rows are deleted. A version that lacks another table with rows does not begin. */
  readonly dropTables?: readonly string[];
  /**
   * Functions `(state, input, context)` that change the state in place, and return an answer. They must be synchronous.
   * If one throws, nothing has changed, and the caller gets the error.
   */
  readonly commands: Commands;
  /** Functions `(state, input, context)` that only read. */
  readonly queries?: Queries;
  /** A Standard Schema for the input of a command or query with the same name. It is checked before the call. */
  readonly inputs?: Inputs;
  /** The classes of errors that callers can recognise with `instanceof`. */
  readonly errors?: Errors;
  /** The version before this one. Its `migrate` converts older states, and it gives `migrate` its type. */
  readonly previous?: { readonly initial: () => OldState; readonly url: string | undefined };
  /** Converts the state of the earlier version `from`. By default, the state stays as it is. It may move objects into the tables. */
  readonly migrate?: (
    state: OldState,
    from: number,
    tables: NoInfer<TablesOf<Tables>>,
  ) => NoInfer<State | ([keyof State] extends [never] ? void : never)>;
}

/** A machine for `Cluster.start({ machines })` and `cluster.clientOf()`. */
export interface MachineDefinition<
  State = unknown,
  Commands = Readonly<Record<string, (state: never, input: never, context: never) => unknown>>,
  Queries = Readonly<Record<string, (state: never, input: never, context: never) => unknown>>,
  Inputs = Schemas,
  Errors = ErrorClasses,
  Tables = TableDefinitions,
> {
  /** The module that defines it; undefined in a CommonJS bundle. */
  readonly url: string | undefined;
  readonly name: string;
  readonly version: number;
  readonly initial: () => State;
  readonly tables: Tables;
  readonly dropTables: readonly string[];
  readonly commands: Commands;
  readonly queries: Queries;
  readonly inputs: Inputs;
  readonly errors: Errors;
  readonly previous: MachineDefinition | undefined;
  readonly migrate: ((state: never, from: number, tables: never) => State) | undefined;
}

/** Without `migrate`, the next version gets the old state as it is. */
type NeededMigration<OldState, State> = [OldState] extends [State] ? unknown : { readonly migrate: unknown };

type NeededInitial<Tables> = [keyof Tables] extends [never] ? { readonly initial: unknown } : unknown;

type Nothing = Record<never, never>;

/**
 * Defines a state machine that a cluster runs beside its store. The executor's thread imports the module again, so call this at
 * the top level of a module.
 *
 * @example
 * export const counter = defineMachine(import.meta, {
 *   name: "counter",
 *   version: 1,
 *   initial: () => ({ count: 0 }),
 *   commands: { add: (state, amount: number) => (state.count += amount) },
 *   queries: { count: (state) => state.count },
 * });
 *
 * @throws TypeError that names an invalid option
 */
export function defineMachine<
  State extends object,
  CommandName extends string,
  // An alias for the context would appear in the declaration files of users, which cannot import it.
  Commands extends Functions<
    NoInfer<CommandState<State, Tables>>,
    Inputs,
    [context: CommandContext<{ [Name in CommandName]: SchemaInput<Inputs, Name> }>]
  >,
  Queries extends Readonly<Record<string, unknown>> = Nothing,
  Inputs extends Schemas = Nothing,
  Errors extends ErrorClasses = Nothing,
  OldState = never,
  Tables extends TableDefinitions = Nothing,
>(
  module: { readonly url?: string },
  options: MachineOptions<State, Commands, Queries, Inputs, Errors, OldState, Tables> & {
    readonly commands: Readonly<Record<CommandName, unknown>>;
    readonly queries?: Functions<QueryState<State, NoInfer<Tables>>, NoInfer<Inputs>, [context: QueryContext]>;
  } & NoInfer<NeededInitial<Tables> & NeededMigration<OldState, State> & FittingTimers<Commands, Inputs>>,
): NoInfer<MachineDefinition<State, Commands, Queries, Inputs, Errors, Tables>> {
  if (options === undefined) throw new TypeError("defineMachine: expected import.meta, and then the options");
  const { name, version, commands, queries = {}, inputs = {}, errors = {}, previous, migrate } = options;
  const { tables = {}, dropTables = [], initial = options.tables && ((): object => ({})) } = options;
  const { url } = module;
  const definition = {
    url,
    name,
    version,
    initial,
    tables,
    dropTables,
    commands,
    queries,
    inputs,
    errors,
    previous,
    migrate,
  };
  const checked = definition as MachineDefinition;
  const unknown = Object.keys(options).find((option) => !(option in definition) || option === "url");
  const fault = unknown === undefined ? faultOf(checked) : `there is no option ${unknown}`;
  if (fault !== undefined) throw new TypeError(`the machine ${name}: ${fault}`);
  registerDefinition(checked, Object(module));
  return definition as MachineDefinition<State, Commands, Queries, Inputs, Errors, Tables>;
}

function faultOf(definition: MachineDefinition): string | undefined {
  const { name, version, initial, commands, queries, inputs, errors, previous, migrate } = definition;
  if (!/^\w[\w./-]{0,63}$/.test(typeof name === "string" ? name : "")) {
    return "name: expected up to 64 letters, digits, dots, slashes, dashes and underscores";
  }
  if (version !== version >>> 0 || version < 1) return `version: expected a whole number from 1, got ${version}`;
  if (typeof commands !== "object" || commands === null) return "commands: expected an object with functions";
  const functions = [{ initial, ...(migrate && { migrate }) }, commands, queries, errors];
  for (const [each, value] of functions.flatMap((group) => Object.entries(group))) {
    if (typeof value !== "function") return `${each}: expected a function`;
    if (value.constructor.name !== "AsyncFunction") continue;
    return `${each} is asynchronous: do asynchronous work in the caller, and send its result as the input`;
  }
  const names = [...Object.keys(commands), ...Object.keys(queries)];
  const twice = names.find((each, index) => names.indexOf(each) !== index);
  if (twice !== undefined) return `${twice} is both a command and a query; rename one of them`;
  if (names.includes("then")) return "a client with a method named then would count as a promise; rename it";
  for (const [each, schema] of Object.entries(inputs)) {
    if (!names.includes(each)) return `inputs.${each}: there is no command or query with this name`;
    if (typeof schema?.["~standard"]?.validate === "function") continue;
    return `inputs.${each}: expected a Standard Schema; for Effect, use Schema.toStandardSchemaV1`;
  }
  const ofTables = faultOfTables(definition.tables, definition.dropTables, version);
  if (ofTables !== undefined || previous === undefined) return ofTables;
  const isEarlier = previous.name === name && previous.version < version;
  return isEarlier ? undefined : `previous: expected a definition of ${name} with a version below ${version}`;
}
