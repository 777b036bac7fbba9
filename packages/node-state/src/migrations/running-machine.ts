/** One defined machine on one replica: its state and timers, and the version of its code that runs them. */
import { checkInput } from "@synod/machines/internal";
import { isExhaustion, MachineError, partBytes, partsOf, type PartsReader } from "@synod/replica/internal";
import { readValue, ValueWriter, writeValue } from "@synod/values/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { Change } from "./change.ts";
import type { CommandContext, EarlierCode } from "./earlier-code.ts";
import type { EarlierTime } from "./earlier-time.ts";
import { describeError } from "./errors.ts";
import { Timers, type Timer } from "./timers.ts";

const outcomeKind = { answer: 0, error: 1 } as const;
/** The limit for the waiting timers of one machine. */
const maxTimers = 2_000_000;
/** The number of timers of one machine that run at once. The others run a moment later. */
const timersAtOnce = 5000;

/** What is replicated of a machine. */
export class MachineState {
  version: number;
  state: object;
  readonly timers = new Timers();
  lastTimer = 0;
  /** The snapshots that are being written. */
  readonly #writers = new Set<ValueWriter>();

  constructor(version: number, state: object) {
    this.version = version;
    this.state = state;
  }

  commit(change: Change): void {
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

export class RunningMachine {
  readonly #code: EarlierCode;
  readonly #kept: MachineState;
  readonly #time: EarlierTime;

  constructor(code: EarlierCode, kept: MachineState, time: EarlierTime) {
    this.#code = code;
    this.#kept = kept;
    this.#time = time;
  }

  /** Runs a command, and writes its outcome. Returns whether it has succeeded. */
  command(name: string, input: unknown, reply: ByteWriter): boolean {
    const at = reply.length;
    try {
      this.#run(name, input, reply);
      return true;
    } catch (thrown) {
      if (isExhaustion(thrown)) throw new MachineError(this.#code.name, "apply", thrown, `the command ${name}`);
      reply.truncate(at);
      reply.u8(outcomeKind.error);
      writeValue(reply, describeError(thrown, this.#code.errors ?? {}));
      return false;
    }
  }

  /** Runs the timers whose time has come. A timer that these commands set waits for the next time. */
  runTimers(): void {
    const { timers, lastTimer } = this.#kept;
    for (let left = timersAtOnce; left > 0; left--) {
      const timer = timers.earliest;
      if (timer === undefined || timer.at > this.#time.now || timer.id > lastTimer) return;
      timers.remove(timer.id);
      this.command(timer.command, readValue(new ByteReader(timer.input)), new ByteWriter(16));
    }
  }

  #run(name: string, input: unknown, reply: ByteWriter): void {
    const kept = this.#kept;
    const change = new Change();
    const added: Timer[] = [];
    const cancelled: number[] = [];
    const run = this.#find(name);
    const context = this.#context(added, cancelled);
    writeAnswer(reply, run(change.view(kept.state), this.#checked(name, input), context));
    kept.commit(change);
    kept.lastTimer += added.length;
    for (const timer of added) kept.timers.add(timer);
    for (const id of cancelled) kept.timers.remove(id);
  }

  #find(name: string): (...parameters: unknown[]) => unknown {
    const { name: machine, version, commands } = this.#code;
    if (Object.hasOwn(commands, name)) return Reflect.get(commands, name).bind(commands);
    throw new TypeError(`the cluster runs version ${version} of the machine ${machine}, which has no command ${name}`);
  }

  #checked(name: string, input: unknown): unknown {
    const { inputs = {} } = this.#code;
    const schema = Object.hasOwn(inputs, name) ? inputs[name] : undefined;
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
