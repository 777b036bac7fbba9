/** The `run` of a workflow's function. It checks the arguments, and turns each call into a question to the replay. */
import { requireKnown, type Known } from "@synod/calls/internal";
import { defaultJobSettings, ticketOf } from "@synod/jobs/internal";
import { flowOptions } from "@synod/jobs/internal/worker";
import { requireText, requireWhole, type MachineDefinition } from "@synod/machines/internal";
import { AsyncResource } from "node:async_hooks";
import type { Ask, StepOutcome } from "../machine/history.ts";
import { encodeValue, workflowLimits } from "../machine/limits.ts";
import { Continuation, type Question } from "./question.ts";
import type { Replay } from "./replay.ts";
import type { Definition, EngineRun, SignalSchemas, StepAttempt, StepOptions } from "./types.ts";
import { outputFor, schemaOfSignal, valueOf } from "./values.ts";

export interface RunStart {
  readonly id: string;
  /** The ids of its children begin with this. */
  readonly token: string;
  readonly input: unknown;
  readonly closing: AbortSignal;
}

type Perform = (attempt: StepAttempt) => unknown;

/** The longest delay of Node's timers. */
const maxTimeoutMs = 2 ** 31 - 1;
/** The names of a wait for several signals are cut to this length in its key. */
const maxNamesLength = 300;
const stepOptions: Known<StepOptions> = {
  attempts: true,
  backoffMs: true,
  timeoutMs: true,
  until: true,
  ...flowOptions,
};

/** Runs the function. Steps and calls whose `await` was forgotten still run to their end. */
export async function performRun(definition: Definition, start: RunStart, replay: Replay): Promise<unknown> {
  const { errors, signals } = definition;
  const effects: Promise<unknown>[] = [];
  let children = 0;
  let continuation: Continuation | undefined;
  const askEffect = (question: Question): Promise<unknown> => {
    const promise = replay.ask(question);
    effects.push(promise);
    return promise;
  };
  const read = (outcome: StepOutcome): unknown => valueOf(outcome, errors);
  const step = (name: string, perform: Perform, options: StepOptions, isLate: boolean): Promise<unknown> => {
    requireText("step", name);
    if (typeof perform !== "function") throw new TypeError(`step: expected a function, got ${typeof perform}`);
    requireKnown("step", options, stepOptions);
    const { attempts = defaultJobSettings.attempts, backoffMs = defaultJobSettings.backoffMs, timeoutMs } = options;
    requireWhole("attempts", attempts, 1, 1_000_000);
    requireWhole("backoffMs", backoffMs, 0);
    if (timeoutMs !== undefined) requireWhole("timeoutMs", timeoutMs, 1, maxTimeoutMs);
    const code = { perform, attempts, backoffMs, timeoutMs, isLate, context: new AsyncResource("synod.step") };
    return askEffect({ name, ask: stepAsk(options, signals), read, code });
  };
  const run = {
    id: start.id,
    get isLong() {
      return replay.isLong;
    },
    continueWith(value: unknown) {
      continuation = new Continuation(encodeValue("the input of a run", value));
      return Promise.resolve(continuation);
    },
    closing: start.closing,
    pause(error: string) {
      replay.pause(error);
      return new Promise(() => undefined);
    },
    step: (name: string, perform: Perform, options: StepOptions = {}) => step(name, perform, options, false),
    lateStep: (name: string, perform: Perform) => step(name, perform, {}, true),
    sleep: (durationMs: number) =>
      replay.ask({ name: "", ask: { type: "sleep", durationMs: delayOf("sleep", durationMs) }, read }),
    waitFor(wanted: string | readonly string[], options: { readonly timeoutMs?: number } = {}) {
      requireKnown("waitFor", options, { timeoutMs: true });
      const timeoutMs = options.timeoutMs === undefined ? undefined : delayOf("timeoutMs", options.timeoutMs);
      return replay.ask(waitFor(wanted, timeoutMs, signals));
    },
    call(other: MachineDefinition) {
      if (typeof other?.commands !== "object") throw new TypeError("call: expected the result of defineMachine");
      const { name: machine, version } = other;
      const caller = (command: string) => (value: unknown) =>
        askEffect({
          name: `${machine}.${command}`,
          ask: { type: "call", machine, version, command, input: encodeValue(`the input of ${command}`, value) },
          read: (outcome) => valueOf(outcome, other.errors),
        });
      return Object.fromEntries(Object.keys(other.commands).map((command) => [command, caller(command)]));
    },
    async start(workflow: { readonly name: string }, value: unknown, options: { readonly id?: string } = {}) {
      requireText("the name of the workflow", workflow?.name, workflowLimits.nameLength);
      requireKnown("start", options, { id: true });
      const { id = `${start.token}-${++children}` } = options;
      requireText("id", id, workflowLimits.idLength);
      if (id === start.id && workflow.name === definition.name)
        throw new RangeError(`the run ${id} cannot be its own child; to begin again, return run.continueWith(input)`);
      const question = {
        name: workflow.name,
        ask: { type: "child", id, input: encodeValue("the input of a run", value) },
        read: (outcome: StepOutcome) => resultOfChild({ workflow: workflow.name, id }, () => read(outcome)),
      } as const;
      // An id of its own making cannot be in use, so the function need not wait for the machine.
      const [result, isTaken] =
        options.id === undefined ? [replay.ask(question), false] : replay.askWithStart(question);
      return { id, isDuplicate: isTaken !== false && (await isTaken), result: () => result };
    },
    async changed(name: string) {
      requireText("changed", name);
      return replay.changed(name);
    },
  };
  // The types of results follow from the functions and definitions that have made them.
  const result = await definition.perform(run as unknown as EngineRun, start.input);
  if (continuation !== undefined && result !== continuation)
    throw new TypeError("the function has called run.continueWith, but returns something else; return what it gives");
  for (const effect of effects) if (!replay.promises.isAwaited(effect)) await effect;
  return result;
}

