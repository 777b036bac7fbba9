/** What an executor lacks of the machines. It gets that in portions, so that copying delays nothing else. */
import type { Turn } from "../turn.ts";

const portionBytes = 4 * 1024 * 1024;
/** An executor that falls further behind the log begins anew. */
const maxBehindBytes = 64 * 1024 * 1024;

export class Feed {
  #parts: Uint8Array[];
  #isFresh = true;
  #behindBytes = 0;

  /** @param parts lists of items that give the machines from nothing */
  constructor(parts: readonly Uint8Array[]) {
    this.#parts = [...parts];
  }

  get isEmpty(): boolean {
    return this.#parts.length === 0 && !this.#isFresh;
  }

  get hasOverflowed(): boolean {
    return this.#behindBytes > maxBehindBytes;
  }

  /** Adds a copy of another executor's batch. */
  add(batch: readonly Uint8Array[]): void {
    for (const part of batch) {
      this.#parts.push(new Uint8Array(part));
      this.#behindBytes += part.length;
    }
  }

  take(): Pick<Turn, "isFresh" | "feed" | "isFed"> {
    const feed: Uint8Array[] = [];
    for (let at = 0, leftBytes = portionBytes; leftBytes > 0; at++) {
      const part = this.#parts[at];
      if (part === undefined) break;
      // A message would carry all of a part's memory, also what is around the part.
      feed.push(part.length < part.buffer.byteLength ? part.slice() : part);
      leftBytes -= part.length;
    }
    this.#parts.splice(0, feed.length);
    const isFresh = this.#isFresh;
    const isFed = this.#parts.length === 0;
    this.#isFresh = false;
    if (isFed) this.#behindBytes = 0;
    return { isFresh, feed, isFed };
  }
}
