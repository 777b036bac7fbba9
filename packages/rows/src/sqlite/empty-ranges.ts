/**
 * The ranges in which a reader has last found no row. Keys that grow, such as those of new rows, fall into the same range again and
 * again. So one search answers for all of them, until the next commit.
 */
import { isSamePosition, noRows, type Position } from "../row-store.ts";

/** Between two neighbours in the file. A missing one is the beginning or the end of all keys. */
interface Range {
  readonly after: string | undefined;
  readonly before: string | undefined;
}

const maxRanges = 16;

export class EmptyRanges {
  #ranges: Range[] = [];
  #next = 0;
  #position = noRows;

  /** Called with the position of each view. */
  follow(position: Position): void {
    if (isSamePosition(position, this.#position)) return;
    this.#position = position;
    this.#ranges = [];
    this.#next = 0;
  }

  /** Whether there is no row from `first` to `last`, both included. */
  covers(first: string, last: string): boolean {
    for (const { after, before } of this.#ranges)
      if ((after === undefined || after < first) && (before === undefined || last < before)) return true;
    return false;
  }

  add(after: string | undefined, before: string | undefined): void {
    this.#ranges[this.#next] = { after, before };
    this.#next = (this.#next + 1) % maxRanges;
  }
}
