/** The judge of a user's machine. It never runs a command again, because that may use anything outside the state. */
import { readClock, invocationKind, type TablesCopy } from "@synod/executor/internal";
import { readCallName, readOutcome, type MachineDefinition } from "@synod/machines/internal";
import { messageOf, RefusalError } from "@synod/replica/internal";
import { readValue as readPlainData, writeExact as writePlainData } from "@synod/values/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import type { Tally } from "../base/tally.ts";
import type { Report } from "../base/violation.ts";
import type { ChosenBatch, Judge } from "./executions.ts";
import type { MachineValues } from "./loaded.ts";
import { showCall } from "./show.ts";
import type { CodeRun } from "./simulated-executor.ts";

/** One invocation of a machine that has taken effect. */
export interface Execution {
  readonly kind: "initial" | "migrate" | "command" | "timer";
  /** The name of the command, or `initial` or `migrate`. */
  readonly name: string;
  readonly input: unknown;
  /** What the command has returned or thrown. */
  readonly answer?: unknown;
  readonly error?: Error;
  /** What the command got as `now`. */
  readonly now: number;
  /** The version of the machine after this invocation. */
  readonly version: number;
  readonly slot: number;
}

export interface InvariantOptions {
  readonly machine: MachineDefinition;
  /** Its data after the batches before the present one. */
  readonly roots: () => MachineValues | undefined;
  readonly report: Report;
  readonly reached: Tally;
  /** Gets a copy of the state after each execution, and may throw. */
  readonly check: (state: unknown, execution: Execution) => void;
}

export class Invariant implements Judge {
  readonly #options: InvariantOptions;
  readonly #ranTimers = new Set<number>();
  #state: unknown;
  /** Those that belong to the state, and those after the latest invocation of any machine. */
  #tables: TablesCopy | undefined;
  #latestTables: TablesCopy | undefined;
  #version = 0;

  constructor(options: InvariantOptions) {
    this.#options = options;
  }

  chosen(batch: ChosenBatch): void {
    const { machine, roots, report } = this.#options;
    this.#state = roots()?.[0];
    this.#tables = this.#latestTables;
    for (const run of batch.runs) {
      const { invocation: [kind, , id = 0] = [], code, end } = run;
      if (end !== undefined && "error" in end && end.error instanceof RefusalError)
        return report("machine", `${end.error.message}; here, add it to the option machines of testMachine`);
      if (kind === invocationKind.command) this.#command(run, batch);
      else if (code?.name !== machine.name) {
        if (end !== undefined && "state" in end) this.#latestTables = run.tables?.get(machine.name);
      } else if (kind === invocationKind.begin) this.#begin(code, run, batch);
      else this.#timer(id, run, batch);
    }
  }

  #begin({ name: machine, version }: MachineDefinition, run: CodeRun, { items, slot, baseOf }: ChosenBatch): void {
    const state = baseOf(machine);
    const time = items.findLast(({ kind }) => kind === "time");
    if (state === undefined || time === undefined) return;
    const name = this.#state === undefined ? "initial" : "migrate";
    this.#take(state, run);
    this.#version = version;
    this.#check({ kind: name, name, input: undefined, now: readClock(time.body), version, slot });
  }

  #command(run: CodeRun, { calls, items, slot }: ChosenBatch): void {
    const { bytes, reply } = calls.find((each) => each.run === run) ?? {};
    const time = items.findLast(({ kind }) => kind === "time");
    if (bytes === undefined || reply === undefined || time === undefined) return;
    const call = new ByteReader(bytes, 1);
    const { name } = readCallName(call);
    const input = readPlainData(call);
    const outcome = readOutcome(new ByteReader(reply), this.#options.machine.errors);
    if ("answer" in outcome && run.end !== undefined && "state" in run.end) this.#take(run.end.state, run);
    const now = run.call?.now ?? readClock(time.body);
    const end = "error" in outcome ? { error: asError(outcome.error) } : outcome;
    this.#check({ kind: "command", name, input, ...end, now, version: this.#version, slot });
  }

  /** The executor itself reports a timer that fails. */
  #timer(id: number, run: CodeRun, { slot }: ChosenBatch): void {
    const { call, end } = run;
    const { roots, report } = this.#options;
    if (call === undefined || end === undefined || "error" in end) return;
    const execution = { kind: "timer", ...call, answer: end.answer, version: this.#version, slot } as const;
    const earlyMs = (roots()?.[1].byId.get(id)?.at ?? 0) - call.now;
    if (this.#ranTimers.has(id)) report("once", `${show(execution)} runs twice`);
    if (earlyMs > 0) report("timers", `${show(execution)} runs ${earlyMs} ms early`);
    this.#ranTimers.add(id);
    this.#take(end.state, run);
    this.#check(execution);
  }

  #take(state: unknown, { tables }: CodeRun): void {
    this.#state = state;
    this.#tables = this.#latestTables = tables?.get(this.#options.machine.name);
  }

  #check(execution: Execution): void {
    const { machine, reached, report, check } = this.#options;
    reached.count(`machine-${execution.kind}`);
    try {
      const state = copyOf(this.#state);
      const tables = execution.version === machine.version ? this.#tables?.(machine) : undefined;
      check(tables === undefined ? state : Object.assign(Object(state), tables), execution);
    } catch (failure) {
      report("invariant", `the invariant fails after ${show(execution)}: ${messageOf(failure)}`);
    }
  }
}

/** @throws TypeError if it is not plain data */
export function copyOf(value: unknown): unknown {
  const bytes = new ByteWriter();
  writePlainData(bytes, value);
  return readPlainData(new ByteReader(bytes.view()));
}

function show({ kind, name, input, version }: Execution): string {
  return kind === "command" || kind === "timer"
    ? `the ${kind} ${showCall(name, input)}`
    : `${name} of version ${version}`;
}

/** A command may throw anything. */
function asError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(messageOf(thrown), { cause: thrown });
}
