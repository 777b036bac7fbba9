interface Turn {
  readonly weight: number;
  readonly start: () => void;
}

/** Limits how much work runs at a time. The rest waits in the order of its arrival. */
export class Semaphore {
  readonly #max: number;
  /** At most one for each watch or request. */
  readonly #waiting = new Set<Turn>();
  /** It is kept between turns, because a new iterator would first pass all deleted entries. */
  #oldest: Iterator<Turn, undefined> | undefined;
  #runningWeight = 0;

  /** @param max turns start while the running ones weigh less than this */
  constructor(max: number) {
    this.#max = max;
  }

  get isIdle(): boolean {
    return this.#runningWeight === 0;
  }

  /** Calls `start` when the turn begins, possibly at once. Returns the function that ends the turn or the wait. That may be called again. */
  acquire(weight: number, start: () => void): () => void {
    const turn = { weight, start };
    let hasEnded = false;
    this.#waiting.add(turn);
    this.#admit();
    return () => {
      if (hasEnded) return;
      hasEnded = true;
      // An iterator that does not advance keeps each earlier table of the set in memory.
      if (this.#waiting.delete(turn)) this.#oldest = undefined;
      else this.#runningWeight -= weight;
      this.#admit();
    };
  }

  /** Resolves when a turn of weight 1 begins, with the function that ends it. */
  async begin(): Promise<() => void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const end = this.acquire(1, resolve);
    await promise;
    return end;
  }

  #admit(): void {
    while (this.#runningWeight < this.#max) {
      const turn = (this.#oldest ??= this.#waiting.values()).next().value;
      if (turn === undefined) return void (this.#oldest = undefined);
      this.#waiting.delete(turn);
      this.#runningWeight += turn.weight;
      turn.start();
    }
  }
}
