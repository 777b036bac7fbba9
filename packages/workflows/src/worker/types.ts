/** What the function of a workflow sees, and the options of a workflow. */
import type {
  AnswerOf,
  ErrorClasses,
  FlowOptions,
  InputOf,
  MachineDefinition,
  NamesOf,
} from "@synod/machines/internal";
import type { SchemaOf, StandardSchema } from "@synod/machines/internal";

/** A Standard Schema for each signal. */
export type SignalSchemas = Readonly<Record<string, StandardSchema>>;

type OutputOf<Schema> = Schema extends StandardSchema<unknown, infer Output> ? Output : never;

export interface WorkflowOptions<Data = unknown, Input = Data, Signals extends SignalSchemas = SignalSchemas> {
  /** The number of runs that this instance works on at the same time; 100 by default. Runs that wait do not count. */
  readonly concurrency?: number | undefined;
  /** A Standard Schema. `start` checks the input with it, and the function gets its output, which is stored. */
  readonly input?: StandardSchema<Input, Data> | undefined;
  /** A Standard Schema for each signal, by its name. With this option, other signals are refused. */
  readonly signals?: Signals | undefined;
  /** The classes of errors that `instanceof` recognises after a step or `result`. Others keep their name, message and fields. */
  readonly errors?: ErrorClasses | undefined;
  /** How long a completed or cancelled run is kept, and its id counts as a duplicate; a day by default, and at least a second. */
  readonly keepMs?: number | undefined;
  /** Receives why a run has failed or paused, and failed calls. By default they are warnings of the process. */
  readonly onError?: ((error: unknown, run?: { readonly id: string }) => unknown) | undefined;
}

export interface StepOptions extends FlowOptions {
  /** After this many failed attempts, the step throws the last error; 5 by default. A FinalError ends them at once. */
  readonly attempts?: number | undefined;
  /** The shortest pause after the first failed attempt; 1000 by default. It doubles with each attempt, up to an hour. */
  readonly backoffMs?: number | undefined;
  /** An attempt that takes longer fails with StepTimeout; no limit by default. */
  readonly timeoutMs?: number | undefined;
  /** This signal aborts the step, also if it has come before. The step gives what its attempt then returns within 5 s, or undefined. */
  readonly until?: string | undefined;
}

export interface StepAttempt {
  /** Names this step of this run in all its attempts, so that other systems can detect a repetition. */
  readonly key: string;
  /** 1 for the first attempt. One that its instance did not survive is repeated with the same number. */
  readonly attempt: number;
  /** Fires at the timeout, at a cancel, at `until`, when the run is completed, and when this instance has lost it. */
  readonly signal: AbortSignal;
  /** Adds plain data to the events of the run. It does not wait until they are stored, unless too many others are not. */
  readonly emit: (value: unknown) => Promise<void>;
}

export interface StartedRun<Result> {
  readonly id: string;
  /** True if nothing was started, because the workflow has a run with this id. `result` then gives the result of that run. */
  readonly isDuplicate: boolean;
  /** Waits for the end of the run. Rejects with its error, or with RunCancelled. */
  result(): Promise<Result>;
}

/** The signal that a wait for several names has taken. */
type NamedSignal<Signals, Name extends keyof Signals> = {
  readonly [Each in Name]: { readonly name: Each; readonly value: OutputOf<Signals[Each]> };
}[Name];

interface WaitForAny {
  <Value = unknown, const Name extends string = string>(
    names: readonly Name[],
    options?: { readonly timeoutMs?: undefined },
  ): Promise<{ readonly name: Name; readonly value: Value }>;
  <Value = unknown, const Name extends string = string>(
    names: readonly Name[],
    options: { readonly timeoutMs?: number | undefined },
  ): Promise<{ readonly name: Name; readonly value: Value } | undefined>;
  <Value = unknown>(name: string, options?: { readonly timeoutMs?: undefined }): Promise<Value>;
  <Value = unknown>(name: string, options: { readonly timeoutMs?: number | undefined }): Promise<Value | undefined>;
}

