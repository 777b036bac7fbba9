/** The most recently applied values, up to a limit in bytes. Queries use them to report changes. */
import { keptBytes, type Value } from "@synod/protocol/internal";
import { ByteReader, DecodeError, isShared, referredBytes } from "@synod/wire/internal";
import { DueCommands } from "./due-commands.ts";
import { EntryHeader, entryEnd } from "./entries.ts";
import type { Recent, StateMachine, VisitCommand } from "./machine.ts";
import { ReadSlice } from "./read-slice.ts";
import { wholeName } from "./waiting-reads.ts";

const recentBytes = 8 * 1024 * 1024;
/**
 * The number of bytes that one read examines, because other work waits meanwhile. After that it examines one slot for
 * each of its queries.
 */
const visitedBytes = 1024 * 1024;
/** A value counts for this many bytes in addition to its own, so that the number of values is limited, too. */
const placeBytes = 128;
const nothing = new Uint8Array(0);

/** A read examines about this many keys or changes, which takes some milliseconds. */
const examinedAtOnce = 20_000;

export class RecentValues implements Recent {
  readonly #mostBytes: number;
  readonly #touches: StateMachine["touches"];
  #values = new ValueQueue(1);
  /**
   * For each slot, the positions of commands that were not run, for example those of a request that was chosen twice.
   */
  readonly #notRun = new Map<number, ReadonlySet<number>>();
  #sizeBytes = 0;
  #last = 0;
  knownThrough: number | undefined;
  #awaited: string[] = [];
  /** The bytes that this read has examined. */
  #visitedBytes = 0;
  /** How many more keys or changes this read may examine. */
  budget = 0;
  readonly #slice: ReadSlice;
  readonly #entry = new ByteReader(nothing);
  readonly #header = new EntryHeader();
  readonly #command = new ByteReader(nothing);

