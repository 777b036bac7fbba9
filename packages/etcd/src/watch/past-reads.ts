/**
 * Limits how many watches begin to read earlier changes at a time. One full socket makes all its watches do so, and they would overload
 * the client of the store, which also serves all other calls.
 */
const maxReads = 32;

export class PastReads {
  /** At most one for each watch. They wait in two stacks, because taking the first of a long list is slow. */
  readonly #arrived: (() => void)[] = [];
  #next: (() => void)[] = [];
  #running = 0;

  /** Resolves when a read may begin, with the function that ends it. That may be called again. */
  async begin(): Promise<() => void> {
    if (this.#running < maxReads) this.#running += 1;
    else await new Promise<void>((resolve) => this.#arrived.push(resolve));
    let isRunning = true;
    return () => {
      if (isRunning) this.#passOn();
      isRunning = false;
    };
  }

  #passOn(): void {
    if (this.#next.length === 0) this.#next = this.#arrived.splice(0).reverse();
    const next = this.#next.pop();
    if (next === undefined) this.#running -= 1;
    else next();
  }
}
