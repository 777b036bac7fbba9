/** A set of entries of any size. V8's `Set` throws at 2^24 members, and counts deleted ones for a while. */
export class EntrySet implements Iterable<number> {
  readonly #sets = [new Set<number>()];
  readonly #maxPerSet: number;

  constructor(maxPerSet = 2 ** 22) {
    this.#maxPerSet = maxPerSet;
  }

  get size(): number {
    return this.#sets.reduce((sum, { size }) => sum + size, 0);
  }

  has(entry: number): boolean {
    return this.#sets.some((set) => set.has(entry));
  }

  add(entry: number): this {
    if (this.has(entry)) return this;
    const set = this.#sets.find(({ size }) => size < this.#maxPerSet);
    if (set === undefined) this.#sets.push(new Set([entry]));
    else set.add(entry);
    return this;
  }

  delete(entry: number): boolean {
    return this.#sets.some((set) => set.delete(entry));
  }

  *[Symbol.iterator](): Iterator<number> {
    for (const set of this.#sets) yield* set;
  }
}
