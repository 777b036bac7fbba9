const noSets: readonly Set<number>[] = [];

/** A set of entries of any size. V8's `Set` throws at 2^24 members, and counts deleted ones for a while. */
export class EntrySet implements Iterable<number> {
  /** Most leases have one key, and a `Set` would take more memory than the rest of the lease. */
  #one: number | undefined;
  #sets = noSets;
  readonly #maxPerSet: number;

  constructor(maxPerSet = 2 ** 22) {
    this.#maxPerSet = maxPerSet;
  }

  get size(): number {
    return this.#sets.reduce((sum, { size }) => sum + size, this.#one === undefined ? 0 : 1);
  }

  has(entry: number): boolean {
    return entry === this.#one || this.#sets.some((set) => set.has(entry));
  }

  add(entry: number): this {
    if (this.has(entry)) return this;
    const set = this.#sets.find(({ size }) => size < this.#maxPerSet);
    if (this.#one === undefined) this.#one = entry;
    else if (set === undefined) this.#sets = [...this.#sets, new Set([entry])];
    else set.add(entry);
    return this;
  }

  delete(entry: number): boolean {
    if (entry !== this.#one) return this.#sets.some((set) => set.delete(entry));
    this.#one = undefined;
    return true;
  }

  *[Symbol.iterator](): Iterator<number> {
    if (this.#one !== undefined) yield this.#one;
    for (const set of this.#sets) yield* set;
  }
}
