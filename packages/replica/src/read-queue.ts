/**
 * Runs reads in slices of time, so that a burst of slow queries does not delay writes. Reads that must wait are answered from a later
 * state, which is still correct.
 */
import { limits, type Address } from "@synod/protocol";
import { byteString } from "@synod/wire/internal";
import { readNumberBytes } from "./entries.ts";
import { sliceMs } from "./read-slice.ts";

const maxBytes = 16 * 1024 * 1024;

export interface ReadQueueOptions {
  readonly answer: (client: Address, query: Uint8Array) => void;
  readonly nowMs: () => number;
  /** Continues after other work. */
  readonly later: (job: () => void) => void;
}

export class ReadQueue {
  readonly #options: ReadQueueOptions;
  /** By client and number, beginning with the oldest. */
  readonly #reads = new Map<string, { readonly client: Address; readonly query: Uint8Array }>();
  #sizeBytes = 0;
  /** The time that reads have taken in this slice. */
  #spentMs = 0;

  constructor(options: ReadQueueOptions) {
    this.#options = options;
  }

  /** Runs a read now or later. A copy takes the place of a read that waits. Above the limits it is dropped, and its client repeats it. */
  add(client: Address, query: Uint8Array): void {
    if (this.#spentMs < sliceMs) return this.#run(client, query);
    const key = `${client} ${byteString(query.subarray(0, readNumberBytes))}`;
    const sizeBytes = this.#sizeBytes + query.length - (this.#reads.get(key)?.query.length ?? 0);
    if (sizeBytes > maxBytes || this.#reads.size >= limits.pendingReads) return;
    this.#sizeBytes = sizeBytes;
    this.#reads.set(key, { client, query: new Uint8Array(query) });
  }

  /** Drops the reads that wait. Their clients repeat them. */
  clear(): void {
    this.#reads.clear();
    this.#sizeBytes = 0;
  }

  #run(client: Address, query: Uint8Array): void {
    const { answer, nowMs, later } = this.#options;
    const startMs = nowMs();
    answer(client, query);
    this.#spentMs += nowMs() - startMs;
    if (this.#spentMs >= sliceMs) later(this.#nextSlice);
  }

  readonly #nextSlice = (): void => {
    this.#spentMs = 0;
    for (const [key, { client, query }] of this.#reads) {
      if (this.#spentMs >= sliceMs) return;
      this.#reads.delete(key);
      this.#sizeBytes -= query.length;
      this.#run(client, query);
    }
  };
}
