interface Turn {
  readonly weight: number;
  readonly start: () => void;
}

/**
 * Limits the bytes of the requests that run at a time. The rest waits in the order of its arrival. Unlike the semaphore of
 * `async-mutex`, it forgets a waiter that gives up, so a client cannot fill it with cancelled requests.
 */
export class ByteQueue {
  readonly #max: number;
  /** At most one for each open request. */
  readonly #waiting = new Set<Turn>();
  /** It is kept between turns, because a new iterator would first pass all deleted entries. */
  #oldest: Iterator<Turn, undefined> | undefined;
  #runningWeight = 0;

  /** @param max turns start while the running ones weigh less than this */
  constructor(max: number) {
    this.#max = max;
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
