/**
 * A lock that does not outlive its holder. The holder confirms the lock by writing its key at regular intervals. If the
 * key does not change for the time that the holder announced, a waiting client takes the lock. Each client uses its own
 * clock; the clocks may show different times, but must run at about the same speed.
 */
import { lasting, type CallOptions } from "../base/admission.ts";
import type { Known } from "../base/known-options.ts";
import { promiseOf, type Routine } from "../base/routine.ts";
import type { Time } from "../base/time.ts";
import { readRecord, type LockRecord } from "./lock-record.ts";
import { againIfExpired, type LockStore } from "./lock-store.ts";
import { Tenure, type Held } from "./tenure.ts";

export interface LockOptions {
  /**
   * How long the lock stays with a holder that does not reach the cluster, in milliseconds: a second to a day; 10,000
   * by default.
   */
  readonly ttlMs?: number;
  /** The name under which other clients see the holder, such as the name of a service. */
  readonly holder?: string;
  /** Stops waiting when it aborts. */
  readonly signal?: AbortSignal;
}

export const lockOptions: Known<LockOptions> = { ttlMs: true, holder: true, signal: true };

export class Lock implements Held {
  readonly key: string;
  /**
   * A fencing token, which grows with each holder. A service that remembers the highest token it has seen can refuse a
   * client that has lost the lock and does not know it yet.
   */
  readonly token: number;
  readonly #store: LockStore;
  readonly #tenure: Tenure;
  #held: LockRecord;
  /** A recovery may take `#held` back. A confirmation must not repeat a text, which others would take for unchanged. */
  #lastBeat: number;
  #releasing: Promise<void> | undefined;
  /** The release in the background, unless it has failed. */
  #freeing: Promise<void> | undefined;

  /** @param since the time before the lock was requested */
  constructor(store: LockStore, time: Time, key: string, held: LockRecord & { readonly ttlMs: number }, since: number) {
    this.key = key;
    this.token = held.token;
    this.#store = store;
    this.#held = held;
    this.#lastBeat = held.beat ?? 0;
    this.#tenure = new Tenure({
      key,
      since,
      time,
      ttlMs: held.ttlMs,
      isClosed: () => store.isClosed,
      confirm: (options) => this.#confirm(options),
    });
  }

  /** Fires when the lock is lost, with a LockLost for its reason, or released. */
  get signal(): AbortSignal {
    return this.#tenure.signal;
  }

  /** Whether no other client can hold the lock at this moment. */
  get isHeld(): boolean {
    return this.#tenure.isHeld;
  }

  /** Releases the lock for the next client. Rejects like `cas`, and then continues in the background until the client closes. */
  release(): Promise<void> {
    if (this.#tenure.isLost) this.#freeInBackground();
    this.#releasing ??= promiseOf(this.free())
      .catch((failure: unknown) => {
        this.#freeInBackground();
        throw failure;
      })
      .finally(() => (this.#releasing = undefined));
    return this.#releasing;
  }

  /** It has no deadline, so that others need not wait for another `ttlMs` after an outage. The lock expires if it fails. */
  #freeInBackground(): void {
    this.#freeing ??= promiseOf(againIfExpired(() => this.#writeFree(lasting(undefined)))).catch(
      () => (this.#freeing = undefined),
    );
  }

  /** `release` as a routine. */
  *free(): Routine<void> {
    if (this.#tenure.isLost) return;
    yield* this.#tenure.end();
    yield* againIfExpired(() => this.#writeFree());
  }

  *#writeFree(options?: CallOptions): Routine<void> {
    const free = JSON.stringify({ token: this.token });
    // A release in the background may run beside this one.
    let held = this.#held;
    while (!(yield* this.#store.cas(this.key, JSON.stringify(held), free, options))) {
      // An unanswered confirmation may have taken effect.
      const there = readRecord(this.key, yield* this.#store.get(this.key, options));
      if (there.id !== held.id || there.beat === held.beat) return;
      held = there;
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /** Writes the record again. If this write got no answer, the next one finds out whether it took effect. */
  *#confirm(options: CallOptions): Routine<boolean | undefined> {
    const next = { ...this.#held, beat: ++this.#lastBeat };
    if (yield* this.#store.cas(this.key, JSON.stringify(this.#held), JSON.stringify(next), options)) {
      this.#held = next;
      return true;
    }
    const there = readRecord(this.key, yield* this.#store.get(this.key, options));
    if (there.id !== this.#held.id) return false;
    // An earlier confirmation did take effect, but the client does not know when: it confirms again.
    this.#held = there;
    return undefined;
  }
}