  /**
   * @param touches reports which parts a command writes; without it nothing is remembered, because no read can wait for
   *   a write
   */
  constructor(touches: StateMachine["touches"], slice = new ReadSlice()) {
    this.#slice = slice;
    this.#touches = touches;
    this.#mostBytes = touches === undefined ? 0 : recentBytes;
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
    this.#visitedBytes = 0;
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

  /** @param notRun the places of the commands in the value that were not run */
  add(slot: number, value: Value, notRun: readonly number[]): void {
    this.#last = slot;
    if (this.#mostBytes === 0) return;
    if (notRun.length > 0) this.#notRun.set(slot, new Set(notRun));
    this.#values.push(value);
    this.#sizeBytes += placeBytes + value.length;
    while (this.#sizeBytes > this.#mostBytes) {
      const oldest = this.#values.first;
      this.#sizeBytes -= placeBytes + this.#values.shift();
      if (this.#notRun.size > 0) this.#notRun.delete(oldest);
    }
  }

  /** A snapshot has replaced the state. */
  restart(slot: number): void {
    this.#values = new ValueQueue(slot + 1);
    this.#notRun.clear();
    this.#sizeBytes = 0;
    this.#last = slot;
  }

  visit(from: number, take: VisitCommand): number | undefined {
    let next = Math.max(from, (this.knownThrough ?? 0) + 1);
    if (next <= this.#last && !this.#values.has(next)) return undefined;
    for (; next <= this.#last; next++) {
      const value = this.#values.at(next) ?? nothing;
      const slot = next;
      this.#visitCommands(slot, value, (index, command) => take(slot, index, command));
      this.#visitedBytes += placeBytes + value.length;
      if (this.#visitedBytes >= visitedBytes) return next + 1;
    }
    return next;
  }

  wait(part: string, isWhole = false): void {
    this.#awaited.push(isWhole ? part + wholeName : part);
  }

  /** The parts of the state that the commands chosen in a slot may have written; undefined for all of it. */
  visitWrites(slot: number, value: Value, take: (part: string | undefined, index: number) => void): void {
    const touches = this.#touches;
    if (touches === undefined) return;
    this.#visitCommands(slot, value, (index, command) => {
      touches(command, (part, writes) => {
        if (writes) take(part, index);
      });
    });
  }

  /** The commands that were run in a slot. */
  #visitCommands(slot: number, value: Value, take: (index: number, command: ByteReader) => void): void {
    const [entry, header, command] = [this.#entry, this.#header, this.#command];
    const notRun = this.#notRun.get(slot);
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

/** Values of at least this size are referred to instead of copied. */
const aloneBytes = 4096;
const bufferBytes = 64 * 1024;

/** A long value, or several short ones. */
interface Run {
  readonly bytes: Uint8Array;
  readonly firstSlot: number;
  /** Where each of the values ends. */
  readonly ends: number[];
}

/**
 * The values of consecutive slots. Short values are copied into common buffers, and need no object each: tens of thousands of
 * such objects would outlive several garbage collections, and each collection would copy them.
 */
class ValueQueue {
  /** The slot of the oldest value, and the slot of the next one to be added. */
  first: number;
  next: number;
  /** The runs from `#oldest` on contain the values. */
  #runs: (Run | undefined)[] = [];
  #oldest = 0;
  /** The free part of the last buffer, which short values continue to use after a long one. */
  #free: Uint8Array = new Uint8Array(0);
  /** The last run, if it accepts short values. */
  #open: Run | undefined;

  constructor(first: number) {
    this.first = first;
    this.next = first;
  }

  push(value: Value): void {
    const firstSlot = this.next;
    this.next += 1;
    // Values in memory that threads share lie one after the other, and are forgotten together.
    const isReferred = value.length >= referredBytes && isShared(value);
    if (isReferred || value.length >= aloneBytes) {
      this.#close();
      this.#runs.push({ bytes: isReferred ? value : keptBytes(value), firstSlot, ends: [value.length] });
      return;
    }
    let run = this.#open;
    let at = run?.ends.at(-1) ?? 0;
    if (run === undefined || at + value.length > run.bytes.length) {
      this.#close();
      if (value.length > this.#free.length) this.#free = new Uint8Array(bufferBytes);
      run = this.#open = { bytes: this.#free, firstSlot, ends: [] };
      this.#runs.push(run);
      at = 0;
    }
    run.bytes.set(value, at);
    run.ends.push(at + value.length);
  }

  /** Removes the oldest value, and returns its size. */
  shift(): number {
    const run = this.#runs[this.#oldest];
    if (run === undefined) throw new RangeError("the queue has no values");
    const index = this.first - run.firstSlot;
    this.first += 1;
    if (index === run.ends.length - 1) this.#dropOldest();
    return (run.ends[index] ?? 0) - startOf(run, index);
  }

  has(slot: number): boolean {
    return slot >= this.first && slot < this.next;
  }

  /** The value of a slot; undefined if it was removed or not added yet. */
  at(slot: number): Value | undefined {
    if (!this.has(slot)) return undefined;
    let [low, high] = [this.#oldest, this.#runs.length - 1];
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if ((this.#runs[middle]?.firstSlot ?? 0) <= slot) low = middle;
      else high = middle - 1;
    }
    const run = this.#runs[low];
    return run?.bytes.subarray(startOf(run, slot - run.firstSlot), run.ends[slot - run.firstSlot]);
  }

  #close(): void {
    if (this.#open !== undefined) this.#free = this.#open.bytes.subarray(this.#open.ends.at(-1));
    this.#open = undefined;
  }

  #dropOldest(): void {
    if (this.#runs[this.#oldest] === this.#open) this.#close();
    this.#runs[this.#oldest] = undefined;
    this.#oldest += 1;
    if (2 * this.#oldest < this.#runs.length) return;
    this.#runs = this.#runs.slice(this.#oldest);
    this.#oldest = 0;
  }
}

function startOf({ ends }: Run, index: number): number {
  return index === 0 ? 0 : (ends[index - 1] ?? 0);
}
