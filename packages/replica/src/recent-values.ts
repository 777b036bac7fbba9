/** What a query knows about the last slot, and what it tells the replica. */
import type { Value } from "@synod/protocol/internal";
import { ByteReader, DecodeError } from "@synod/wire/internal";
import { DueCommands } from "./due-commands.ts";
import { EntryHeader, entryEnd } from "./entries.ts";
import type { Recent, StateMachine } from "./machine.ts";
import { ReadSlice } from "./read-slice.ts";
import { wholeName } from "./waiting-reads.ts";

const nothing = new Uint8Array(0);

/** A read examines about this many keys or changes, which takes some milliseconds. */
const examinedAtOnce = 20_000;

export class RecentValues implements Recent {
  readonly #touches: StateMachine["touches"];
  /** The positions of the commands in the last slot that were not run, for example those of a request that was chosen twice. */
  #notRun: readonly number[] = [];
  #last = 0;
  knownThrough: number | undefined;
  #awaited: string[] = [];
  /** How many more keys or changes this read may examine. */
  budget = 0;
  readonly #slice: ReadSlice;
  readonly #entry = new ByteReader(nothing);
  readonly #header = new EntryHeader();
  readonly #command = new ByteReader(nothing);

  /** @param touches reports which parts a command writes; without it no read can wait for a write */
  constructor(touches: StateMachine["touches"], slice = new ReadSlice()) {
    this.#slice = slice;
    this.#touches = touches;
  }

  get slot(): number {
    return this.#last;
  }

  /** The parts of the state for which the query waits, one for each call of `wait`. */
  get awaited(): readonly string[] {
    return this.#awaited;
  }

  /** The commands that may become due, with their times on this replica. */
  readonly due = new DueCommands();

  ageMs(name: string): number {
    return this.due.ageMs(name);
  }

  /** A read begins. See `Recent` for `knownThrough`. */
  begin(knownThrough: number | undefined): void {
    this.knownThrough = knownThrough;
    this.#awaited = [];
    // A read that has waited examines little, and a repeated query would lose `knownThrough`.
    this.budget = knownThrough === undefined ? examinedAtOnce : Infinity;
  }

  spend(examined: number): void {
    this.budget -= examined;
  }

  isLate(): boolean {
    return this.#slice.isOver;
  }

  /** If the slice is over, the remaining queries of this read are not run, unless it has waited. */
  endIfLate(): void {
    if (this.knownThrough === undefined && this.isLate()) this.budget = 0;
  }

  /** The state is now that of this slot. */
  reach(slot: number, notRun: readonly number[] = []): void {
    this.#last = slot;
    this.#notRun = notRun;
  }

  wait(part: string, isWhole = false): void {
    this.#awaited.push(isWhole ? part + wholeName : part);
  }

  /** The parts of the state that the commands of the last slot may have written; undefined for all of it. */
  visitWrites(value: Value, take: (part: string | undefined, index: number) => void): void {
    const touches = this.#touches;
    if (touches === undefined) return;
    this.#visitCommands(value, (index, command) => {
      touches(command, (part, writes) => {
        if (writes) take(part, index);
      });
    });
  }

  /** The commands that were run in the last slot. */
  #visitCommands(value: Value, take: (index: number, command: ByteReader) => void): void {
    const entry = this.#entry;
    const header = this.#header;
    const command = this.#command;
    const notRun = this.#notRun.length > 0 ? new Set(this.#notRun) : undefined;
    let index = 0;
    for (let at = 0; at < value.length;) {
      const end = entryEnd(entry, value, at);
      if (end === undefined) return;
      at = end;
      if (!isRead(() => header.read(entry)) || (header.kind !== "request" && header.kind !== "due")) continue;
      entry.reset(value, header.commandsStart, header.commandsEnd);
      for (let count = 0; count < header.count; count++) {
        const length = entry.u32("command length");
        const start = entry.offset;
        entry.skip(length, "command");
        command.resetWithin(entry, start, start + length);
        // Invalid commands were refused and have changed nothing.
        if (notRun?.has(index) !== true) isRead(() => take(index, command));
        index += 1;
      }
    }
  }
}

function isRead(read: () => void): boolean {
  try {
    read();
    return true;
  } catch (failure) {
    if (!(failure instanceof DecodeError)) throw failure;
    return false;
  }
}
