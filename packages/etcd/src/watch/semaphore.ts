/** Limits how many watches do something at a time. The others wait in the order of their arrival. */
export class Semaphore {
  readonly #max: number;
  /** At most one for each watch. They wait in two stacks, because taking the first of a long list is slow. */
  readonly #arrived: (() => void)[] = [];
  #next: (() => void)[] = [];
  #running = 0;

  constructor(max: number) {
    this.#max = max;
  }

  get isIdle(): boolean {
    return this.#running === 0;
  }

  /** Resolves when the turn begins, with the function that ends it. That may be called again. */
  async begin(): Promise<() => void> {
    if (this.#running < this.#max) this.#running += 1;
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
