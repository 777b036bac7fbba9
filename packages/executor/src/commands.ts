/** Runs commands, and gives them their context. */
import type { CommandContext, ContextTools, MachineDefinition, NamedMachine, Need } from "@synod/machines/internal";
import { RefusalError } from "@synod/replica/internal";
import { copyOf } from "@synod/values/internal";
import type { Clock } from "./clock.ts";
import { callFunction, checkedInput } from "./functions.ts";
import type { Machines, Running } from "./machines.ts";
import type { Quota } from "./quota.ts";
import { TableCall } from "./tables/table-call.ts";
import type { Timers } from "./timers.ts";
import { Transaction } from "./transaction.ts";

const hasReturned = "the command has returned, so its context cannot be used any more; commands are synchronous";

export class Commands {
  /** What the last command has added to the rows for work that was accepted, such as a signal. No limit refuses that. */
  grantedBytes = 0;
  readonly #machines: Machines;
  readonly #clock: Clock;
  readonly #quota: Quota;
  readonly #random: () => number;
  /** That of the command that runs. */
  #transaction: Transaction | undefined;
  /** The tables of other machines that it has opened. */
  readonly #opened: TableCall[] = [];
  #now = 0;
  /** A call of a machine whose code this node lacks. A command must not go on as if that machine had refused it. */
  #refusal: RefusalError | undefined;
  readonly #contexts = new WeakMap<Running, CommandContext>();
  /** What the built-in machines add to every context. */
  readonly #added: Partial<CommandContext> = {};

  constructor(machines: Machines, clock: Clock, quota: Quota, random: () => number) {
    this.#machines = machines;
    this.#clock = clock;
    this.#quota = quota;
    this.#random = random;
    const tools: ContextTools = {
      // The type of the answer follows from the definition.
      call: (other, command, input) => this.#call(other, command, input, copyOf) as never,
      newId: () => this.#newId(),
    };
    for (const each of machines.builtIn.values()) Object.assign(this.#added, each.context?.(tools));
  }

  /** Runs a command in a transaction that the caller commits. Returns its answer, or throws its error. */
  run(transaction: Transaction, running: Running, name: string, input: unknown): unknown {
    this.#now = this.#clock.read();
    this.#refusal = undefined;
    this.grantedBytes = 0;
    try {
      const answer = this.#within(transaction, running, name, input);
      this.#requireNoRefusal();
      return answer;
    } finally {
      for (const call of this.#opened.splice(0)) call.isOpen = false;
    }
  }

  #requireNoRefusal(): void {
    if (this.#refusal !== undefined) throw this.#refusal;
  }

  #within(transaction: Transaction, running: Running, name: string, input: unknown): unknown {
    const outer = this.#transaction;
    this.#transaction = transaction;
    try {
      const { code, data, tables } = running;
      const objects = transaction.stateOf(data);
      const context = this.#contextOf(running);
      if (tables.size === 0) return callFunction(code, "command", name, [objects, input, context]);
      return new TableCall(tables, true).run(objects, (state) =>
        callFunction(code, "command", name, [state, input, context]),
      );
    } catch (failure) {
      transaction.abandon();
      throw failure;
    } finally {
      this.#transaction = outer;
    }
  }

  get #present(): Transaction {
    if (this.#transaction !== undefined) return this.#transaction;
    throw new TypeError(hasReturned);
  }

  #contextOf(running: Running): CommandContext {
    const known = this.#contexts.get(running);
    if (known?.now === this.#now) return known;
    const context = known === undefined ? this.#newContext(running) : { ...known, now: this.#now };
    this.#contexts.set(running, context);
    return context;
  }

  #newContext(running: Running): CommandContext {
    const context = {
      now: this.#now,
      random: this.#random,
      after: (delayMs: number) => {
        if (!Number.isFinite(delayMs)) throw new RangeError(`after: expected milliseconds, got ${delayMs}`);
        return byCommand(running.code, (name, input) => this.#setTimer(running, delayMs, name, input));
      },
      cancel: (id: number) => this.#timersOf(running).delete(id),
      machine: (other: MachineDefinition) => {
        if (typeof other?.commands !== "object") throw new TypeError("machine: expected the result of defineMachine");
        return byCommand(other, (name, input) => this.#call(other, name, input, copyOf));
      },
      ...this.#added,
      ...(this.#machines.builtIn.has(running.code.name) && {
        machineByName: this.#machineByName,
        areRowsFull: () => this.#quota.areRowsFull,
        withinReserve: <Result>(work: () => Result) => this.#quota.withinReserve(work),
        tablesOf: this.#tablesOf,
      }),
    };
    // The types of the functions follow from the definitions.
    return context as unknown as CommandContext;
  }

  readonly #machineByName = ({ machine, version }: Need): NamedMachine => {
    const running = this.#require(machine, version);
    return {
      errors: running.code.errors,
      call: (command, input, copy) => this.#call(running.code, command, input, copy),
      setTimer: (command, input) => this.#setTimer(running, 0, command, input),
    };
  };

  readonly #tablesOf = ({ name, version }: MachineDefinition): object => {
    const call = new TableCall(this.#require(name, version).tables, true);
    this.#opened.push(call);
    return call.state;
  };

  /** Machines share no objects, so the input and the answer are copies. */
  #call<Answer>(
    { name: machine, version }: MachineDefinition,
    name: string,
    input: unknown,
    copy: (answer: unknown) => Answer,
  ): Answer {
    const outer = this.#present;
    const inner = new Transaction(outer);
    const running = this.#require(machine, version);
    const { rows, builtIn } = this.#machines;
    const beforeBytes = rows.sizeBytes;
    return rows.atomically(() => {
      const answer = copy(this.#within(inner, running, name, copyOf(input)));
      inner.commitTo(outer);
      if (builtIn.get(machine)?.newWork.has(name) === false) this.grantedBytes += rows.sizeBytes - beforeBytes;
      return answer;
    });
  }

  #require(machine: string, version: number): Running {
    try {
      return this.#machines.require({ machine, version });
    } catch (failure) {
      if (failure instanceof RefusalError) this.#refusal = failure;
      throw failure;
    }
  }

  #setTimer(running: Running, delayMs: number, command: string, value: unknown): number {
    const input = copyOf(value);
    checkedInput(running.code, command, input);
    return this.#timersOf(running).add({ at: this.#now + Math.max(0, delayMs), command, input });
  }

  #timersOf({ data }: Running): Timers {
    if (this.#transaction === undefined) throw new TypeError(hasReturned);
    return data.timers;
  }

  /** It begins with the time, so that new rows lie together on the disk. */
  #newId(): string {
    const parts = [this.#now, Math.floor(this.#random() * 2 ** 53), Math.floor(this.#random() * 2 ** 26)];
    return parts.map((part) => part.toString(36)).join("-");
  }
}

function byCommand({ commands }: MachineDefinition, call: (name: string, input: unknown) => unknown): object {
  const functions: Record<string, (input: unknown) => unknown> = {};
  for (const name of Object.keys(commands)) functions[name] = (input) => call(name, input);
  return functions;
}
