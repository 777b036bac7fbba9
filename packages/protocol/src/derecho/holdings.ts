/** The values that a member holds after its last snapshot, without a gap. */
import type { Bounds } from "../limits.ts";
import type { Chosen, Slot } from "../log-messages.ts";
import type { Value } from "../value.ts";
import type { Held } from "./messages.ts";

/**
 * The log is full when it contains the number of values of this many answers, because each value needs memory in
 * addition to its bytes.
 */
const answersOfLog = 16;

export class Holdings {
  readonly #limits: Bounds;
  /** The memory that a value needs in addition to its bytes: 128 bytes with the default limits. */
  readonly placeBytes: number;
  readonly #values = new Map<Slot, Value>();
  #trimmedThrough: Slot = 0;
  #through: Slot = 0;
  /** Bytes of the stored values. */
  sizeBytes = 0;

  constructor(limits: Bounds) {
    this.#limits = limits;
    this.placeBytes = limits.logBytes / (answersOfLog * limits.answerValues);
  }

  /** All slots up to here have been dropped, because a snapshot contains them. */
  get trimmedThrough(): Slot {
    return this.#trimmedThrough;
  }

  /** Every slot up to here is stored, or was. */
  get through(): Slot {
    return this.#through;
  }

  valueOf(slot: Slot): Value | undefined {
    return this.#values.get(slot);
  }

  /**
   * The number of delivered slots that a member lacks if it has everything up to `held`; Infinity when only a snapshot
   * still contains them.
   */
  lackedBy(held: Slot, delivered: Slot): number {
    return held < this.#trimmedThrough ? Infinity : delivered - held;
  }

  /** Stores the value of the next slot. */
  append(value: Value): void {
    this.#through += 1;
    this.#values.set(this.#through, value);
    this.sizeBytes += this.placeBytes + value.length;
  }

  /** Drops all slots above this one. */
  cut(through: Slot): void {
    for (let slot = this.#through; slot > through; slot--) this.#drop(slot);
    this.#through = Math.max(this.#trimmedThrough, Math.min(this.#through, through));
  }

  /** Begins again after a slot, because a snapshot contains everything up to there. */
  restart(after: Slot): void {
    this.#values.clear();
    this.sizeBytes = 0;
    this.#trimmedThrough = after;
    this.#through = after;
  }

  /** Drops all slots up to here, because a snapshot contains them. */
  forget(through: Slot): void {
    if (through >= this.#through) return this.restart(Math.max(through, this.#trimmedThrough));
    for (let slot = this.#trimmedThrough + 1; slot <= through; slot++) this.#drop(slot);
    this.#trimmedThrough = Math.max(this.#trimmedThrough, through);
  }

  /**
   * Restores a log entry. Later entries replace earlier ones. If there is a gap, the slots before it are dropped: the
   * member had lost its snapshot and started from nothing.
   */
  restore({ from, values }: Held): void {
    const isAnew = values.length > 0 && from <= this.#trimmedThrough;
    if (isAnew || from > this.#through + 1) this.restart(from - 1);
    else this.cut(from - 1);
    for (const { value } of values) this.append(value);
  }

  /** The values from one slot to another, as many as fit into an answer. */
  page(from: Slot, through: Slot): Chosen {
    const { answerBytes, answerValues } = this.#limits;
    const values: { readonly value: Value }[] = [];
    let sizeBytes = 0;
    for (let slot = from; slot <= through && sizeBytes < answerBytes && values.length < answerValues; slot++) {
      const value = this.#values.get(slot);
      if (value === undefined) break;
      sizeBytes += value.length;
      values.push({ value });
    }
    return { kind: "Chosen", from, values, trimmedThrough: this.#trimmedThrough };
  }

  /**
   * The values from a slot on, as log entries. There may be several entries, because a log record has a maximum size,
   * and many messages may have waited for one slot.
   */
  *entriesFrom(slot: Slot): Generator<Held> {
    for (let from = slot; from <= this.#through;) {
      const { values } = this.page(from, this.#through);
      yield { kind: "Held", from, values };
      from += values.length;
    }
  }

  #drop(slot: Slot): void {
    const value = this.#values.get(slot);
    if (value === undefined) return;
    this.sizeBytes -= this.placeBytes + value.length;
    this.#values.delete(slot);
  }
}
