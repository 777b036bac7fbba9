/** A workflow as programs use it. */
import {
  queryOptions,
  requireKnown,
  signalOption,
  leavable,
  promiseOf,
  resultOf,
  requireWanted,
  Cancelled,
  Closed,
} from "@synod/calls/internal";
import type { CallOptions, QueryOptions, Known, ClientOf } from "@synod/calls/internal";
import {
  checkInput,
  closeDeadlineOf,
  flowOptions,
  newId,
  reporterOf,
  requireFunction,
  traceStart,
} from "@synod/jobs/internal/worker";
import type { CloseOptions } from "@synod/jobs/internal/worker";
import { requireText, requireWhole, type NewRunOptions, type StandardSchema } from "@synod/machines/internal";
import { partsOfKey } from "../machine/history.ts";
import type { RunName, RunState, StoredSignal } from "../machine/history.ts";
import { defaultKeepMs, encodeSignal, encodeValue, workflowLimits } from "../machine/limits.ts";
import type { RunSummary } from "../machine/reads.ts";
import type { ListRequest, RunList, RunPosition } from "../machine/run-lists.ts";
import type { NewRun } from "../machine/runs.ts";
import type { Started, workflows } from "../machine/workflows.ts";
import { loadRun, type LoadedRun } from "./load.ts";
import { runEvents, type RunEvent } from "./run-events.ts";
import { runStatusOf, type RunStatus } from "./run-status.ts";
import type { WorkflowRunner } from "./runner.ts";
import type { Definition, InputAnd, Run, SignalSchemas, StartedRun, WorkflowOptions } from "./types.ts";
import { check, codeOf, schemaOfSignal, valueOf } from "./values.ts";

export interface StartOptions extends NewRunOptions, CallOptions {}

export interface CancelOptions extends CallOptions {
  /** Ends the run and its children at once. Their functions do not go on, so no `catch` or `finally` runs. */
  readonly force?: boolean | undefined;
}

export interface EventOptions extends Pick<CallOptions, "signal"> {
  /** The offset of the first event; by default that of the oldest one that the run has. */
  readonly from?: number | undefined;
}

export interface RunListOptions extends QueryOptions {
  /** All states by default. `retrying` are the runs with a `backoff`, and `unserved` those with `isUnserved`. */
  readonly state?: RunState | "retrying" | "unserved" | undefined;
  /** Only the runs that have all of these. */
  readonly tags?: NewRunOptions["tags"];
  readonly isNewestFirst?: boolean | undefined;
  /** Leaves out the runs that have started after this time, in milliseconds since 1970. */
  readonly startedUntil?: number | undefined;
}

export interface WorkflowOf {
  /** Defines a workflow. This instance works on its runs until the workflow or the cluster is closed. */
  <Data, Result, Input = Data, Signals extends SignalSchemas = SignalSchemas>(
    name: string,
    perform: (run: Run<Signals>, input: Data) => Result,
    options?: WorkflowOptions<Data, Input, Signals>,
  ): Workflow<Input, Awaited<Result>, Signals>;
  /** `workflow<typeof checkout>("checkout")` only starts, signals and awaits runs. */
  <Defined extends { readonly name: string } = Workflow>(name: string): Defined;
}

type SignalInput<Schema> = Schema extends StandardSchema<infer Input, unknown> ? Input : never;

const states: readonly RunState[] = ["running", "waiting", "paused", "completed", "failed", "cancelled"];
const troubles = { retrying: ["running", "waiting"], unserved: ["running", "paused"] } as const;
const startOptions: Known<StartOptions> = { id: true, tags: true, ...flowOptions, deadlineMs: true, signal: true };
const knownOptions: Known<WorkflowOptions> = {
  concurrency: true,
  input: true,
  signals: true,
  errors: true,
  keepMs: true,
  onError: true,
};

/** @throws TypeError, RangeError */
export function definitionOf(name: string, perform: Definition["perform"], options: WorkflowOptions = {}): Definition {
  requireFunction("workflow", perform);
  requireKnown("workflow", options, knownOptions);
  const { concurrency = 100, keepMs = defaultKeepMs, input, signals, errors } = options;
  requireWhole("concurrency", concurrency, 1, 10_000);
  // Those who wait for a result must have time to read it.
  requireWhole("keepMs", keepMs, 1000);
  for (const [each, value] of Object.entries(errors ?? {})) requireFunction(`errors.${each}`, value);
  for (const [each, schema] of [...Object.entries(signals ?? {}), ...(input ? [["input", input] as const] : [])]) {
    if (typeof schema?.["~standard"]?.validate === "function") continue;
    throw new TypeError(`${each}: expected a Standard Schema; for Effect, use Schema.toStandardSchemaV1`);
  }
  const onError = reporterOf(`the workflow ${name}`, options.onError);
  const code = codeOf(perform, [input, ...Object.values(signals ?? {})]);
  return { name, perform, code, input, signals, errors, concurrency, keepMs, onError };
}

