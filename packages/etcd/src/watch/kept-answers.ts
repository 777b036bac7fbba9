/**
 * Limits the encoded answers of changes in backlogs. Each range and each filter has its own copy of the values, so the answers can take
 * far more memory than the changes. Those that were used longest ago are dropped, and encoded again if a watch needs them.
 */
import type { Events } from "./events.ts";

const maxBytes = 16 * 1024 * 1024;
/** Larger answers count as this much. Otherwise each of their watches would encode a copy of its own. */
const maxCountedBytes = maxBytes / 2;

export class KeptAnswers {
  /** In the order of their last use. */
  readonly #sizes = new Map<Events["answers"], number>();
  #sizeBytes = 0;

  use({ answers }: Events): void {
    // A short answer keeps the whole pool of Node in memory from which it was taken.
    const heldBytes = answers.reduce((sum, answer) => sum + (answer?.buffer.byteLength ?? 0), 0);
    if (heldBytes === 0) return;
    const sizeBytes = Math.min(heldBytes, maxCountedBytes);
    this.#forget(answers);
    this.#sizes.set(answers, sizeBytes);
    this.#sizeBytes += sizeBytes;
    for (const oldest of this.#sizes.keys()) {
      if (this.#sizeBytes <= maxBytes) return;
      this.#forget(oldest);
      oldest.length = 0;
    }
  }

  /** No backlog refers to them any more. */
  clear(): void {
    this.#sizes.clear();
    this.#sizeBytes = 0;
  }

  #forget(answers: Events["answers"]): void {
    this.#sizeBytes -= this.#sizes.get(answers) ?? 0;
    this.#sizes.delete(answers);
  }
}
