/** Hands items from fibers to one taker. Each fiber waits until its item is confirmed, which bounds their number. */
export class Outbox<Item> {
  readonly #unconfirmed: { readonly item: Item; readonly confirm: () => void }[] = [];
  #isFirstTaken = false;
  #changed = Promise.withResolvers<void>();
  #isClosed = false;

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get unconfirmed(): Item[] {
    return this.#unconfirmed.map(({ item }) => item);
  }

  put(item: Item, confirm: () => void): void {
    this.#unconfirmed.push({ item, confirm });
    this.#changed.resolve();
  }

  /** Confirms the item that was taken before. Resolves with undefined when it is closed and empty. */
  async take(): Promise<Item | undefined> {
    if (this.#isFirstTaken) this.#unconfirmed.shift()?.confirm();
    this.#isFirstTaken = false;
    if (this.#unconfirmed.length === 0 && !this.#isClosed) await (this.#changed = Promise.withResolvers()).promise;
    this.#isFirstTaken = this.#unconfirmed.length > 0;
    return this.#unconfirmed[0]?.item;
  }

  close(): void {
    this.#isClosed = true;
    this.#changed.resolve();
  }
}
