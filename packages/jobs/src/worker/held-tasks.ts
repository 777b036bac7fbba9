/** The tasks that a worker holds as far as it knows, and what the cluster has not heard about them yet. */
import type { Assignment, TakenTask, TaskNews } from "../tasks/work.ts";

export interface Held<Taken extends TakenTask> {
  readonly task: Taken;
  /** Aborts if the worker loses the task. */
  readonly lost: AbortController;
  /** The term of the lease that has last covered it. */
  term: number;
  readonly firstTerm: number;
}

/** This many ids and errors fit into one command, even with 6 bytes for each character. */
const maxNews = 400;

export class HeldTasks<Taken extends TakenTask> {
  /** That of the lease, from the last answer; 0 for a new lease. */
  term = 0;
  /** Those that run, or are about to. */
  readonly live = new Set<Held<Taken>>();
  /** Those whose outcome the cluster has not confirmed, beginning with the oldest. */
  readonly #ended = new Map<Held<Taken>, TaskNews>();
  /** Live tasks with a rate, of whose beginning the cluster has not heard. */
  readonly #begun = new Set<Held<Taken>>();
  /** Whether a live task may have another term than the lease. */
  #hasUncovered = false;

  get isEmpty(): boolean {
    return this.live.size + this.#ended.size === 0;
  }

  get hasNews(): boolean {
    return this.#ended.size + this.#begun.size > 0 || this.#hasUncovered;
  }

  get areCovered(): boolean {
    return !this.#hasUncovered;
  }

  add(task: Taken, term: number): Held<Taken> {
    const held = { task, term, firstTerm: term, lost: new AbortController() };
    if (this.live.size === 0) this.term = term;
    this.#hasUncovered ||= term !== this.term;
    this.live.add(held);
    return held;
  }

  begin(held: Held<Taken>): void {
    this.#begun.add(held);
  }

  end(held: Held<Taken>, ...outcome: ["completed" | "released"] | ["failed", error: string, isFinal: boolean]): void {
    this.#begun.delete(held);
    if (this.live.delete(held)) this.#ended.set(held, [held.task.id, held.task.hold, ...outcome]);
  }

  /** The next report moves the live tasks to a new lease. */
  uncover(): void {
    this.term = 0;
    this.#hasUncovered = this.live.size > 0;
  }

  /** What the next report says. If it is not whole, the worker must not take tasks, because its own may be among them. */
  nextNews(): { readonly news: ReadonlyMap<Held<Taken>, TaskNews>; readonly isWhole: boolean } {
    const news = new Map(this.#ended.entries().take(maxNews));
    for (const held of this.#hasUncovered ? this.live : []) {
      if (held.term === this.term) continue;
      if (news.size === maxNews) return { news, isWhole: false };
      news.set(held, [held.task.id, held.task.hold, "kept"]);
    }
    for (const held of this.#begun)
      if (news.size < maxNews && !news.has(held)) news.set(held, [held.task.id, held.task.hold, "begun"]);
    return { news, isWhole: this.#ended.size <= maxNews };
  }

  /** Takes the answer to these news, and returns the tasks that it has lost. */
  confirm(news: ReadonlyMap<Held<Taken>, TaskNews>, { term, gone }: Assignment<Taken>): Held<Taken>[] {
    const lost: Held<Taken>[] = [];
    for (const [held, [, hold, outcome]] of news) {
      const isGone = gone.includes(hold);
      if (outcome === "begun" || isGone) this.#begun.delete(held);
      if (outcome === "kept") held.term = term;
      if ((outcome === "kept" || outcome === "begun") && !isGone) continue;
      const wasHeld = this.#ended.delete(held) || this.live.delete(held);
      if (isGone && wasHeld) lost.push(held);
    }
    if (this.#hasUncovered || term !== this.term)
      this.#hasUncovered = this.live.values().some((each) => each.term !== term);
    this.term = term;
    return lost;
  }

  /** Returns all that it had. */
  clear(): Held<Taken>[] {
    const all = [...this.live, ...this.#ended.keys()];
    this.live.clear();
    this.#ended.clear();
    this.#begun.clear();
    this.#hasUncovered = false;
    return all;
  }
}
