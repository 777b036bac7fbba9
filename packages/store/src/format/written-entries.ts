/**
 * A snapshot says for each key which change has written it, but its reader needs the key of each change. This class inverts that
 * relation for as many changes at a time as there are keys. So a wrong count of changes reserves no memory.
 */
import { ByteWriter } from "@synod/wire";

/** The fewest changes that are looked up together. */
const minChanges = 1024;

export class WrittenEntries {
  /** For each entry, its change + 1 in four bytes; 0 for none. */
  readonly #changes = new ByteWriter();
  /** For each change from `#first` on, its entry + 1; 0 for none. */
  #entries = new Uint32Array(0);
  #first = 0;

  /**
   * Adds the next entry. They are numbered from 0.
   *
   * @param change -1 for none
   */
  add(change: number): void {
    this.#changes.u32(change + 1);
  }

  /** The present entry that a change has written. Call this after the last `add`, for the changes in ascending order. */
  entryOf(change: number): number | undefined {
    if (change >= this.#first + this.#entries.length) this.#invertFrom(change);
    const entry = this.#entries[change - this.#first] ?? 0;
    return entry === 0 ? undefined : entry - 1;
  }

  #invertFrom(first: number): void {
    const { numbers, length } = this.#changes;
    const count = length / 4;
    const entries = new Uint32Array(Math.max(count, minChanges));
    for (let entry = 0; entry < count; entry++) {
      const at = numbers.getUint32(4 * entry, true) - 1 - first;
      if (at >= 0 && at < entries.length) entries[at] = entry + 1;
    }
    this.#entries = entries;
    this.#first = first;
  }
}
