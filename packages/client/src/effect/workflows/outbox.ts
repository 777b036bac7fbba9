/** Hands items from fibers to one taker. Each fiber waits until its item is confirmed, which bounds their number. */
export class Outbox<Item> {
  readonly #waiting: { readonly item: Item; readonly confirm: () => void }[] = [];
  #confirmLast: (() => void) | undefined;
  #changed = Promise.withResolvers<void>();
  #isClosed = false;

  put(item: Item, confirm: () => void): void {
    this.#waiting.push({ item, confirm });
    this.#changed.resolve();
  }

  /** Confirms the item that was taken before. Resolves with undefined when it is closed and empty. */
  async take(): Promise<Item | undefined> {
    this.#confirmLast?.();
    if (this.#waiting.length === 0 && !this.#isClosed) await (this.#changed = Promise.withResolvers()).promise;
    const next = this.#waiting.shift();
    this.#confirmLast = next?.confirm;
    return next?.item;
  }

  close(): void {
    this.#isClosed = true;
    this.#changed.resolve();
  }
}
