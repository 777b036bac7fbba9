/** One defined machine on one replica: its state and timers, and the version of its code that runs them. */
import { isExhaustion, MachineError, messageOf, partBytes, partsOf, type PartsReader } from "@synod/replica/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { checkInput } from "../standard-schema.ts";
import { AnswerChecksums } from "./answer-checksums.ts";
import { outcomeKind } from "./calls.ts";
import { Change } from "./change.ts";
import type { CommandContext, MachineDefinition } from "./definition.ts";
import { describeError } from "./errors.ts";
import type { LogTime } from "./log-time.ts";
import { Timers, type Timer } from "./timers.ts";
import { readValue, ValueWriter, writeValue } from "../data/value-bytes.ts";

/** The limit for the waiting timers of one machine. */
export const maxTimers = 2_000_000;
/** The number of timers of one machine that run at once. The others run a moment later. */
const timersAtOnce = 5000;

/** What is replicated of a machine. */
export class MachineState {
  version: number;
  state: object;
  readonly timers = new Timers();
  lastTimer = 0;
  /** Not replicated. */
  readonly checksums = new AnswerChecksums();
  /** The snapshots that are being written. */
  readonly #writers = new Set<ValueWriter>();

  constructor(version: number, state: object) {
    this.version = version;
    this.state = state;
  }