function stepAsk({ until, concurrency, rate, priority }: StepOptions, signals: SignalSchemas | undefined): Ask {
  if (until !== undefined) {
    requireText("until", until);
    schemaOfSignal(signals, until);
  }
  if (ticketOf({ concurrency, rate, priority }) === undefined)
    return until === undefined ? { type: "step" } : { type: "step", until };
  // The function may change its objects before the report leaves.
  return {
    type: "step",
    until,
    flow: { concurrency: concurrency && { ...concurrency }, rate: rate && { ...rate }, priority },
  };
}

function waitFor(
  wanted: string | readonly string[],
  timeoutMs: number | undefined,
  signals: SignalSchemas | undefined,
): Question {
  const isSeveral = Array.isArray(wanted);
  const names: readonly string[] = isSeveral ? [...wanted] : [wanted];
  requireWhole("the number of names of waitFor", names.length, 1, workflowLimits.signalNames);
  for (const each of names) {
    requireText("waitFor", each);
    schemaOfSignal(signals, each);
  }
  const name = isSeveral ? `[${names.toSorted().join(", ")}]`.slice(0, maxNamesLength) : String(wanted);
  return {
    name,
    ask: { type: "signal", timeoutMs, names: isSeveral ? names : undefined },
    check(sent, signal = name) {
      const schema = schemaOfSignal(signals, signal);
      return schema && outputFor(schema, sent, `the signal ${signal}`);
    },
    read(outcome) {
      const isTimedOut = outcome.value === "";
      return isSeveral && !isTimedOut ? { name: outcome.signal, value: valueOf(outcome) } : valueOf(outcome);
    },
  };
}

/** The error of a child keeps its class and message, and says in `child` where it comes from. */
function resultOfChild(child: { readonly workflow: string; readonly id: string }, read: () => unknown): unknown {
  try {
    return read();
  } catch (error) {
    if (error instanceof Error && !("child" in error)) Object.assign(error, { child });
    throw error;
  }
}

/** A delay is often computed from a date, so it may have a fraction, or have passed. */
function delayOf(name: string, delayMs: number): number {
  const whole = Number.isFinite(delayMs) ? Math.max(0, Math.ceil(delayMs)) : delayMs;
  requireWhole(name, whole, 0);
  return whole;
}
