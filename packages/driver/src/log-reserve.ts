/**
 * Keeps some log behind the newest snapshot. With many rows, snapshots are small and frequent. If each one emptied the log, a node that
 * has only restarted would have to copy all rows. So the acceptor is told of an older snapshot, which the newest one covers.
 */
import { limits } from "@synod/protocol";

/** An acceptor reads its whole log at each start, and has each slot in memory. */
const maxValues = 256 * 1024;

export interface Covered {
  readonly slot: number;
  /** The history of memberships after that slot. */
  readonly memberships: Uint8Array;
}

export interface Mark extends Covered {
  /** What the replica had applied up to that slot. */
  readonly sizeBytes: number;
  readonly values: number;
}

export class LogReserve {
  #sizeBytes = 0;
  #values = 0;
  /** The durable snapshots of which the acceptor does not know, beginning with the oldest. */
  readonly #marks: Mark[] = [];

  applied(sizeBytes: number): void {
    this.#sizeBytes += sizeBytes;
    this.#values += 1;
  }

  /** For a snapshot of the present state. */
  markOf(covered: Covered): Mark {
    return { ...covered, sizeBytes: this.#sizeBytes, values: this.#values };
  }

  /**
   * A snapshot is durable. Returns what the log may drop now.
   *
   * @param copyBytes the size of the copy that the reserve spares; a longer log would not be quicker
   */
  add(newest: Mark, copyBytes: number): Covered | undefined {
    const keptBytes = Math.min(copyBytes, limits.logBytes);
    this.#marks.push(newest);
    const last = this.#marks.findLastIndex(
      ({ sizeBytes, values }) => newest.sizeBytes - sizeBytes >= keptBytes || newest.values - values >= maxValues,
    );
    return this.#marks.splice(0, last + 1).at(-1);
  }

  /** Gives up the reserve. */
  release(): Covered | undefined {
    return this.#marks.splice(0).at(-1);
  }
}
