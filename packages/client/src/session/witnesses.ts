/** Collects answers of learners that may lie. An answer is accepted when enough learners have given the same one. */
import { sameValue } from "@synod/protocol/internal";

export class Witnesses {
  readonly #answers: number;
  /** The last answer of each node. */
  readonly #given = new Map<number, Uint8Array>();

  /** @param answers the number of equal answers that are needed */
  constructor(answers: number) {
    this.#answers = answers;
  }

  /**
   * Records the answer of a node's learner in place of its earlier one. Returns whether enough learners agree.
   */
  agree(node: number, answer: Uint8Array): boolean {
    this.#given.set(node, answer);
    let equal = 0;
    for (const given of this.#given.values()) if (sameValue(given, answer)) equal += 1;
    return equal >= this.#answers;
  }
}