interface WaitForKnown<Signals> {
  <Name extends keyof Signals>(
    names: readonly Name[],
    options?: { readonly timeoutMs?: undefined },
  ): Promise<NamedSignal<Signals, Name>>;
  <Name extends keyof Signals>(
    names: readonly Name[],
    options: { readonly timeoutMs?: number | undefined },
  ): Promise<NamedSignal<Signals, Name> | undefined>;
  <Name extends keyof Signals>(
    name: Name,
    options?: { readonly timeoutMs?: undefined },
  ): Promise<OutputOf<Signals[Name]>>;
  <Name extends keyof Signals>(
    name: Name,
    options: { readonly timeoutMs?: number | undefined },
  ): Promise<OutputOf<Signals[Name]> | undefined>;
}

interface Step<Signals> {
  <Result>(
    name: string,
    perform: (attempt: StepAttempt) => Result,
    options?: StepOptions & { readonly until?: undefined },
  ): Promise<Awaited<Result>>;
  <Result>(
    name: string,
    perform: (attempt: StepAttempt) => Result,
    options: StepOptions & { readonly until: keyof Signals },
  ): Promise<Awaited<Result> | undefined>;
  <Result>(name: string, perform: (attempt: StepAttempt) => Result, options?: StepOptions): Promise<Awaited<Result>>;
}

/** The input may be left out if the function takes none. */
export type InputAnd<Input, Options> = undefined extends Input
  ? [input?: Input, options?: Options]
  : [input: Input, options?: Options];

/**
 * The first argument of a workflow's function. The function is replayed after each wait and takeover. So it may await only what
 * `run` returns, and all I/O, clocks and random numbers belong in steps.
 */
export interface Run<Signals extends SignalSchemas = SignalSchemas> {
  readonly id: string;
  /** True from 1000 steps or 4 MiB of results on. It is time for `continueWith` then. */
  readonly isLong: boolean;
  /** Runs a function until it succeeds, and stores its result, which must be plain data. The function must not use `run`. */
  readonly step: Step<Signals>;
  readonly sleep: (durationMs: number) => Promise<void>;
  /**
   * Takes the next signal with this name, which may have come before. Resolves with undefined after the timeout. With a list of
   * names, it takes the earliest of them, and resolves with `{ name, value }`.
   */
  readonly waitFor: string extends keyof Signals ? WaitForAny : WaitForKnown<Signals>;
  /** `run.call(seats).hold(input)` runs a command of a machine exactly once. */
  readonly call: <Machine extends MachineDefinition>(
    machine: Machine,
  ) => {
    readonly [Name in NamesOf<Machine["commands"]>]: (
      ...input: InputOf<Machine["commands"][Name], SchemaOf<Machine, Name>>
    ) => Promise<AnswerOf<Machine["commands"][Name]>>;
  };
  /** Starts another run exactly once. It is cancelled with this run, but outlives its other ends. */
  readonly start: <Given extends readonly unknown[], Result>(
    workflow: { readonly name: string; readonly start: (...given: Given) => Promise<StartedRun<Result>> },
    ...input: InputAnd<NoInfer<Given[0]>, { readonly id?: string | undefined }>
  ) => Promise<StartedRun<Result>>;
  /** Return this to begin again with an empty history. The run keeps its id, tags, events, children and the signals that it has not taken. */
  readonly continueWith: (input?: unknown) => Promise<never>;
  /** False in the runs that had passed this place before the call was added, and true in all others. */
  readonly changed: (name: string) => Promise<boolean>;
}

/** What Effect's engine needs beyond `Run`, because it runs a whole body inside one step. */
export interface EngineRun extends Run {
  /** Fires when this instance begins to close. */
  readonly closing: AbortSignal;
  /** Pauses the run, until an instance with other code continues it. */
  readonly pause: (error: string) => Promise<never>;
  /** A step that also begins while the instance closes, if another attempt of its run is under way. */
  readonly lateStep: <Result>(name: string, perform: (attempt: StepAttempt) => Result) => Promise<Awaited<Result>>;
}

/** A workflow as an instance runs it. */
export interface Definition {
  readonly name: string;
  readonly perform: (run: EngineRun, input: unknown) => unknown;
  /** Tells the function from its other versions. */
  readonly code: string;
  readonly input?: StandardSchema | undefined;
  readonly signals?: SignalSchemas | undefined;
  readonly errors?: ErrorClasses | undefined;
  readonly concurrency: number;
  readonly keepMs: number;
  readonly onError: (error: unknown, run?: { readonly id: string }) => void;
}