/** What a workflow has if this instance works on its runs. */
export interface Worked {
  readonly definition: Definition;
  readonly runner: Pick<WorkflowRunner, "claim" | "resultOf">;
  readonly close: (deadlineMs: number) => Promise<void>;
}

/** The key of a method that only the engine for Effect uses. */
export const lastResult = Symbol("lastResult");

export class Workflow<
  Input = unknown,
  Result = unknown,
  Signals extends SignalSchemas = SignalSchemas,
> implements AsyncDisposable {
  readonly name: string;
  readonly #client: ClientOf<typeof workflows>;
  readonly #definition: Definition | undefined;
  readonly #worked: Worked | undefined;

  constructor(client: ClientOf<typeof workflows>, name: string, worked?: Worked) {
    this.name = name;
    this.#client = client;
    this.#definition = worked?.definition;
    this.#worked = worked;
  }

  /** Resolves when the run is stored. Rejects with InvalidInput, QuotaExceeded, or as clients do. */
  async start(...[value, options = {}]: InputAnd<Input, StartOptions>): Promise<StartedRun<Result>> {
    requireKnown("start", options, startOptions);
    const { id = newId(), tags, concurrency, rate, priority, ...call } = options;
    const more = [tags, concurrency, rate, priority].every((each) => each === undefined)
      ? undefined
      : { tags, concurrency, rate, priority };
    const run = { ...more, ...this.#named(id), input: encodeValue("the input of a run", value) };
    const schema = this.#definition?.input;
    const checking = schema && check(schema, run.input, `the workflow ${this.name}`);
    // Only an asynchronous schema is awaited, so that runs are stored in the order of the calls.
    const checked = checking instanceof Promise ? await checking : checking;
    const request = checked === undefined ? run : { ...run, checked };
    const started = await traceStart(`start ${this.name}`, { "synod.workflow": this.name, "synod.run": id }, (trace) =>
      this.#start(trace === undefined ? request : { ...request, trace }, call),
    );
    return { id, isDuplicate: started === false, result: () => this.result(id) };
  }

  /**
   * Sends a value to the run's `waitFor`, also before it waits; `true` by default. Resolves with false if the run is completed or
   * cancelled, and rejects with RunNotFound if there is none.
   */
  async signal<Name extends keyof Signals & string>(
    id: string,
    name: Name,
    ...[given, options]: InputAnd<SignalInput<Signals[Name]>, CallOptions>
  ): Promise<boolean> {
    requireText("signal", name);
    const signal = { ...this.#named(id), name, value: encodeSignal(name, given) };
    const schema = schemaOfSignal(this.#definition?.signals, name);
    const checking = schema && check(schema, signal.value, `the signal ${name}`);
    const checked = checking instanceof Promise ? await checking : checking;
    return this.#client.signal({ ...signal, checked }, options);
  }

  /** Waits for the end of a run, also while it is paused or nodes fail. Rejects with its error, RunCancelled or RunNotFound. */
  async result(id: string, options?: Pick<CallOptions, "signal">): Promise<Result> {
    requireKnown("result", options, signalOption);
    const here = options?.signal === undefined ? await this.#worked?.runner.resultOf(id) : undefined;
    // The function has returned this type.
    if (here !== undefined) return valueOf(here) as Result;
    for await (const outcome of this.#client.outcome.subscribe(this.#named(id), options)) {
      if (outcome !== undefined) return valueOf(outcome, this.#definition?.errors) as Result;
    }
    throw options?.signal?.aborted ? new Cancelled({ reason: options.signal.reason }) : new Closed();
  }

  /** Resolves with undefined if there is no such run. */
  async get(id: string, options?: QueryOptions): Promise<RunStatus<Input, Result> | undefined> {
    const run = await this.#load(id, options);
    if (run === undefined) return undefined;
    const signals = run.signals === 0 ? [] : await this.#signalsOf(run.token, options);
    // `start` and the function have stored these types.
    return runStatusOf(run, signals) as RunStatus<Input, Result>;
  }

  /**
   * What the steps of a run emit, in that order. It waits for further events until the run has ended or the signal fires, also while nodes fail. Rejects
   * with RunNotFound, and with a RangeError if the run lacks the event `from`.
   */
  events<Value = unknown>(id: string, options: EventOptions = {}): AsyncGenerator<RunEvent<Value>, void> {
    requireKnown("events", options, { from: true, signal: true });
    const cursor = { ...this.#named(id), from: options.from };
    // The caller knows what its steps emit.
    return leavable((signal) => runEvents(this.#client, cursor, signal), options.signal) as AsyncGenerator<
      RunEvent<Value>,
      void
    >;
  }

  /** The runs in one state or in all, by default beginning with the oldest. It reads them in pages, and lists none twice. */
  list(options: RunListOptions = {}): AsyncGenerator<RunSummary, void> {
    requireKnown("list", options, {
      ...queryOptions,
      state: true,
      tags: true,
      isNewestFirst: true,
      startedUntil: true,
    });
    const { state, tags, isNewestFirst, startedUntil, ...query } = options;
    if (startedUntil !== undefined) requireWhole("startedUntil", startedUntil, 0, Number.MAX_SAFE_INTEGER);
    const wanted = { ...selectionOf(state), tags, isNewestFirst, startedUntil };
    return leavable((signal) => this.#list(wanted, { ...query, signal }), query.signal);
  }

  /** The number of runs in each state. */
  counts(options?: QueryOptions): Promise<Readonly<Record<RunState, number>>> {
    return this.#client.counts(this.name, options);
  }

  /**
   * Fires the signals of the run's steps, and throws RunCancelled where its function waits, so that it can clean up. The same goes
   * for its descendants. Resolves with false if there is no run under way, or if it is cleaning up already.
   */
  async cancel(id: string, options: CancelOptions = {}): Promise<boolean> {
    requireKnown("cancel", options, { force: true, deadlineMs: true, signal: true });
    const { force = false, ...call } = options;
    if (typeof force !== "boolean") throw new TypeError(`force: expected true or false, got ${typeof force}`);
    return this.#client.cancel({ ...this.#named(id), force }, call);
  }

  /**
   * Continues a failed run, and repeats the steps and children that have led to its failure. It also tries a paused run, and ends a
   * backoff. Resolves with false for other runs. Rejects with the reason if that cannot help, as after a compensation.
   */
  async retry(id: string, options?: CallOptions): Promise<boolean> {
    return this.#client.retry(this.#named(id), options);
  }

  /** Deletes a run that has ended, and frees its id. Resolves with false if there is none, or if it is under way. */
  async remove(id: string, options?: CallOptions): Promise<boolean> {
    return this.#client.remove(this.#named(id), options);
  }

  /** This instance takes no more runs, and begins no more steps. It waits for the steps under way, and hands their runs over. */
  async close(options?: CloseOptions): Promise<void> {
    const deadlineMs = closeDeadlineOf(options);
    await this.#worked?.close(deadlineMs);
  }

  /** @hidden The result of the last step with this name that has succeeded. */
  async [lastResult](id: string, step: string, options?: QueryOptions): Promise<unknown> {
    const last = (await this.#load(id, options))?.history.findLast(({ key, error }) => {
      const parts = partsOfKey(key);
      return parts.kind === "step" && parts.name === step && error === undefined;
    });
    return last && valueOf(last);
  }

  /** @hidden For a schedule, whose runs would otherwise all be paused. @throws InvalidInput */
  [checkInput](input: object): unknown {
    const schema = this.#definition?.input;
    return schema && check(schema, encodeValue("the input of a run", input), `the workflow ${this.name}`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #start(request: NewRun, call: CallOptions): Promise<Started> {
    const own = this.#worked?.runner.claim(request);
    let started: Started;
    try {
      started = await this.#client.startRun(own?.request ?? request, call);
    } catch (failure) {
      own?.failed(failure);
      throw failure;
    }
    own?.answered(started);
    return started;
  }

  async #signalsOf(token: string, options: QueryOptions | undefined): Promise<StoredSignal[]> {
    const all: StoredSignal[] = [];
    for (;;) {
      const last = all.at(-1);
      const page = await this.#client.signals({ token, from: last && [last.name, last.order + 1] }, options);
      if (page.length === 0) return all;
      all.push(...page);
    }
  }

  #load(id: string, options: QueryOptions | undefined): Promise<LoadedRun | undefined> {
    const name = this.#named(id);
    return promiseOf(loadRun((cursor) => resultOf(this.#client.read({ ...name, ...cursor }, options))));
  }

  #named(id: string): RunName {
    requireText("id", id, workflowLimits.idLength);
    return { workflow: this.name, id };
  }

  async *#list(
    wanted: Omit<ListRequest, "workflow" | "from">,
    options: QueryOptions & { signal: AbortSignal },
  ): AsyncGenerator<RunSummary, void> {
    let from: RunPosition | undefined;
    do {
      const page: RunList = await this.#client.list({ workflow: this.name, ...wanted, from }, options);
      for (const run of page.runs) {
        requireWanted(options.signal);
        yield run;
      }
      from = page.next;
    } while (from !== undefined);
  }
}

/** @throws RangeError */
function selectionOf(state: RunListOptions["state"]): Pick<ListRequest, "states" | "trouble"> {
  if (state === undefined) return { states };
  if (state === "retrying" || state === "unserved") return { states: troubles[state], trouble: state };
  if (states.includes(state)) return { states: [state] };
  throw new RangeError(`state: expected one of ${[...states, ...Object.keys(troubles)].join(", ")}, got ${state}`);
}
