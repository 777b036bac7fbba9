/** The batches of an executor that are not chosen yet, and the answers that wait for them. */
import type { Address } from "@synod/protocol";
import { encodeDue } from "@synod/replica/internal";
import { endOfList } from "../batches/items.ts";
import { encodePart, type BatchPart } from "../batches/machine-data.ts";

/** A batch is cut into parts of this size, so that each fits into a slot, and commands of the store come in between. */
const defaultPartBytes = 256 * 1024;
/** Parts of at most this size together are under way. */
const windowBytes = 2 * 1024 * 1024;
/** Without progress, batches are proposed again after this time. */
const minRepeatMs = 500;
/** The time doubles up to this limit. */
const maxRepeatMs = 8000;
const overloadedMs = 40;

export interface BatchesOptions {
  readonly epoch: number;
  readonly from: Address;
  readonly propose: (entry: Uint8Array) => void;
  readonly nowMs: () => number;
  readonly partBytes: number | undefined;
}

export class Batches {
  readonly #options: BatchesOptions;
  #batches: { readonly bytes: Uint8Array; readonly lastPart: number; readonly waiting: (() => void)[] }[] = [];
  #parts: BatchPart[] = [];
  /** How many of these parts are under way. */
  #proposed = 0;
  #lastPart = 0;
  /** The most parts under way. As in TCP, an overload halves it, and it grows by one for each round without one. */
  #window = Infinity;
  /** Whether a part that is under way may have been dropped for lack of room. */
  #isOverloaded = false;
  #repeatMs = minRepeatMs;
  repeatsAtMs = Infinity;

  constructor(options: BatchesOptions) {
    this.#options = options;
  }

  get epoch(): number {
    return this.#options.epoch;
  }

  /** What the executor has, and the replica lacks. */
  get unchosen(): readonly Uint8Array[] {
    return this.#batches.map(({ bytes }) => bytes);
  }

  /** Whether a further batch would have to wait. */
  get isFull(): boolean {
    return this.#proposed < this.#parts.length;
  }

  add(bytes: Uint8Array): void {
    const { partBytes = defaultPartBytes } = this.#options;
    for (let at = 0; at < bytes.length; at += partBytes) {
      const number = ++this.#lastPart;
      const isLast = at + partBytes >= bytes.length;
      this.#parts.push({ epoch: this.epoch, number, isLast, bytes: bytes.subarray(at, at + partBytes) });
    }
    this.#batches.push({ bytes, lastPart: this.#lastPart, waiting: [] });
    this.#propose();
  }

  /** Calls back as soon as all present batches are chosen; never if they are not. */
  whenChosen(then: () => void): void {
    const last = this.#batches.at(-1);
    if (last === undefined) then();
    else last.waiting.push(then);
  }

  /** Calls back when the replica has all that is chosen now, which an empty batch proves. */
  readonly whenCurrent = (then: () => void): void => {
    this.add(endOfList);
    this.whenChosen(then);
  };

  /** The replica has applied the parts up to this one. */
  applied(part: number): void {
    const count = part - (this.#lastPart - this.#parts.length);
    if (count <= 0) return;
    this.#parts.splice(0, count);
    this.#proposed = Math.max(0, this.#proposed - count);
    this.#window += count / this.#window;
    this.#repeatMs = minRepeatMs;
    // The parts before a dropped one are still applied.
    if (!this.#isOverloaded || this.#proposed === 0) {
      this.#isOverloaded = false;
      this.repeatsAtMs = Infinity;
    }
    while (this.#batches[0] !== undefined && this.#batches[0].lastPart <= part) {
      for (const then of this.#batches.shift()?.waiting ?? []) then();
    }
    this.#propose();
  }

  /** The leader's queue had no room for a part, so the replicas will refuse the later ones. */
  overloaded(): void {
    if (this.#proposed === 0 || this.#isOverloaded) return;
    this.#isOverloaded = true;
    this.#window = Math.ceil(this.#proposed / 2);
    this.repeatsAtMs = Math.min(this.repeatsAtMs, this.#options.nowMs() + overloadedMs);
  }

  repeatIfDue(): void {
    if (this.#options.nowMs() < this.repeatsAtMs) return;
    this.#proposed = 0;
    this.#repeatMs = Math.min(2 * this.#repeatMs, maxRepeatMs);
    this.repeatsAtMs = Infinity;
    this.#isOverloaded = false;
    this.#propose();
  }

  #propose(): void {
    const { from, propose, nowMs } = this.#options;
    let sizeBytes = 0;
    for (const [index, part] of this.#parts.entries()) {
      if ((sizeBytes += part.bytes.length + 1024) > windowBytes || index >= this.#window) break;
      if (index < this.#proposed) continue;
      propose(encodeDue(from, [(command) => encodePart(command, part)]));
      this.#proposed += 1;
    }
    if (this.#proposed > 0) this.repeatsAtMs = Math.min(this.repeatsAtMs, nowMs() + this.#repeatMs);
  }
}
