/** The timers of a machine: commands that run when the time in the log has reached theirs. */

export interface Timer {
  /** Timers with the same time run in the order of their ids. */
  readonly id: number;
  /** In milliseconds since 1970. */
  readonly at: number;
  readonly command: string;
  readonly input: Uint8Array;
}

export class Timers {
  readonly #byId = new Map<number, Timer>();
  /** A binary heap with the earliest timer first. It may still contain cancelled timers. */
  #heap: Timer[] = [];

  get size(): number {
    return this.#byId.size;
  }

  /** In the order of their ids. */
  get all(): readonly Timer[] {
    return [...this.#byId.values()];
  }

  get earliest(): Timer | undefined {
    while (this.#heap[0] !== undefined && !this.#byId.has(this.#heap[0].id)) this.#removeFirst();
    return this.#heap[0];
  }

  add(timer: Timer): void {
    this.#byId.set(timer.id, timer);
    const heap = this.#heap;
    let at = heap.length;
    for (let parent = heap[(at - 1) >> 1]; parent && inOrder(timer, parent) < 0; parent = heap[(at - 1) >> 1]) {
      heap[at] = parent;
      at = (at - 1) >> 1;
    }
    heap[at] = timer;
  }

  remove(id: number): void {
    this.#byId.delete(id);
    // A sorted list is a heap.
    if (this.#heap.length > 2 * this.#byId.size + 1024) this.#heap = this.all.toSorted(inOrder);
  }

  #removeFirst(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let at = 0;
    for (;;) {
      const left = heap[2 * at + 1];
      const right = heap[2 * at + 2];
      const child = left && right && inOrder(right, left) < 0 ? right : left;
      if (child === undefined || inOrder(last, child) < 0) break;
      heap[at] = child;
      at = 2 * at + (child === left ? 1 : 2);
    }
    heap[at] = last;
  }
}

function inOrder(one: Timer, other: Timer): number {
  return one.at - other.at || one.id - other.id;
}
