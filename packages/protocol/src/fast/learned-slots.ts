/**
 * The values that a learner reports to the acceptor of its own node. For each slot, it reports whether the acceptor has
 * voted for the chosen value, and otherwise the value. It keeps them until a vote of the acceptor shows that its log
 * contains them. Other nodes may be unable to report them, because other learners may not have received enough votes.
 */
import { limits } from "../limits.ts";
import type { Slot } from "../log-messages.ts";
import type { Learned, LearnedValue } from "./messages.ts";

/** The values learned for slots from `from` on, as many as fit into an answer. The acceptor asks for the rest. */
export function learnedFrom(from: Slot, known: Iterable<LearnedValue>): Learned {
  const values: LearnedValue[] = [];
  let sizeBytes = 0;
  for (const each of known) {
    if (sizeBytes >= limits.answerBytes) break;
    sizeBytes += each.value.length;
    values.push(each);
  }
  return { kind: "Learned", from, values };
}

export class LearnedSlots {
  readonly #mostSlots: number;
  /** The values of the slots up to `#last`, without a gap. */
  #values: LearnedValue[] = [];
  #last: Slot = 0;
  /** The number of values at the end that have not been sent yet. */
  #untold = 0;

  /** @param mostSlots the number of slots that are kept; the acceptor must get older ones from other nodes */
  constructor(mostSlots: number) {
    this.#mostSlots = mostSlots;
  }

  add(slot: Slot, value: LearnedValue): void {
    if (slot !== this.#last + 1) {
      this.#values = [];
      this.#untold = 0;
    }
    this.#last = slot;
    this.#values.push(value);
    this.#untold += 1;
    if (this.#values.length > this.#mostSlots) this.#values.shift();
  }

  /** The values that have not been sent yet, as many as fit into a message; undefined when there are none. */
  takeUntold(): Learned | undefined {
    this.#untold = Math.min(this.#untold, this.#values.length);
    if (this.#untold === 0) return undefined;
    const message = this.from(this.#last - this.#untold + 1);
    this.#untold -= message?.values.length ?? 0;
    return message;
  }

  /** Whether the value of a slot is still stored. */
  has(slot: Slot): boolean {
    return slot > this.#last - this.#values.length && slot <= this.#last;
  }

  /** The stored values from a slot on, as many as fit into a message; undefined when that slot is not stored. */
  from(slot: Slot): Learned | undefined {
    if (!this.has(slot)) return undefined;
    const first = this.#last - this.#values.length + 1;
    return learnedFrom(slot, this.#values.slice(slot - first));
  }

  /** The acceptor has all slots up to here on disk, so they are dropped. */
  isKnown(through: Slot): void {
    const first = this.#last - this.#values.length + 1;
    if (through >= first) this.#values.splice(0, through - first + 1);
    this.#untold = Math.min(this.#untold, this.#values.length);
  }
}
