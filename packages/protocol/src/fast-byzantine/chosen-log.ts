/** The values that a learner has learned since its last snapshot, slot by slot without a gap. */
import { keptBytes } from "../kept-bytes.ts";
import type { Bounds } from "../limits.ts";
import type { Value } from "../value.ts";
import type { Chosen, Slot } from "./messages.ts";

export class ChosenLog {
  readonly #limits: Bounds;
  readonly #values = new Map<Slot, Value>();
  #trimmedThrough: Slot = 0;

  constructor(limits: Bounds) {
    this.#limits = limits;
  }

  /** The log has dropped all slots up to here, because a snapshot contains them. */
  get trimmedThrough(): Slot {
    return this.#trimmedThrough;
  }

  get size(): number {
    return this.#values.size;
  }

  get(slot: Slot): Value | undefined {
    return this.#values.get(slot);
  }

  keep(slot: Slot, value: Value): void {
    if (slot <= this.#trimmedThrough || this.#values.has(slot)) return;
    this.#values.set(slot, keptBytes(value));
  }

  forget(through: Slot): void {
    for (const slot of this.#values.keys()) if (slot <= through) this.#values.delete(slot);
    this.#trimmedThrough = Math.max(this.#trimmedThrough, through);
  }

  /** The values from slot `from` on, as many as fit into an answer. */
  answer(from: Slot): Chosen {
    const values: { readonly value: Value }[] = [];
    let sizeBytes = 0;
    for (let slot = from; sizeBytes < this.#limits.answerBytes && values.length < this.#limits.learnerSlots; slot++) {
      const value = this.#values.get(slot);
      if (value === undefined) break;
      sizeBytes += value.length;
      values.push({ value });
    }
    return { kind: "Chosen", from, values, trimmedThrough: this.#trimmedThrough };
  }
}
