/** Wraps a state machine, and reports the applied commands and their answers to the checkers. */
import { RefusalError, type Recent, type StateMachine } from "@synod/replica";
import { isExhaustion, unnamedWrites, unnamedWritesOf, type RanRequest } from "@synod/replica/internal";
import { StorageError } from "@synod/storage";
import { ByteReader, byteString, crc32c, DecodeError, type ByteWriter } from "@synod/wire/internal";
import type { Report } from "../base/violation.ts";

/** Stands for the answer to a refused command. It is not a valid checksum. */
export const refusedAnswer = -1;

/** A checksum of commands in their order. */
export class CommandSum {
  count = 0;
  #checksum = 0;

  add(command: Uint8Array): void {
    this.count += 1;
    this.#checksum = crc32c(command, 0, command.length, this.#checksum);
  }

  equals(other: CommandSum): boolean {
    return this.count === other.count && this.#checksum === other.#checksum;
  }
}

/** The commands applied in one slot. */
export interface AppliedSlot {
  readonly commands: CommandSum;
  /** Checksums of the answers, in the order of the commands. */
  readonly answers: readonly number[];
  /** The first bytes of each answer, for messages; empty for a refused command. */
  readonly beginnings: readonly Uint8Array[];
  /** The size of the longest reply to one request. */
  readonly replyBytes: number;
}

/** How many bytes of an answer are remembered for messages. */
const shownBytes = 80;

/** The consequences of an error that a machine throws. */
const consequences = {
  apply: "the replica halts at this command; make apply use less, or refuse such commands",
  snapshot: "the replica stops, and its log grows without end",
  restore: "the replica cannot start again from its snapshot",
};

export class WatchedMachine implements StateMachine {
  readonly name: string;
  readonly touches: StateMachine["touches"];
  readonly due: StateMachine["due"];
  readonly #machine: StateMachine;
  readonly #command = new ByteReader(new Uint8Array(0));
  #commands = new CommandSum();
  #answers: number[] = [];
  #beginnings: Uint8Array[] = [];
  #replyBytes = 0;
  /** The queries that have run since the state was last replaced. */
  readonly #asked = new Set<string>();
  readonly #report: Report | undefined;

  constructor(machine: StateMachine, report?: Report) {
    this.#report = report;
    this.name = machine.name;
    this.touches = machine.touches;
    this.due = machine.due;
    this.#machine = machine;
  }

  get format(): string | undefined {
    return this.#machine.format;
  }

  /** The driver looks for the rows here. */
  get rows(): unknown {
    return "rows" in this.#machine ? this.#machine.rows : undefined;
  }

  get migrations(): number {
    return this.#machine.migrations ?? 0;
  }

  takeReplies(): readonly RanRequest[] {
    return this.#machine.takeReplies?.() ?? [];
  }

  [unnamedWrites](slot: number): Iterable<string> | undefined {
    return unnamedWritesOf(this.#machine, slot);
  }

  /** The slots applied since the last call. */
  takeApplied(): AppliedSlot {
    const applied = {
      commands: this.#commands,
      answers: this.#answers,
      beginnings: this.#beginnings,
      replyBytes: this.#replyBytes,
    };
    this.#commands = new CommandSum();
    this.#answers = [];
    this.#beginnings = [];
    this.#replyBytes = 0;
    return applied;
  }

  apply(command: ByteReader, reply: ByteWriter, slot?: number): void {
    const start = command.offset;
    const bytes = command.raw(command.remaining, "command");
    this.#commands.add(bytes);
    this.#command.reset(bytes);
    const at = reply.length;
    try {
      this.#machine.apply(this.#command, reply, slot);
    } catch (failure) {
      if (isExhaustion(failure)) throw this.#thrown("apply", failure);
      this.#answers.push(refusedAnswer);
      this.#beginnings.push(new Uint8Array(0));
      if (!(failure instanceof DecodeError) || failure instanceof RefusalError) throw failure;
      // The offset is converted to one in the replica's own input.
      throw new DecodeError(failure.field, start + failure.offset, failure.expected);
    }
    const answer = reply.view(at);
    this.#answers.push(crc32c(answer));
    this.#beginnings.push(answer.slice(0, shownBytes));
    this.#replyBytes = Math.max(this.#replyBytes, reply.length);
  }

  query(query: ByteReader, reply: ByteWriter, recent?: Recent): void {
    const bytes = byteString(query.source, query.offset, query.endOffset);
    if (recent?.knownThrough !== undefined && !this.#asked.has(bytes)) {
      this.#report?.(
        "watches",
        "a long poll is told that it has missed nothing, although a snapshot has replaced the state",
      );
    }
    this.#asked.add(bytes);
    this.#machine.query(query, reply, recent);
  }

  snapshot(): Iterable<Uint8Array> {
    return this.#attempt("snapshot", () => this.#machine.snapshot());
  }

  restore(parts: Iterable<Uint8Array>): void {
    this.#attempt("restore", () => this.#machine.restore(parts));
    this.#asked.clear();
  }

  #attempt<Result>(method: keyof typeof consequences, act: () => Result): Result {
    try {
      return act();
    } catch (failure) {
      // The parts of a snapshot are read while the machine restores them, so it passes on the errors of the disk.
      throw failure instanceof DecodeError || failure instanceof StorageError ? failure : this.#thrown(method, failure);
    }
  }

  #thrown(method: keyof typeof consequences, failure: unknown): Error {
    const what = failure instanceof Error ? `${failure.name}: ${failure.message}` : String(failure);
    const machine = `the state machine ${JSON.stringify(this.name)}`;
    return new Error(`${method} of ${machine} throws ${what}: ${consequences[method]}`, { cause: failure });
  }
}
