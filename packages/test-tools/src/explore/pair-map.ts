/**
 * A map from two whole numbers to one, for the tables that a search looks up millions of times.
 */

/** What `get` returns for an unknown pair. */
export const unknown = -1;

export class PairMap {
  /** First, second and value of each place. */
  #places = new Int32Array(3 * 64).fill(unknown);
  #size = 0;

  /** Both numbers are 0 or greater. */
  get(first: number, second: number): number {
    return this.#places[this.#placeOf(first, second) + 2] ?? unknown;
  }

  set(first: number, second: number, value: number): void {
    const place = this.#placeOf(first, second);
    if (this.#places[place] === unknown) this.#size += 1;
    this.#places[place] = first;
    this.#places[place + 1] = second;
    this.#places[place + 2] = value;
    if (6 * this.#size > this.#places.length) this.#grow();
  }

  /** The index of a pair, or the index at which it would be added. */
  #placeOf(first: number, second: number): number {
    const places = this.#places;
    const mask = places.length / 3 - 1;
    let index = (Math.imul(first, 0x9e3779b1) ^ Math.imul(second + 1, 0x85ebca6b)) >>> 0;
    index = (index ^ (index >>> 15)) & mask;
    while (places[3 * index] !== unknown && (places[3 * index] !== first || places[3 * index + 1] !== second)) {
      index = (index + 1) & mask;
    }
    return 3 * index;
  }

  #grow(): void {
    const old = this.#places;
    this.#places = new Int32Array(2 * old.length).fill(unknown);
    for (let place = 0; place < old.length; place += 3) {
      if (old[place] !== unknown)
        this.#places.set(old.subarray(place, place + 3), this.#placeOf(old[place] ?? 0, old[place + 1] ?? 0));
    }
  }
}
