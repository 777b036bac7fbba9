/**
 * Counts the places that hold each shared object of a state, so that an object counts as freed only when it loses the last one.
 * It is an estimate, like the size of the state, and each base corrects both.
 */
export class Holders {
  readonly #further = new WeakMap<object, number>();

  /** The places besides the first. */
  furtherOf(object: object): number {
    return Math.max(0, this.#further.get(object) ?? 0);
  }

  readonly add = (object: object, count = 1): void => {
    const sum = (this.#further.get(object) ?? 0) + count;
    if (sum === 0) this.#further.delete(object);
    else this.#further.set(object, sum);
  };
}
