/**
 * The oldest revision that running readers of this replica still need. A list, a snapshot or a watch holds its revision
 * with each page that it reads. A hold lasts for the present period and the next one, so a reader that disappears needs no
 * clean-up. Holds are not part of the replicated state.
 */

/** A period ends after this time, or earlier if much is written. */
const periodMs = 10_000;

export class Holds {
  #present = Infinity;
  #previous = Infinity;
  /** When the present period began: the time, and the size of all changes that were ever forgotten. */
  #sinceMs = 0;
  #sinceBytes = 0;
  /** The compacted revisions when the present and the previous period began. */
  #presentFrom = 0;
  #previousFrom = 0;

  /** Infinity if nothing is held. */
  get oldest(): number {
    return Math.min(this.#present, this.#previous);
  }

  /** A reader needs the changes of this revision and all later ones. */
  add(revision: number): void {
    this.#present = Math.min(this.#present, revision);
  }

  /** Ends the period if its time is over. */
  passTime(nowMs: number, forgottenBytes: number, compacted: number): void {
    if (nowMs - this.#sinceMs < periodMs) return;
    this.#sinceMs = nowMs;
    this.#endPeriod(forgottenBytes, compacted);
  }

  /** Ends the period if changes with `periodBytes` were forgotten in it. */
  passBytes(forgottenBytes: number, periodBytes: number, compacted: number): void {
    if (forgottenBytes - this.#sinceBytes >= periodBytes) this.#endPeriod(forgottenBytes, compacted);
  }

  /** Ends the holds of changes that were compacted before the previous period. Readers that keep up do not need them. */
  dropOld(): void {
    this.#present = Math.max(this.#present, this.#previousFrom);
    this.#previous = Math.max(this.#previous, this.#previousFrom);
  }

  clear(): void {
    this.#present = this.#previous = Infinity;
  }

  #endPeriod(forgottenBytes: number, compacted: number): void {
    this.#previousFrom = this.#presentFrom;
    this.#presentFrom = compacted;
    this.#sinceBytes = forgottenBytes;
    this.#previous = this.#present;
    this.#present = Infinity;
  }
}
