/** The `run` of a workflow's function. It checks the arguments, and turns each call into a question to the replay. */
import { defaultJobSettings, encodeValue, requireText, requireWhole, workflowLimits } from "@synod/machines/internal";
import type { MachineDefinition, StepOutcome } from "@synod/machines/internal";
import { requireKnown } from "../base/known-options.ts";
import type { Question, Replay } from "./replay.ts";
import type { Definition, Run, StepAttempt, StepOptions } from "./types.ts";
import { schemaOfSignal, validated, valueOf } from "./values.ts";

/** The longest delay of Node's timers. */
const maxTimeoutMs = 2 ** 31 - 1;

/** A promise that knows whether anything waits for it. */
class Noticed<Value> extends Promise<Value> {
  static override readonly [Symbol.species] = Promise;
  isAwaited = false;

  override then<Next = Value, Caught = never>(
    resolved?: ((value: Value) => Next | PromiseLike<Next>) | null,
    rejected?: ((reason: unknown) => Caught | PromiseLike<Caught>) | null,
  ): Promise<Next | Caught> {
    this.isAwaited = true;
    return super.then(resolved, rejected);
  }
}

/** Runs the function. Steps and calls whose `await` was forgotten still run to their end. */
export async function performRun(
  definition: Definition,
  { id, token, input }: { readonly id: string; readonly token: string; readonly input: unknown },
  replay: Replay,
): Promise<unknown> {
  const { errors, signals } = definition;
  const effects: Noticed<unknown>[] = [];
  let children = 0;
  const ask = (question: Question): Noticed<unknown> => {
    const promise = new Noticed((resolve, reject) => replay.ask(question, resolve, reject));
    // The function may await it later, or never, and its rejection must not end the process.
    void Promise.prototype.then.call(promise, undefined, () => undefined);
    if (question.ask.type === "step" || question.ask.type === "call") effects.push(promise);
    return promise;
  };
  const read = (outcome: StepOutcome): unknown => valueOf(outcome, errors);
  const run = {
    id,
    step(name: string, perform: (attempt: StepAttempt) => unknown, options: StepOptions = {}) {
      requireText("step", name);
      if (typeof perform !== "function") throw new TypeError(`step: expected a function, got ${typeof perform}`);
      requireKnown("step", options, { attempts: true, backoffMs: true, timeoutMs: true });
      const { attempts = defaultJobSettings.attempts, backoffMs = defaultJobSettings.backoffMs, timeoutMs } = options;
      requireWhole("attempts", attempts, 1, 1_000_000);
      requireWhole("backoffMs", backoffMs, 0);
      if (timeoutMs !== undefined) requireWhole("timeoutMs", timeoutMs, 1, maxTimeoutMs);
      return ask({ name, ask: { type: "step" }, read, code: { perform, attempts, backoffMs, timeoutMs } });
    },
    sleep: (durationMs: number) =>
      ask({ name: "", ask: { type: "sleep", durationMs: delayOf("sleep", durationMs) }, read }),
    waitFor(name: string, options: { readonly timeoutMs?: number } = {}) {
      requireText("waitFor", name);
      requireKnown("waitFor", options, { timeoutMs: true });
      const schema = schemaOfSignal(signals, name);
      const timeoutMs = options.timeoutMs === undefined ? undefined : delayOf("timeoutMs", options.timeoutMs);
      const readSignal = (outcome: StepOutcome): unknown =>
        outcome.value === "" ? undefined : validated(schema, read(outcome), `the signal ${name}`);
      return ask({ name, ask: { type: "signal", timeoutMs }, read: readSignal });
    },
    call(other: MachineDefinition) {
      if (typeof other?.commands !== "object") throw new TypeError("call: expected the result of defineMachine");
      const { name: machine, version } = other;
      const caller = (command: string) => (value: unknown) =>
        ask({
          name: `${machine}.${command}`,
          ask: { type: "call", machine, version, command, input: encodeValue(`the input of ${command}`, value) },
          read: (outcome) => valueOf(outcome, other.errors),
        });
      return Object.fromEntries(Object.keys(other.commands).map((command) => [command, caller(command)]));
    },
    async start(workflow: { readonly name: string }, value: unknown, options: { readonly id?: string } = {}) {
      requireText("the name of the workflow", workflow?.name, workflowLimits.nameLength);
      requireKnown("start", options, { id: true });
      const { id: child = `${token}-${++children}` } = options;
      requireText("id", child, workflowLimits.idLength);
      const start = { type: "child", id: child, input: encodeValue("the input of a run", value) } as const;
      const result = ask({ name: workflow.name, ask: start, read });
      return { id: child, result: () => result };
    },
    async changed(name: string) {
      requireText("changed", name);
      return replay.changed(name);
    },
  };
  // The types of results follow from the functions and definitions that have made them.
  const result = await definition.perform(run as unknown as Run, input);
  for (const effect of effects) if (!effect.isAwaited) await effect;
  return result;
}

/** A delay is often computed from a date, so it may have a fraction, or have passed. */
function delayOf(name: string, delayMs: number): number {
  const whole = Number.isFinite(delayMs) ? Math.max(0, Math.ceil(delayMs)) : delayMs;
  requireWhole(name, whole, 0);
  return whole;
}
