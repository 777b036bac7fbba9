/**
 * The machines of releases up to format 5, where every replica ran every command. This folder only replays their logs, up to the command
 * that converts the state. Nothing in it may change: those logs contain checksums of states and replies.
 *
 *     snapshot    time integer | seed 2 u32 | count u32 | (name text | pieces) for each machine
 */
import { isExhaustion, MachineError, partsOf, RefusalError, utf8Text, type PartsReader } from "@synod/replica/internal";
import { readValue } from "@synod/values/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { backupSection } from "../sections/backup-state.ts";
import { allSections, Sections } from "../sections/sections.ts";
import { revisionTimes, type TimeMark } from "../sections/revision-times.ts";
import { Change } from "./change.ts";
import type { EarlierCode, EarlierCodeOf } from "./earlier-code.ts";
import { EarlierTime } from "./earlier-time.ts";
import { Journals } from "./journals/journals.ts";
import { queues } from "./jobs/queues.ts";
import { schedules } from "./jobs/schedules.ts";
import { MachineState, RunningMachine } from "./running-machine.ts";

/** The sections were machines. The slot was part of the input of a report. */
const builtIn: readonly EarlierCode[] = [
  queues,
  schedules,
  ...allSections.filter((each) => each !== backupSection).map((each) => ({ ...each, version: 1 })),
  {
    ...backupSection,
    version: 1,
    commands: { report: (state: never, input: never) => backupSection.commands.report(state, input, input) },
  },
];

export class EarlierMachines {
  /** Only the commands, timers and activations of a machine of the user need it. */
  codeOf: EarlierCodeOf | undefined;
  #time = new EarlierTime();
  readonly #states = new Map<string, MachineState>();

  get nowMs(): number {
    return this.#time.now;
  }

  get hasMachines(): boolean {
    return this.#states.size > 0;
  }

  /** Only for reading. */
  get sections(): Sections {
    return new Sections((name) => this.#states.get(name)?.state);
  }

  /** Returns the mark, if the command has made one. */
  command(command: ByteReader, reply: ByteWriter, slot: number): TimeMark | undefined {
    command.u8("kind");
    const machine = command.text("machine");
    const name = utf8Text(command.text("name"));
    const state = this.#states.get(machine);
    if (state === undefined) throw new RefusalError(`the cluster does not run the machine ${machine}`);
    const running = this.#running(machine, state);
    const sent = readValue(command);
    command.end("input");
    const input = machine === backupSection.name ? { ...Object(sent), slot } : sent;
    return running.command(name, input, reply) && machine === revisionTimes.name ? (input as TimeMark) : undefined;
  }

  activate(command: ByteReader, storeVersion: number): void {
    command.u8("kind");
    const name = command.text("machine");
    const running = command.u32("running");
    const version = command.u32("version");
    const old = this.#states.get(name);
    if (storeVersion < 2 || running !== (old?.version ?? 0)) throw new RefusalError("it is not due");
    const { initial, migrate } = this.#find(name, version);
    try {
      const change = new Change();
      const before = change.view(old?.state);
      const state = change.asState(
        before === undefined
          ? initial()
          : migrate
            ? migrate(before as never, undefined as never, undefined as never)
            : before,
      );
      const kept = old ?? new MachineState(version, state);
      kept.commit(change);
      this.#states.set(name, Object.assign(kept, { version, state }));
    } catch (failure) {
      // After any other failure, the cluster has continued with the version before.
      if (isExhaustion(failure)) throw new MachineError(name, "apply", failure, old ? "migrate" : "initial");
    }
  }

  /** @param seed the rest of the command */
  passTime(atMs: number, seed: ByteReader, storeVersion: number): void {
    if (!this.hasMachines && storeVersion < 3) throw new RefusalError("no machine needs the time");
    this.#time.advance(atMs, seed.integer("seed"));
    for (const [name, state] of this.#states) {
      if ((state.timers.earliest?.at ?? Infinity) <= this.nowMs) this.#running(name, state).runTimers();
    }
  }

  /** The same state in today's form. It shares nothing with this one, of which a snapshot may still be written. */
  convert(): { nowMs: number; readonly sections: Sections; readonly machines: Journals } {
    const journals = new Journals();
    for (const [name, { version, state, lastTimer, timers }] of this.#kept) {
      const byId = new Map(
        timers.all.map(({ id, at, command, input }) => [id, { at, command, input: readValue(new ByteReader(input)) }]),
      );
      journals.adopt(name, version, [state, { last: lastTimer, byId }], this.nowMs);
    }
    return { nowMs: this.nowMs, sections: Sections.read(this.sections.bytes()), machines: journals };
  }

  snapshot(): IterableIterator<Uint8Array> {
    const start = new ByteWriter();
    this.#time.write(start);
    start.u32(this.#states.size);
    const machines = Array.from(this.#states, ([name, state]) => ({ name, pieces: state.snapshot() }));
    function* parts(): Generator<Uint8Array, undefined> {
      yield start.take();
      for (const { name, pieces } of machines) {
        start.text(name);
        yield start.take();
        yield* pieces;
      }
      return undefined;
    }
    return partsOf(parts(), () => machines.forEach(({ pieces }) => pieces.return?.()));
  }

  /** @throws DecodeError */
  static read(reader: PartsReader): EarlierMachines {
    const machines = new EarlierMachines();
    machines.#time = EarlierTime.read(reader);
    for (let left = reader.u32("count of machines"); left > 0; left--) {
      machines.#states.set(reader.text("name of a machine"), MachineState.read(reader));
    }
    return machines;
  }

  /** The machines that the conversion keeps as machines. */
  get #kept(): readonly (readonly [string, MachineState])[] {
    return [...this.#states].filter(([name, { state }]) => {
      if (name === queues.name) return (state as ReturnType<typeof queues.initial>).jobs > 0;
      if (name === schedules.name) return (state as ReturnType<typeof schedules.initial>).size > 0;
      return allSections.every((section) => section.name !== name);
    });
  }

  #running(name: string, state: MachineState): RunningMachine {
    return new RunningMachine(this.#find(name, state.version), state, this.#time);
  }

  #find(name: string, version: number): EarlierCode {
    let code = builtIn.find((each) => each.name === name) ?? this.codeOf?.(name);
    while (code !== undefined && code.version !== version) code = code.previous;
    if (code !== undefined) return code;
    throw new MachineError(name, "code", `the log of an earlier release has commands for its version ${version}`);
  }
}
