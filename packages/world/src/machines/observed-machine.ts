/** The store with a defined machine on one node. It reports each run of the user's code, with everything that it has led to. */
import {
  machineCallKind as callKind,
  readOutcome,
  readPlainData,
  StoreWithMachines,
  utf8Text,
} from "@synod/machines/internal";
import type { KeyValueMachine, MachineDefinition, Recent, Timer, TimeSource } from "@synod/machines/internal";

import { ByteReader, ByteWriter } from "@synod/wire";

/** One step of a machine in the log. */
export interface Execution {
  readonly kind: "initial" | "migrate" | "command" | "timer";
  /** The name of the command, or `initial` or `migrate`. */
  readonly name: string;
  readonly input: unknown;
  /** What the command has returned or thrown. */
  readonly answer?: unknown;
  readonly error?: Error;
  /** The time in the log, which the command got as `now`. */
  readonly now: number;
  /** The version of the machine after this step. */
  readonly version: number;
  readonly slot: number;
}

/** An execution on one node. */
export interface Observation {
  readonly node: number;
  /** Its position in the slot, from 0. */
  readonly index: number;
  readonly execution: Execution;
  readonly timer?: Timer;
  /** The bytes of a client's command, and of its outcome. */
  readonly command?: Uint8Array;
  readonly outcome?: Uint8Array;
  /** The replica's own objects, which later executions change. */
  readonly state: object;
  readonly timers: readonly Timer[];
}

/** A query on one node. */
export interface ObservedQuery {
  readonly name: string;
  readonly input: unknown;
  readonly version: number;
  readonly state: object;
  /** The bytes of its answer or error, for each time that it ran. */
  readonly outcomes: readonly Uint8Array[];
}

export interface Observer {
  executed(observation: Observation): void;
  queried(query: ObservedQuery): void;
  /** An error of the user's code that no caller gets. */
  failed(message: string): void;
}

/** The slot and the checksum before the answer of a query. */
const answerHeadBytes = 12;

type Step = Pick<Execution, "kind" | "name" | "input"> & Pick<Observation, "timer" | "command" | "outcome">;

export class ObservedMachine extends StoreWithMachines {
  readonly #node: number;
  readonly #code: readonly MachineDefinition[];
  readonly #observer: Observer;
  #place = { slot: 0, index: 0 };

  constructor(
    node: number,
    store: KeyValueMachine,
    code: readonly MachineDefinition[],
    time: TimeSource,
    observer: Observer,
  ) {
    super(store, code, {
      ...time,
      failed: (message) => observer.failed(message),
      // The simulator sets the clocks wrong on purpose.
      clocksDiffer: () => undefined,
      timerRan: (machine, timer, outcome) => {
        const input = readPlainData(new ByteReader(timer.input));
        this.#observe(machine, { kind: "timer", name: timer.command, input, timer, outcome });
      },
    });
    this.#node = node;
    this.#code = code;
    this.#observer = observer;
  }

  override apply(reader: ByteReader, reply: ByteWriter, slot = 0): void {
    if (slot !== this.#place.slot) this.#place = { slot, index: 0 };
    const command = reader.source.subarray(reader.offset, reader.endOffset);
    const [at, migrations] = [reply.length, this.migrations];
    super.apply(reader, reply, slot);
    const call = new ByteReader(command);
    const kind = call.u8("kind");
    if (kind === callKind.activate) {
      const name = this.migrations > migrations ? "migrate" : "initial";
      this.#observe(call.text("machine"), { kind: name, name, input: undefined });
    } else if (kind === callKind.command) {
      const [machine, name, input] = [call.text("machine"), utf8Text(call.text("name")), readPlainData(call)];
      this.#observe(machine, { kind: "command", name, input, command, outcome: reply.view(at) });
    }
  }

  /** Only one replica runs a query, and the next one may find another state. So it runs the query twice. */
  override query(reader: ByteReader, reply: ByteWriter, recent?: Recent): void {
    const query = reader.source.subarray(reader.offset, reader.endOffset);
    const at = reply.length;
    super.query(reader, reply, recent);
    if (query[0] !== callKind.query) return;
    const again = new ByteWriter(64);
    super.query(new ByteReader(query), again, recent);
    const call = new ByteReader(query, 1);
    const kept = this.contents.states.get(call.text("machine"));
    const name = utf8Text(call.text("name"));
    call.skip(13, "long poll");
    const input = readPlainData(call);
    if (kept === undefined) return;
    const outcomes = [reply.view(at + answerHeadBytes), again.view(answerHeadBytes)];
    this.#observer.queried({ name, input, version: kept.version, state: kept.state, outcomes });
  }

  #observe(machine: string, { kind, name, input, ...bytes }: Step): void {
    const { now, states } = this.contents;
    const kept = states.get(machine);
    if (kept === undefined) return;
    const { version, state, timers } = kept;
    const errors = this.#code.find((each) => each.name === machine)?.errors;
    const outcome = bytes.outcome && readOutcome(new ByteReader(bytes.outcome), errors);
    const execution = { kind, name, input, ...outcome, now, version, slot: this.#place.slot };
    const index = this.#place.index++;
    this.#observer.executed({ node: this.#node, index, execution, ...bytes, state, timers: timers.all });
  }
}