  commit(change: Change): void {
    this.checksums.clear();
    change.commit((object) => this.#writers.forEach((writer) => writer.preserve(object)));
  }

  /** The present state in pieces, each after its length. Commands may run while they are read. */
  snapshot(): IterableIterator<Uint8Array> {
    const value = new ValueWriter([this.version, this.state, this.lastTimer, this.timers.all]);
    this.#writers.add(value);
    return partsOf(piecesOf(value), () => this.#writers.delete(value));
  }

  /** @throws DecodeError */
  static read(reader: PartsReader): MachineState {
    const piece = (): Uint8Array => reader.bytes("state of a machine");
    const read = readValue(new ByteReader(piece()), piece);
    const [version, state, lastTimer, timers] = Array.isArray(read) ? read : [];
    if (!Array.isArray(timers)) throw reader.error("state of a machine", "a version, a state and timers");
    const restored = new MachineState(version, state);
    restored.lastTimer = lastTimer;
    for (const timer of timers) restored.timers.add(timer);
    return restored;
  }
}

function* piecesOf(value: ValueWriter): Generator<Uint8Array, undefined> {
  const writer = new ByteWriter();
  for (let isComplete = false; !isComplete;) {
    writer.reserve(4);
    isComplete = value.write(writer, partBytes);
    writer.setU32(0, writer.length - 4);
    if (writer.length > 4) yield writer.take();
  }
  return undefined;
}

/** The state with which a version begins, and the change that must be committed for it. Throws what the user's code throws. */
export function firstState(
  { initial, migrate }: MachineDefinition,
  old: MachineState | undefined,
  change = new Change(),
): [object, Change] {
  const before = change.view(old?.state);
  return [change.asState(before === undefined ? initial() : migrate ? migrate(before as never) : before), change];
}

export interface TimerHost {
  /** Receives errors of the user's code that no caller gets. */
  readonly failed: (message: string) => void;
  /** For the simulator: a timer of a machine has run, with this outcome. */
  readonly timerRan?: (machine: string, timer: Timer, outcome: Uint8Array) => void;
}

export class RunningMachine {
  readonly #code: MachineDefinition;
  readonly #kept: MachineState;
  readonly #time: LogTime;

  constructor(code: MachineDefinition, kept: MachineState, time: LogTime) {
    this.#code = code;
    this.#kept = kept;
    this.#time = time;
  }

  get checksums(): AnswerChecksums {
    return this.#kept.checksums;
  }

  /** Runs a command, and writes its outcome. Returns what it has thrown, if anything. */
  command(name: string, input: unknown, reply: ByteWriter): { readonly thrown: unknown } | undefined {
    try {
      return this.#attempt(reply, () => this.#run(name, input, reply));
    } catch (failure) {
      throw isExhaustion(failure)
        ? new MachineError(this.#code.name, "apply", failure, `the command ${name}`)
        : failure;
    }
  }

  query(name: string, input: unknown, reply: ByteWriter): void {
    this.#attempt(reply, () => {
      const run = this.#find("query", this.#code.queries, name);
      writeAnswer(reply, run(new Change().view(this.#kept.state), this.#checked(name, input)));
    });
  }

  /** Runs the timers whose time has come. Returns whether there were any. */
  runTimers({ failed, timerRan }: TimerHost): boolean {
    const { timers, lastTimer } = this.#kept;
    let count = 0;
    let failure: string | undefined;
    let others = 0;
    // A timer that these commands set waits for the next time, so that a chain of timers cannot block the replica.
    for (
      let timer = timers.earliest;
      timer && timer.at <= this.#time.now && timer.id <= lastTimer;
      timer = timers.earliest
    ) {
      timers.remove(timer.id);
      const reply = new ByteWriter(16);
      const outcome = this.command(timer.command, readValue(new ByteReader(timer.input)), reply);
      timerRan?.(this.#code.name, timer, reply.view());
      if (outcome !== undefined && failure !== undefined) others += 1;
      else if (outcome !== undefined) failure = `${timer.command}: ${messageOf(outcome.thrown)}`;
      if (++count === timersAtOnce) break;
    }
    const more = others === 0 ? "" : `; ${others} more failed at the same time`;
    if (failure !== undefined)
      failed(`a timer of the machine ${this.#code.name} failed, and is not repeated: ${failure}${more}`);
    return count > 0;
  }

  #run(name: string, input: unknown, reply: ByteWriter): void {
    const kept = this.#kept;
    const change = new Change();
    const [added, cancelled]: [Timer[], number[]] = [[], []];
    const run = this.#find("command", this.#code.commands, name);
    const context = this.#context(added, cancelled);
    writeAnswer(reply, run(change.view(kept.state), this.#checked(name, input), context));
    kept.commit(change);
    kept.lastTimer += added.length;
    for (const timer of added) kept.timers.add(timer);
    for (const id of cancelled) kept.timers.remove(id);
  }

  #attempt(reply: ByteWriter, work: () => void): { readonly thrown: unknown } | undefined {
    const at = reply.length;
    try {
      work();
      return undefined;
    } catch (thrown) {
      if (isExhaustion(thrown)) throw thrown;
      reply.truncate(at);
      reply.u8(outcomeKind.error);
      writeValue(reply, describeError(thrown, this.#code.errors));
      return { thrown };
    }
  }

  #find(what: string, functions: object, name: string): (...parameters: unknown[]) => unknown {
    if (Object.hasOwn(functions, name)) return Reflect.get(functions, name).bind(functions);
    const { name: machine, version } = this.#code;
    throw new TypeError(`the cluster runs version ${version} of the machine ${machine}, which has no ${what} ${name}`);
  }

  #checked(name: string, input: unknown): unknown {
    const schema = Object.hasOwn(this.#code.inputs, name) ? this.#code.inputs[name] : undefined;
    return schema === undefined ? input : checkInput(schema, input, name);
  }

  #context(added: Timer[], cancelled: number[]): CommandContext {
    const { now, random } = this.#time;
    const { timers, lastTimer } = this.#kept;
    const set = (at: number, command: string, value: unknown): number => {
      if (timers.size + added.length >= maxTimers) {
        throw new RangeError(`the machine ${this.#code.name} has ${maxTimers} timers, which is the limit; cancel some`);
      }
      const input = new ByteWriter(64);
      writeValue(input, value);
      return lastTimer + added.push({ id: lastTimer + added.length + 1, at, command, input: input.copy() });
    };
    const after: CommandContext["after"] = (delayMs) => {
      if (!Number.isFinite(delayMs)) throw new RangeError(`after: expected milliseconds, got ${delayMs}`);
      const at = now + Math.max(0, delayMs);
      const names = Object.keys(this.#code.commands);
      return Object.fromEntries(names.map((name) => [name, (value: unknown) => set(at, name, value)]));
    };
    return { now, random, after, cancel: (id) => void cancelled.push(id) };
  }
}

function writeAnswer(reply: ByteWriter, answer: unknown): void {
  // The caller learns that a promise is no answer. Its own rejection must not end the thread.
  if (answer instanceof Promise) answer.catch(() => undefined);
  reply.u8(outcomeKind.answer);
  writeValue(reply, answer);
}
