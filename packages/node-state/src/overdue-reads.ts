/**
 * Holds back a linearizable read that would find a key after its deadline, until a time in the log has deleted that key. To leave the
 * key out would not be linearizable, because a replica with a slower clock could show it again.
 */
import { limits, type Address } from "@synod/protocol";
import { hasCall } from "@synod/replica/internal";
import type { StoreWithMachines } from "./store-with-machines.ts";

/** After this long, the client has repeated its read. */
const patienceMs = 2000;
const maxBytes = 16 * 1024 * 1024;

export interface OverdueReadsOptions {
  readonly machine: StoreWithMachines;
  /** The time of the node, in milliseconds since 1970. */
  readonly wallClock: () => number;
  /** A clock that never jumps. */
  readonly nowMs: () => number;
  /** Gets the earliest deadline of a key when it changes; `Infinity` for none. */
  readonly firstDeadline: (atMs: number) => void;
  /** Asks the leader to write its time to the log. */
  readonly askForTime: () => void;
}

interface HeldRead {
  readonly client: Address;
  readonly query: Uint8Array;
  /** Keys with a later deadline do not count, so that the read cannot wait for ever. */
  readonly beganMs: number;
  readonly untilMs: number;
}

export class OverdueReads {
  readonly #options: OverdueReadsOptions;
  #held: HeldRead[] = [];
  #heldBytes = 0;
  #firstDeadlineMs = Infinity;
  #hasAsked = false;

  constructor(options: OverdueReadsOptions) {
    this.#options = options;
    options.firstDeadline(Infinity);
  }

  /** Returns false if the read need not wait. Above the limits it is dropped, and its client repeats it. */
  holds(client: Address, query: Uint8Array): boolean {
    if (this.#firstDeadlineMs === Infinity) return false;
    const { wallClock, nowMs, askForTime } = this.#options;
    const beganMs = wallClock();
    if (!this.#mustWait(query, beganMs)) return false;
    if (!this.#hasAsked) askForTime();
    this.#hasAsked = true;
    if (this.#held.length < limits.pendingReads && this.#heldBytes + query.length <= maxBytes)
      this.#hold({ client, query: new Uint8Array(query), beganMs, untilMs: nowMs() + patienceMs });
    return true;
  }

  /** Called when the state has changed. Passes on the reads that need not wait any longer. */
  advance(answer: (client: Address, query: Uint8Array) => void): void {
    const { machine, firstDeadline, nowMs } = this.#options;
    const firstMs = machine.store.deadlines?.firstMs ?? Infinity;
    if (firstMs !== this.#firstDeadlineMs) {
      this.#firstDeadlineMs = firstMs;
      this.#hasAsked = false;
      firstDeadline(firstMs);
    }
    if (this.#held.length === 0) return;
    const waiting = this.#held.filter(({ untilMs }) => untilMs > nowMs());
    this.clear();
    for (const read of waiting) {
      if (this.#mustWait(read.query, read.beganMs)) this.#hold(read);
      else answer(read.client, read.query);
    }
  }

  /** Drops the reads that wait. Their clients repeat them. */
  clear(): void {
    this.#held = [];
    this.#heldBytes = 0;
  }

  #hold(read: HeldRead): void {
    this.#held.push(read);
    this.#heldBytes += read.query.length;
  }

  #mustWait(read: Uint8Array, atMs: number): boolean {
    const { store } = this.#options.machine;
    return this.#firstDeadlineMs <= atMs && hasCall(read, false, (at) => store.seesOverdue(read.subarray(at), atMs));
  }
}
