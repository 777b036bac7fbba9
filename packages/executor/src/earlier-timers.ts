/**
 * Earlier releases kept the timers of a machine among its objects, as a second root. They move into rows, some in each turn. That root
 * never changes, and is dropped at the end. Meanwhile commands run, but the timers of this machine wait.
 *
 *     "m"                the highest id that has moved, in decimal digits
 *     "c" | timer's id   marks a timer that was cancelled before it has moved
 */
import { copyOf } from "@synod/values/internal";
import type { Rows } from "./rows.ts";
import type { Catalog } from "./tables/catalog.ts";
import { Timers, type Timer } from "./timers.ts";

export interface TimersRoot {
  readonly last: number;
  readonly byId: ReadonlyMap<number, Timer>;
}

const sliceTimers = 2000;
const sliceBytes = 512 * 1024;

export class EarlierTimers extends Timers {
  readonly #root: TimersRoot;
  /** Those that have not moved, beginning with the highest. */
  #ids: number[] | undefined;

  constructor(rows: Rows, machine: string, root: TimersRoot) {
    super(rows, machine);
    this.#root = root;
  }

  get haveMoved(): boolean {
    return this.exists && this.#moved >= this.#root.last;
  }

  /** Called in each turn in charge, before its commands. */
  move(catalog: Catalog): void {
    const { rows } = this;
    const { last, byId } = this.#root;
    this.create(catalog, last, byId.size);
    let moved = this.#moved;
    const ids = (this.#ids ??= [...byId.keys()].filter((id) => id > moved).sort((one, other) => other - one));
    const endBytes = rows.dirtyBytes + sliceBytes;
    for (let left = catalog.passRows ?? sliceTimers; left > 0 && rows.dirtyBytes < endBytes; left--) {
      moved = ids.pop() ?? last;
      const timer = this.#unmoved(moved);
      if (timer === undefined) rows.set(this.#markOf(moved), undefined);
      else this.write(moved, timer);
      if (moved === last) break;
    }
    rows.set(`${this.start}m`, String(moved));
  }

  override *all(): Generator<readonly [id: number, timer: Timer], undefined> {
    yield* super.all();
    for (const id of this.#root.byId.keys()) {
      const timer = this.#unmoved(id);
      // A schema may change what it checks.
      if (timer !== undefined) yield [id, { ...timer, input: copyOf(timer.input) }];
    }
    return undefined;
  }

  override nextMs(): number {
    return Infinity;
  }

  protected override erase(id: number): boolean {
    if (this.#unmoved(id) === undefined) return super.erase(id);
    this.rows.set(this.#markOf(id), "");
    return true;
  }

  get #moved(): number {
    return Number(this.rows.get(`${this.start}m`) ?? 0);
  }

  #unmoved(id: number): Timer | undefined {
    const timer = id > this.#moved ? this.#root.byId.get(id) : undefined;
    return timer !== undefined && this.rows.get(this.#markOf(id)) === undefined ? timer : undefined;
  }

  #markOf(id: number): string {
    return `${this.start}c${id}`;
  }
}
