/**
 * Remembers which requests a role has handled recently, so that a repeated request does not take a second slot. Memory
 * is limited by time and by number. Requests are compared by a fingerprint. A wrong match only causes a delay, because
 * the client asks again; and a request in two slots still runs only once, because of its session.
 */
import { RequestQueue, type Batch, type Origin } from "../leader/queue.ts";
import type { Value } from "../value.ts";

/** The number of requests in one generation. Two generations are remembered. */
const mostRequests = 4096;

export class RecentRequests {
  readonly #ageTicks: number;
  #ticks = 0;
  #young = new Map<number, number>();
  #old = new Map<number, number>();

  /**
   * @param ageTicks the shortest time for which a request is remembered, unless there are too many; the longest time is
   *   twice that
   */
  constructor(ageTicks: number) {
    this.#ageTicks = ageTicks;
  }

  /** Remembers the slot of a request. */
  add(request: Value, slot: number): void {
    if (this.#young.size >= mostRequests) this.#turn();
    this.#young.set(fingerprint(request), slot);
  }

  /** The last slot of a request; undefined when it is not remembered. */
  slotOf(request: Value): number | undefined {
    const key = fingerprint(request);
    return this.#young.get(key) ?? this.#old.get(key);
  }

  tick(): void {
    this.#ticks += 1;
    if (this.#ticks % this.#ageTicks === 0) this.#turn();
  }

  #turn(): void {
    this.#old = this.#young;
    this.#young = new Map();
  }
}

/** A queue that knows which requests it holds, however long they have waited. */
export class IndexedQueue extends RequestQueue {
  /** In the order of the queue, which must not get a request that it has. */
  readonly #fingerprints = new Set<number>();

  has(command: Value): boolean {
    return !this.isEmpty && this.#fingerprints.has(fingerprint(command));
  }

  override add(origin: Origin, command: Value): boolean {
    const isAdded = super.add(origin, command);
    if (isAdded) this.#fingerprints.add(fingerprint(command));
    return isAdded;
  }

  override take(): Batch | undefined {
    const batch = super.take();
    let left = batch?.origins.length ?? 0;
    for (const oldest of this.#fingerprints) {
      if (left-- === 0) break;
      this.#fingerprints.delete(oldest);
    }
    return batch;
  }

  override clear(): readonly Origin[] {
    this.#fingerprints.clear();
    return super.clear();
  }
}

const lowStart = 0x811c9dc5;
const highStart = 0x01000193;

/**
 * A number of 52 bits, from two hashes like FNV-1a. They take four bytes at a time, because a large request would otherwise
 * delay heartbeats. The shifts let the high bits of a word change the low bits of the result.
 */
function fingerprint(bytes: Value): number {
  const { length } = bytes;
  const words = new DataView(bytes.buffer, bytes.byteOffset, length);
  let low = Math.imul(lowStart, length + 1);
  let high = highStart;
  for (let at = 0; at < length;) {
    const isWhole = at + 4 <= length;
    const word = isWhole ? words.getInt32(at, true) : words.getUint8(at);
    low = Math.imul(low ^ (low >>> 15) ^ word, 0x01000193);
    high = Math.imul(high ^ (high >>> 13) ^ word, 0x5bd1e995);
    at += isWhole ? 4 : 1;
  }
  return (high >>> 12) * 2 ** 32 + (low >>> 0);
}
