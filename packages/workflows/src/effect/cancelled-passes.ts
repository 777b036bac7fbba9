/**
 * A cancel abandons the pass that is under way, and replays the run on the same instance. The next pass must wait for the end of the
 * abandoned one, and know the activities that have ended in it, or it would not compensate them.
 */
import type { Event } from "./history.ts";

/** The next pass follows at once, unless the instance has lost the run too. */
const maxPasses = 10_000;

export class CancelledPasses {
  /** By the ids of their runs, beginning with the oldest. */
  readonly #unstored = new Map<string, Promise<readonly Event[]>>();

  /** @param unstored resolves at the end of the pass, with the events that it could not store */
  add(id: string, unstored: Promise<readonly Event[]>): void {
    this.#unstored.set(id, unstored);
    const [oldest = ""] = this.#unstored.keys();
    if (this.#unstored.size > maxPasses) this.#unstored.delete(oldest);
  }

  async take(id: string): Promise<readonly Event[]> {
    const unstored = this.#unstored.get(id);
    this.#unstored.delete(id);
    return unstored ?? [];
  }
}
