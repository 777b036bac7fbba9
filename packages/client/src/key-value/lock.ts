/**
 * A lock, or a place of a semaphore. The store has a queue for it, in which each client renews its place while it waits and while
 * it holds the lock. Each client uses its own clock; the clocks may show different times, but must run at about the same speed.
 */
import { onAbort, lasting, pause, promiseOf, run, SessionExpired } from "@synod/calls/internal";
import type { CallOptions, Known, Routine } from "@synod/calls/internal";
import type { Random } from "@synod/protocol";
import { lockCalls } from "@synod/store/internal";
import { ignore, LockQueue, type LockLink } from "./lock-queue.ts";
import { isNoSpace, noSpacePauseMs } from "./no-space.ts";
import { beatsOfTtl, Tenure, type Held } from "./tenure.ts";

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

export interface SemaphoreOptions extends LockOptions {
  /** The number of clients that can hold it at the same time. */
  readonly size: number;
}

export const lockOptions: Known<LockOptions> = { ttlMs: true, holder: true, signal: true };

/** Takes a lock when it has fewer than `size` holders, and no earlier client waits for it. */
export function* takeLock(
  link: LockLink,
  key: string,
  { size, ttlMs, holder, signal }: SemaphoreOptions & { readonly ttlMs: number },
  random: Random = Math.random,
): Routine<Lock> {
  const { time } = link;
  const queue = new LockQueue(link, key);
  const id = 1 + Math.floor(random() * 2 ** 52);
  const take = lockCalls.take(queue.name, { id, size, ttlMs: Math.ceil(ttlMs), holder: holder?.toString() });
  const giveUp = (): void => run(leave(queue, id, lasting(undefined)), ignore, ignore);
  // The client may be closed before the cancelled call has rejected.
  const stopListening = signal && onAbort(signal, giveUp);
  try {
    for (let hasWaited = false; ;) {
      const since = time.now();
      try {
        const reply = yield* queue.command(take, lasting(signal));
        hasWaited = true;
        const { token } = reply;
        if (token > 0 && time.now() < since + ttlMs) return new Lock(queue, { key, id, token, ttlMs, since });
        // The lock has expired before the answer arrived.
        if (token > 0) continue;
        const deadAt = queue.deadAt(reply);
        if (since >= deadAt) queue.expireFront();
        yield* queue.news(id, reply, Math.min(since + ttlMs / beatsOfTtl, since < deadAt ? deadAt : Infinity), signal);
      } catch (failure) {
        // A client that has lost its place in an outage must still be there when the store has room again.
        if (hasWaited && isNoSpace(failure)) yield* pause(link, noSpacePauseMs, signal);
        // The command may still take effect. The next one will find the place.
        else if (!(failure instanceof SessionExpired)) throw failure;
      }
    }
  } catch (failure) {
    if (signal?.aborted !== true) giveUp();
    throw failure;
  } finally {
    stopListening?.();
  }
}

/** Removes the holders of a lock, and returns whether it had any. */
export function* breakLock(link: LockLink, key: string, options?: CallOptions): Routine<boolean> {
  const queue = new LockQueue(link, key);
  return (yield* queue.command(lockCalls.break(queue.name), options)).token > 0;
}

/** Its client may have written nothing for long. The second command then opens a new session. */
function* leave(queue: LockQueue, id: number, options?: CallOptions): Routine<void> {
  const write = lockCalls.leave(queue.name, id);
  try {
    yield* queue.command(write, options);
  } catch (failure) {
    if (!(failure instanceof SessionExpired)) throw failure;
    yield* queue.command(write, options);
  }
}

interface Taken {
  readonly key: string;
  readonly id: number;
  readonly token: number;
  readonly ttlMs: number;
  /** The time before the lock was requested. */
  readonly since: number;
}

export class Lock implements Held {
  /** The name of the lock. */
  readonly key: string;
  /**
   * A fencing token, which grows with each holder. A service that remembers the highest token it has seen can refuse a
   * client that has lost the lock and does not know it yet.
   */
  readonly token: number;
  readonly #queue: LockQueue;
  readonly #id: number;
  readonly #tenure: Tenure;
  /** Whether a release runs in the background, or has done so. */
  #isLeaving = false;

  constructor(queue: LockQueue, { key, id, token, ttlMs, since }: Taken) {
    this.key = key;
    this.token = token;
    this.#queue = queue;
    this.#id = id;
    const { link } = queue;
    function* confirm(options: CallOptions): Routine<boolean> {
      return (yield* queue.command(lockCalls.confirm(queue.name, id, token), options)).token === token;
    }
    this.#tenure = new Tenure({ key, since, ttlMs, time: link.time, isClosed: () => link.isClosed, confirm });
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
    return promiseOf(this.free());
  }

  /** `release` as a routine. */
  *free(): Routine<void> {
    if (this.#tenure.isLost) return this.#leaveInBackground();
    this.#tenure.stop();
    try {
      yield* leave(this.#queue, this.#id);
    } catch (failure) {
      this.#leaveInBackground();
      throw failure;
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /** It has no deadline, so that others need not wait for another `ttlMs` after an outage. The lock expires if it fails. */
  #leaveInBackground(): void {
    if (this.#isLeaving) return;
    this.#isLeaving = true;
    run(leave(this.#queue, this.#id, lasting(undefined)), ignore, () => (this.#isLeaving = false));
  }
}
