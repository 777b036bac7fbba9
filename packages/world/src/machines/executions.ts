/**
 * Checks the executions of a defined machine. Each must have the same effect on all nodes and after each restart, and
 * each timer must run once, and not early.
 */
import { readPlainData, writePlainData, type Timer } from "@synod/machines/internal";
import { ByteReader, byteString, ByteWriter, crc32c } from "@synod/wire/internal";
import type { Tally } from "../base/tally.ts";
import type { Report } from "../base/violation.ts";
import type { Execution, Observation, ObservedQuery, Observer } from "./observed-machine.ts";
import { showCall, showDifference } from "./show.ts";

export interface ExecutionsOptions {
  readonly report: Report;
  readonly reached: Tally;
  /** Called once for each execution, in the order of the log, with a copy of the state after it. */
  readonly first: (state: unknown, execution: Execution) => void;
}

const advice =
  "use only the state, the input and the context: now instead of Date.now() or new Date(), random() instead of " +
  "Math.random(), and the state instead of other variables";

export class Executions implements Observer {
  readonly #options: ExecutionsOptions;
  /** The effect of the first execution at each place in the log. */
  readonly #effects = new Map<string, { readonly bytes: Uint8Array; readonly checksum: number }>();
  /** The slots in which a command has run, by the checksums of the command and its outcome. */
  readonly #slots = new Map<string, number[]>();
  /** The answers of each query, by its name, its input and the state. */
  readonly #answers = new Map<string, Set<string>>();
  readonly #ranTimers = new Set<number>();
  /** The timers that wait after the last execution. */
  timers: readonly Timer[] = [];

  constructor(options: ExecutionsOptions) {
    this.#options = options;
  }

  get hasBegun(): boolean {
    return this.#effects.size > 0;
  }

  readonly slotsOf = (command: number, outcome: number): readonly number[] =>
    this.#slots.get(`${command} ${outcome}`) ?? [];

  executed(observation: Observation): void {
    const { execution, index } = observation;
    const bytes = effectOf(observation);
    const checksum = crc32c(bytes);
    const place = `${execution.slot} ${index}`;
    const first = this.#effects.get(place);
    if (first === undefined) {
      this.#effects.set(place, { bytes, checksum });
      return this.#first(observation, bytes);
    }
    if (first.checksum === checksum) return;
    const [ours, theirs] = [readEffect(first.bytes), readEffect(bytes)];
    const differences = Object.keys(ours).map((part) => showDifference(part, ours[part], theirs[part]));
    const difference = differences.find((each) => each !== undefined) ?? "two runs lead to different states";
    this.#options.report("determinism", `${showExecution(execution)} is not deterministic: ${difference}; ${advice}`);
  }

  queried({ outcomes, ...query }: ObservedQuery): void {
    const asked = new ByteWriter();
    writePlainData(asked, query);
    const key = byteString(asked.view());
    const answers = this.#answers.get(key) ?? new Set();
    for (const outcome of outcomes) answers.add(byteString(outcome));
    this.#answers.set(key, answers);
    if (answers.size === 1) return;
    const { name, input } = query;
    const what = `the query ${showCall(name, input)} is not deterministic: it has two answers for the same state`;
    this.#options.report("determinism", `${what}; use only the state and the input`);
  }

  failed(message: string): void {
    this.#options.report("machine", message);
  }

  #first({ execution, timer, timers, command, outcome }: Observation, effect: Uint8Array): void {
    const { reached, first, report } = this.#options;
    reached.count(`machine-${execution.kind}`);
    this.timers = timers;
    if (command !== undefined && outcome !== undefined) {
      const key = `${crc32c(command)} ${crc32c(outcome)}`;
      this.#slots.set(key, [...(this.#slots.get(key) ?? []), execution.slot]);
    }
    if (timer !== undefined) this.#timerRan(timer, execution);
    try {
      first(readEffect(effect)["state"], execution);
    } catch (failure) {
      const why = failure instanceof Error ? failure.message : String(failure);
      report("invariant", `the invariant fails after ${showExecution(execution)}: ${why}`);
    }
  }

  #timerRan({ id, at }: Timer, execution: Execution): void {
    const { report } = this.#options;
    if (this.#ranTimers.has(id)) report("once", `${showExecution(execution)} runs twice`);
    if (execution.now < at) report("timers", `${showExecution(execution)} runs ${at - execution.now} ms early`);
    if (execution.error)
      report("timers", `${showExecution(execution)} throws, and is not repeated: ${execution.error}`);
    this.#ranTimers.add(id);
  }
}

function effectOf({ execution: { answer, error }, state, timers }: Observation): Uint8Array {
  const effect = new ByteWriter();
  writePlainData(effect, { answer, error: error && { ...error, message: error.message }, state, timers });
  return effect.copy();
}

function readEffect(bytes: Uint8Array): Record<string, unknown> {
  return Object(readPlainData(new ByteReader(bytes)));
}

function showExecution({ kind, name, input, version }: Execution): string {
  return kind === "command" || kind === "timer"
    ? `the ${kind} ${showCall(name, input)}`
    : `${name} of version ${version}`;
}
