/** The timers of a machine are part of its data. This finds the earliest one. */

export interface Timer {
  /** In milliseconds since 1970. */
  readonly at: number;
  readonly command: string;
  readonly input: unknown;
}

export interface Timers {
  /** The highest id so far. Timers with the same time run in the order of their ids. */
  last: number;
  readonly byId: Map<number, Timer>;
}

export interface DueTime {
  readonly id: number;
  readonly at: number;
}

export class TimerHeap {
  readonly #timers: Timers;
  /** A binary heap with the earliest first. It may still contain timers that have run or were cancelled. */
  #heap: DueTime[] = [];
  /** Later ids are not in the heap yet. */
  #last = 0;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  get earliest(): DueTime | undefined {
    const { last, byId } = this.#timers;
    // A sorted list is a heap.
    if (this.#heap.length + last - this.#last > 2 * byId.size + 1024) {
      this.#heap = Array.from(byId, ([id, { at }]) => ({ id, at })).sort(inOrder);
      this.#last = last;
    }
    while (this.#last < last) {
      const timer = byId.get(++this.#last);
      if (timer !== undefined) this.#add({ id: this.#last, at: timer.at });
    }
    while (this.#heap[0] !== undefined && !byId.has(this.#heap[0].id)) this.#removeFirst();
    return this.#heap[0];
  }

  #add(time: DueTime): void {
    const heap = this.#heap;
    let at = heap.length;
    for (let parent = heap[(at - 1) >> 1]; parent && inOrder(time, parent) < 0; parent = heap[(at - 1) >> 1]) {
      heap[at] = parent;
      at = (at - 1) >> 1;
    }
    heap[at] = time;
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

function inOrder(one: DueTime, other: DueTime): number {
  return one.at - other.at || one.id - other.id;
}
