/** What a subscription has read of tables, and whether any of that was written since. */
import { keySpace } from "../key-spaces.ts";
import type { Cell, Rows } from "../rows.ts";

interface Range {
  from: string;
  to: string;
}

/** A query that has read more runs again after any write between the lowest and the highest key that it has read of a table. */
const maxRanges = 4096;
const rangeBytes = 120;
/** A subscription that was not looked at for more writes, or more groups of them, runs again. */
const maxKeys = 100_000;
const maxGroups = 4096;

/** The keys of the latest writes, in numbered groups. It notes them only while there are subscriptions of tables. */
export class RecentWrites {
  readonly #rows: Rows;
  /** The cells that were written since the last group, with their values before that. */
  readonly #written = new Map<Cell, string | undefined>();
  readonly #groups: { readonly keys: string[]; isSorted: boolean }[] = [];
  #firstGroup = 0;
  #keys = 0;

  constructor(rows: Rows) {
    this.#rows = rows;
  }

  newReadSet(): ReadSet {
    this.#rows.onWrite ??= (cell) => {
      if (cell.key >= keySpace.catalog && !this.#written.has(cell)) this.#written.set(cell, cell.value);
    };
    return new ReadSet(this);
  }

  /** No read set holds after this. */
  stop(): void {
    this.#rows.onWrite = undefined;
    this.#written.clear();
    this.#firstGroup += this.#groups.splice(0).length + 1;
    this.#keys = 0;
  }

  /** Returns the number of the next group. Writes that were undone do not count. */
  endGroup(): number {
    if (this.#written.size > 0) {
      const keys: string[] = [];
      for (const [{ key, value }, before] of this.#written) if (value !== before) keys.push(key);
      this.#written.clear();
      this.#groups.push({ keys, isSorted: false });
      this.#keys += keys.length;
      for (; this.#keys > maxKeys || this.#groups.length > maxGroups; this.#firstGroup++)
        this.#keys -= this.#groups.shift()?.keys.length ?? 0;
    }
    return this.#firstGroup + this.#groups.length;
  }

  mayTouch(ranges: readonly Range[], firstGroup: number): boolean {
    if (firstGroup < this.#firstGroup) return ranges.length > 0;
    return this.#groups.slice(firstGroup - this.#firstGroup).some((group) => {
      if (!group.isSorted) group.keys.sort();
      group.isSorted = true;
      return ranges.some((range) => hasKeyIn(group.keys, range));
    });
  }
}

function hasKeyIn(sorted: readonly string[], { from, to }: Range): boolean {
  let low = 0;
  for (let high = sorted.length; low < high;) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] ?? "") < from) low = middle + 1;
    else high = middle;
  }
  return (sorted[low] ?? to) < to;
}

export class ReadSet {
  readonly #writes: RecentWrites;
  #ranges: Range[] = [];
  /** The first group of writes that it has not been compared with. */
  #group: number;

  constructor(writes: RecentWrites) {
    this.#writes = writes;
    this.#group = writes.endGroup();
  }

  /** An estimate of its memory. */
  get sizeBytes(): number {
    return rangeBytes * this.#ranges.length;
  }

  addKey(key: string): void {
    this.addRange(key, `${key}\0`);
  }

  /** The reader may change the range until its query returns. */
  addRange(from: string, to: string): Range {
    const range = { from, to };
    this.#ranges.push(range);
    return range;
  }

  addEverything(): void {
    this.addRange("", "\xff");
  }

  /** Keeps little memory, and still notices every change that matters. */
  widen(): void {
    const byId = new Map<string, Range>();
    for (const { from, to } of this.#ranges) {
      const id = from.slice(0, 2);
      const known = byId.get(id) ?? { from, to };
      byId.set(id, { from: from < known.from ? from : known.from, to: to > known.to ? to : known.to });
    }
    this.#ranges = [...byId.values()];
  }

  /** Called when its query has returned. */
  end(): void {
    if (this.#ranges.length > maxRanges) this.widen();
  }

  stillHolds(): boolean {
    const group = this.#writes.endGroup();
    if (group !== this.#group && this.#writes.mayTouch(this.#ranges, this.#group)) return false;
    this.#group = group;
    return true;
  }
}
